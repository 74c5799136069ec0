/**
 * Reads a transaction's result in steps, and leaves the records of its ranges encoded. Decoding the
 * largest result at once would block the thread and take many times its length in heap.
 */
import { ByteReader } from '../../../base/index.ts';
import type { TxnOpResult } from '../types.ts';
import type { KeyRecord, Revision } from '../basics.ts';
import { openReader, readCount } from './format.ts';
import { readView } from './record.ts';
import { RANGE_RESULT, readOpResult, RECORDS_PER_STEP, TXN_RESULT } from './txn.ts';

interface IndexedRange {
  readonly type: 'range';
  readonly more: boolean;
  readonly records: { readonly length: number; at(index: number): KeyRecord };
}

export type IndexedOpResult =
  | Exclude<TxnOpResult, { type: 'range' | 'txn' }>
  | IndexedRange
  | ({ readonly type: 'txn' } & IndexedBranch);

export interface IndexedBranch {
  readonly succeeded: boolean;
  readonly results: readonly IndexedOpResult[];
}

/**
 * Decodes a transaction's result, but only records the offsets of its ranges' records.
 * @param bytes a successful transaction result that this node has encoded
 */
export function* indexTxnResult(
  bytes: Uint8Array,
): Generator<undefined, IndexedBranch & { readonly revision: Revision }, undefined> {
  const reader = openReader(bytes, 'result');
  reader.u8();
  const revision = reader.varint() as Revision;
  let seen = 0;
  function* branch(): Generator<undefined, IndexedBranch, undefined> {
    const succeeded = reader.boolean();
    const results: IndexedOpResult[] = [];
    for (let left = readCount(reader, 2); left > 0; left--) {
      const tag = bytes[reader.offset];
      if (tag === RANGE_RESULT || tag === TXN_RESULT) {
        reader.u8();
        results.push(tag === TXN_RESULT ? { type: 'txn', ...(yield* branch()) } : yield* range());
      } else {
        results.push(readOpResult(reader, 1) as IndexedOpResult);
      }
    }
    return { succeeded, results };
  }
  function* range(): Generator<undefined, IndexedRange, undefined> {
    const more = reader.boolean();
    const offsets = new Uint32Array(readCount(reader, 1));
    for (let i = 0; i < offsets.length; i++) {
      offsets[i] = reader.offset;
      readView(reader);
      if (++seen % RECORDS_PER_STEP === 0) yield;
    }
    const at = (index: number): KeyRecord =>
      readView(new ByteReader(bytes, offsets[index])).record!;
    return { type: 'range', more, records: { length: offsets.length, at } };
  }
  return { revision, ...(yield* branch()) };
}
