/** Verifies single stored values, for a storage driver that must report where damage is. */
import { nextEntry } from './block-log.ts';
import type { RecordName } from './block-medium.ts';
import { RecordReader } from './entry-codec.ts';
import { readingRecord } from './errors.ts';
import {
  decodeChunk,
  decodeHead,
  decodeIdentity,
  decodeMetadata,
  decodeStoredSnapshot,
} from './record-codec.ts';
import type { CorruptionDetails } from './contract.ts';

const DECODERS: Readonly<Record<RecordName, (bytes: Uint8Array) => unknown>> = {
  identity: decodeIdentity,
  metadata: decodeMetadata,
  head: decodeHead,
  snapshot: decodeStoredSnapshot,
};

/** The value of `CorruptionDetails.record` that reports damage to each record. */
export const REPORTED_AS: Readonly<Record<RecordName, CorruptionDetails['record']>> = {
  identity: 'identity',
  metadata: 'metadata',
  head: 'entry',
  snapshot: 'snapshot',
};

/** Throws `corrupt-data` when the record is damaged. */
export function verifyRecord(name: RecordName, bytes: Uint8Array): void {
  readingRecord(REPORTED_AS[name], () => DECODERS[name](bytes));
}

/**
 * Verifies a block and returns the index of its last entry. Throws `corrupt-data` with the index of
 * the first damaged one.
 */
export function verifyBlock(first: number, bytes: Uint8Array): number {
  const reader = new RecordReader(bytes);
  let index = first;
  for (; !reader.done; index++) nextEntry(reader, index);
  return index - 1;
}

/** Throws `corrupt-data` when the chunk is damaged. */
export function verifyChunk(id: number, position: number, bytes: Uint8Array): void {
  readingRecord('snapshot', () => decodeChunk(id, position, bytes));
}
