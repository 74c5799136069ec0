/** LevelDB's batches as stored in its log: a sequence number, a count, then puts and deletes. */
import { readSlice, type Cursor } from './varints.ts';

const BATCH_HEADER_BYTES = 12;
const DELETE = 0;

export interface Put {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Yields the puts of a batch. Throws `RangeError` if the bytes are malformed. */
export function* putsIn(batch: Buffer): Generator<Put> {
  const cursor: Cursor = { at: BATCH_HEADER_BYTES };
  while (cursor.at < batch.length) {
    const kind = batch.readUInt8(cursor.at);
    cursor.at++;
    const key = readSlice(batch, cursor);
    if (kind !== DELETE) yield { key, value: readSlice(batch, cursor) };
  }
}
