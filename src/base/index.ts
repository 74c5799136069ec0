export { backoffMs, jitteredBackoffMs, type Backoff } from './backoff.ts';
export type { Brand } from './brand.ts';
export {
  bytesToByteString,
  byteStringToBytes,
  byteStringToUtf8,
  prefixEnd,
  utf8ToByteString,
} from './byte-strings.ts';
export * from './bytes.ts';
export {
  ancestorsOfRestored,
  descendsFrom,
  hasSeed,
  RECOVERED_SEED,
  replaces,
  isRecovered,
  isRestoredFrom,
  isUnrelated,
  wasRecoveredFrom,
  formatLineage,
  lineageOf,
  withBackup,
} from './cluster-lineage.ts';
export type { Consistency } from './consistency.ts';
export { copyBytes } from './copy-bytes.ts';
export { crc32 } from './crc32.ts';
export { lacksDescriptors } from './file-descriptors.ts';
export { lacksDirectorySync } from './directory-sync.ts';
export * from './error-fields.ts';
export { recognizeInAllCopies, sharedByAllCopies } from './copies.ts';
export * from './errors.ts';
export { FieldReader, FieldWriter } from './tagged-fields.ts';
export { finish } from './finish-steps.ts';
export { Heap } from './heap.ts';
export { IdTable } from './id-table.ts';
export { isBytes, plainBytes } from './is-bytes.ts';
export { isPromise } from './is-promise.ts';
export { endOfJsonString } from './json-string.ts';
export { fieldsOf } from './legacy-error-fields.ts';
export { shownRejection } from './rejection-texts.ts';
export * from './cluster-levels.ts';
export * from './log-level.ts';
export * from './malformed-bytes.ts';
export { messageOf } from './message-of.ts';
export * from './newer-format.ts';
export * from './printable.ts';
export * from './options.ts';
export * from './parsed-phrases.ts';
export { allocateShortLived } from './slab.ts';
export { comesFromDatabase, comesFromProcess, isRejection } from './apply-errors.ts';
export * from './recovery.ts';
export * from './replica-status.ts';
export * from './setting-table.ts';
export * from './slow-link.ts';
export type * from './state-entries.ts';
export * from './stop-plan.ts';
export { Turns } from './turns.ts';
export * from './unicode.ts';
export * from './units.ts';
export { unlessThrows } from './unless-throws.ts';
export * from './unreachable.ts';
export * from './wrong-program.ts';
export { SharedCall } from './shared-call.ts';
export * from './growing-timeouts.ts';
export * from './address-lists.ts';
export * from './backup-status.ts';
export { RESPONSE_ITERATIONS, setSilenceTimer, STALL_MS } from './silence-timer.ts';
