/**
 * The data directories of the command `holdfast`, as `serve` and `snapshot restore` make them. Each
 * holds one store under a name that shows its kind. A program may give such a directory as `path`.
 */
import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { HoldfastError } from '../base/index.ts';
import { checkPath } from '../system/typed-path.ts';

export type DurableKind = 'sqlite' | 'level' | 'file';
export type StoreKind = DurableKind | 'memory';
export const STORE_KINDS: readonly StoreKind[] = ['sqlite', 'level', 'file', 'memory'];

/** The name of the file or directory of each kind of store. */
export const STORE_NAMES: Readonly<Record<DurableKind, string>> = {
  sqlite: 'holdfast.db',
  level: 'level',
  file: 'holdfast-log',
};
/** The optional packages that the stores need, with the versions to install. */
export const DRIVERS = {
  sqlite: { name: 'better-sqlite3', version: 13 },
  level: { name: 'classic-level', version: 3 },
} as const;
const CLASS_NAMES: Readonly<Record<DurableKind, string>> = {
  sqlite: 'SqliteLogStore',
  level: 'LevelLogStore',
  file: 'FileLogStore',
};
/** The file that marks a directory as a file store or a LevelDB store. */
export const STORE_MARKER = 'HOLDFAST';

/** What a service keeps in its data directory besides a store. */
export const SERVICE_FILES = {
  holder: 'holdfast-holder',
  // Release 0.8.0 accepts only names that begin with one of the others.
  mark: 'holdfast-holder.json',
  record: 'holdfast-store.json',
} as const;

export function isServiceFile(name: string): boolean {
  return Object.values(SERVICE_FILES).some((own) => name.startsWith(own));
}

/** What Linux, macOS and Windows put on a volume, or into a folder that they show. */
const SYSTEM_FILES = [
  /^lost\+found$/,
  /^\.(?:DS_Store|fseventsd|Spotlight-V100|TemporaryItems|Trashes)$/,
  /^(?:System Volume Information|\$RECYCLE\.BIN|desktop\.ini)$/i,
];

/** Whether the system has put this name into a directory. With only these, it counts as empty. */
export function isSystemFile(name: string): boolean {
  return SYSTEM_FILES.some((pattern) => pattern.test(name));
}

/** Returns the kinds of store in a data directory: one, unless `change-store` was interrupted. */
export function storeKindsIn(directory: string): DurableKind[] {
  const kinds = Object.keys(STORE_NAMES) as DurableKind[];
  return kinds.filter((kind) => existsSync(join(directory, STORE_NAMES[kind])));
}

const BESIDE_SQLITE =
  /^holdfast\.db-(wal|shm|journal|acknowledged|probe|holder\.json|owner.*|snapshot-.+)$/;

/** Whether a name in a data directory belongs to the store of this kind. */
export function isPartOfStore(name: string, kind: DurableKind): boolean {
  return name === STORE_NAMES[kind] || (kind === 'sqlite' && BESIDE_SQLITE.test(name));
}

/** Where `recover` builds the new data directory, and where it keeps the old one. */
export function recoveryPaths(directory: string): { staging: string; kept: string } {
  const data = resolve(directory);
  return { staging: `${data}.recovering`, kept: `${data}.before-recovery` };
}

/** Whether `recover` has moved the old data directory away, and the new one is not in its place. */
export function isRecoveryCutOff(directory: string): boolean {
  const { staging, kept } = recoveryPaths(directory);
  return existsSync(staging) && existsSync(kept) && storeKindsIn(directory).length === 0;
}

/** The folders of a recovery that works inside the data directory: see `recover-in-place.ts`. */
export function inPlaceRecoveryPaths(
  directory: string,
): Record<'staging' | 'movingOut' | 'movedOut' | 'kept', string> {
  const stem = join(resolve(directory), 'holdfast');
  const moving = { movingOut: `${stem}.moving-out`, movedOut: `${stem}.moved-out` };
  return { ...recoveryPaths(stem), ...moving };
}

/** Returns the folder of the old store if a recovery inside the directory is unfinished. */
export function cutOffInPlace(directory: string): string | undefined {
  const { movingOut, movedOut } = inPlaceRecoveryPaths(directory);
  return [movingOut, movedOut].find((path) => existsSync(path));
}

/** Throws `data-directory` after an interrupted recovery: a node would start without data. */
export function checkNoCutOffRecovery(directory: string): void {
  const old = isRecoveryCutOff(directory)
    ? recoveryPaths(directory).kept
    : cutOffInPlace(directory);
  if (old === undefined) return;
  const found = `${directory} is incomplete, since holdfast recover was interrupted`;
  const remedy = `run the same recover command again; the old data is in ${old}`;
  throw new HoldfastError('data-directory', `${found}: ${remedy}`);
}

/** Returns the store inside `path` if that is a data directory of this kind, else `path` itself. */
export function storePath(path: string, kind: DurableKind): string {
  checkPath(CLASS_NAMES[kind], path);
  if (path === ':memory:') {
    const rule = `${CLASS_NAMES[kind]} keeps its data on the disk, so ':memory:' is no valid path`;
    const remedy =
      "use MemoryLogStore from 'holdfast', or write './:memory:' to open a store of that name";
    throw new HoldfastError('invalid-argument', `${rule}: ${remedy}`);
  }
  checkNoCutOffRecovery(basename(path) === STORE_NAMES[kind] ? dirname(path) : path);
  if (existsSync(join(path, STORE_MARKER))) return path;
  const inside = join(path, STORE_NAMES[kind]);
  return existsSync(kind === 'sqlite' ? inside : join(inside, STORE_MARKER)) ? inside : path;
}

/** Throws `data-directory`, naming the class to use, for a data directory of another kind. */
export function checkStoreKind(path: string, kind: string): void {
  const other = storeKindsIn(path).find((found) => found !== kind);
  if (other === undefined) return;
  const found = `${path} holds a ${other} store, as ${STORE_NAMES[other]}`;
  const convert = `convert it with \`holdfast change-store --data ${path} --to ${kind}\``;
  throw new HoldfastError(
    'data-directory',
    `${found}; open it with ${CLASS_NAMES[other]}, or ${convert}`,
  );
}
