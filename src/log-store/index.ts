export * from './contract.ts';
export type { LogBackend, LogChange, StoredState } from './backend.ts';
export { BlockBackend } from './block-backend.ts';
export type {
  BasicBlockMedium,
  Block,
  BlockChange,
  BlockMedium,
  KeyRange,
  MediumPerformance,
  MediumTailCheck,
  RecordName,
  StoredRecord,
} from './block-medium.ts';
export type { OwnershipCheck } from './ownership-check.ts';
export { verifyBlock, verifyChunk, verifyRecord } from './block-verify.ts';
export { dataDirectoryError, makeDirectory, syncDirectory } from './directory.ts';
export { lockPath, type PathLock } from './lock/path-lock.ts';
export { lockDirectory, type DirectoryLock } from './lock/directory-lock.ts';
export { corruptDataError, driverFailure, isFull, noStoreError, writeFailure } from './errors.ts';
export { BackedLogStore, mayKeepChunks } from './backed-log-store.ts';
export { copyLogStore } from './fill/copy-store.ts';
export { dumpLog } from './dump-log.ts';
export type { MediumReader } from './awaited-medium.ts';
export { readCopy } from './copy-reader.ts';
export { fillStore } from './fill/fill-store.ts';
export { checkComplete, FORMER_RESTORE_MARK, isBlank, markedBy } from './fill/incomplete.ts';
export { WRITTEN } from './write-queue.ts';
export {
  decodeRecord,
  decodeRecords,
  encodeRecord,
  recordLength,
  recordRuns,
  encodeRecords,
  joinRecords,
  RECORD_OVERHEAD_BYTES,
} from './entry-codec.ts';
export { decodeHead } from './record-codec.ts';
export type { StoredSnapshot } from './record-codec.ts';
export { isSystemFile } from './data-directory.ts';
export {
  ACKNOWLEDGED,
  beginCreation,
  destroyContent,
  directoryState,
  endCreation,
  OWNER,
  type StoreLayout,
} from './store-directory.ts';
export { checkStoreKind, storePath } from './data-directory.ts';
export { realPathOf, setLocation } from './store-location.ts';
export { LogWrites, releaseDiskThreads, retainDiskThreads } from './log-writes.ts';
export { ScanPauses } from './scan-pauses.ts';
export { contentOf } from './snapshot-content.ts';
export { SnapshotFiles } from './snapshot-files.ts';
export type { ByteStore } from './bytes/contract.ts';
export { logStoreOn } from './bytes/log-store-on.ts';
export { MemoryLogStore } from './memory.ts';
export { FileLogStore, type FileLogStoreOptions } from './file/file-log-store.ts';
