/** Lists the live keys under a prefix or in a range, for commands that remove them all. */
import { ITEMS_PER_STEP, type Steps } from '../steps.ts';
import type { KeyEntry } from '../store/key-version.ts';
import type { MvccStore } from '../store/mvcc-store.ts';
import type { KeyRange } from '../schema/types.ts';
import type { ByteString } from '../schema/basics.ts';

/** Sorts after every byte that may follow a prefix. */
const ABOVE_BYTES = '\u0100';

/** Live entries of the store whose keys begin with `prefix`, in key order. */
export function liveWithPrefix(store: MvccStore, prefix: ByteString): Steps<KeyEntry[]> {
  return liveWithin(store, { start: prefix, end: prefix + ABOVE_BYTES });
}

/** Live entries of a range, in key order. */
export function* liveWithin(store: MvccStore, { start, end }: KeyRange): Steps<KeyEntry[]> {
  const found: KeyEntry[] = [];
  let next: ByteString | undefined = start;
  while (next !== undefined) {
    let left = ITEMS_PER_STEP;
    const from: ByteString = next;
    next = undefined;
    store.scanLive({ start: from, end }, (entry) => {
      if (left-- === 0) {
        next = entry.key;
        return false;
      }
      if (entry.live !== undefined) found.push(entry);
      return true;
    });
    if (next !== undefined) yield;
  }
  return found;
}
