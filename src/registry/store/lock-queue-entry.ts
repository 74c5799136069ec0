import { ByteReader, ByteWriter } from '../../base/index.ts';
import { bytesOf, type StoredValue, storeValue } from './key-version.ts';
import { modeNumber, modeOf } from '../schema/codec/lock.ts';
import type { LockTerms } from '../schema/types.ts';

/** The terms of an exclusive lock without lock-delay, which a put with `lock` takes. */
export const EXCLUSIVE: LockTerms = { mode: 'exclusive', permits: 0, limit: 0, delayMs: 0 };

/** Encodes the stored value of a lock queue entry: its terms, then the metadata. */
export function storeTerms(terms: LockTerms, metadata: Uint8Array): StoredValue {
  const { mode, permits, limit, delayMs } = terms;
  const isPlain = mode === 'exclusive' && permits === 0 && limit === 0 && delayMs === 0;
  return isPlain && metadata.length === 0 ? PLAIN : encodeTerms(terms, metadata);
}

function encodeTerms(terms: LockTerms, metadata: Uint8Array): StoredValue {
  const writer = new ByteWriter(32 + metadata.length);
  writer.u8(modeNumber(terms.mode)).varint(terms.permits).varint(terms.limit);
  writer.varint(terms.delayMs).raw(metadata);
  return storeValue(writer.finish());
}

export const NO_METADATA: Uint8Array = new Uint8Array(0);
/** Shared encoding of the usual case: exclusive, without lock-delay and metadata. */
const PLAIN = encodeTerms(EXCLUSIVE, NO_METADATA);

/** Reads what `storeTerms` wrote. */
export function readStoredTerms(stored: StoredValue): {
  readonly terms: LockTerms;
  readonly metadata: Uint8Array;
} {
  if (stored === PLAIN) return { terms: EXCLUSIVE, metadata: NO_METADATA };
  const reader = new ByteReader(bytesOf(stored));
  const mode = modeOf(reader.u8());
  const permits = reader.varint();
  const limit = reader.varint();
  const terms = { mode, permits, limit, delayMs: reader.varint() };
  return { terms, metadata: reader.raw(reader.remaining) };
}
