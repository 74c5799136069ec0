/** Backups that a cluster saves by itself, and from which the next one begins. */
export { AutoBackups } from './auto-backups.ts';
export { catalogOf, type BackupFile, type Catalog } from './catalog.ts';
export type { BackupSettings } from './context.ts';
export { DirectoryStorage } from './directory-storage.ts';
export { withGzip } from './gzip.ts';
export { isLookalike } from './lookalike.ts';
export { revert, type Reversion } from './revert.ts';
export type { BackupStorage, StoredFile } from './storage.ts';
