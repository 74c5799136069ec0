/**
 * Caches the positions that the search has visited: the placed completed calls, the state, and the
 * calls of unknown outcome that were used. A position that used only a subset of those, all else
 * equal, allows everything that the current one does, so the current one can be skipped.
 *
 * The placed completed calls are identified by the few unplaced ones that were called before the
 * next return.
 */
import type { PendingList } from './pending-list.ts';
import type { UsedCalls } from './used-calls.ts';

const FIRST_SLOTS = 1 << 6;
const FIRST_NUMBERS = 1 << 9;
/** The offsets within an entry: next entry in the slot, hash, used calls, key length, and key. */
const [NEXT, HASH, USED, LENGTH, KEY] = [0, 1, 2, 3, 4];

export class VisitedPositions {
  /** A hash table: slots refer to entries in `#data`; 0 is none. */
  #slots = new Int32Array(FIRST_SLOTS);
  #data = new Int32Array(FIRST_NUMBERS);
  #end = 1;
  #key: number[] = [];
  size = 0;

  /** Returns true if the position can be skipped, and otherwise records it. */
  covers(state: number, pending: PendingList, used: UsedCalls): boolean {
    const hash = this.#readKey(state, pending);
    const slot = hash & (this.#slots.length - 1);
    for (let at = this.#slots[slot]!; at !== 0; at = this.#data[at + NEXT]!) {
      if (this.#isKey(at, hash) && used.contains(this.#data[at + USED]!)) return true;
    }
    this.#add(slot, hash, used.keep());
    return false;
  }

  /**
   * Builds `#key` from the state and bit sets of the calls that may come next. Returns its hash.
   */
  #readKey(state: number, pending: PendingList): number {
    const key = this.#key;
    key.length = 0;
    key.push(state);
    let [position, bits] = [-1, 0];
    for (let node = pending.first; !pending.isReturn(node); node = pending.after(node)) {
      const operation = pending.operationAt(node);
      if (operation >>> 5 !== position) {
        if (bits !== 0) key.push(position, bits);
        [position, bits] = [operation >>> 5, 0];
      }
      bits |= 1 << (operation & 31);
    }
    key.push(position, bits);
    let hash = 0;
    for (let i = 0; i < key.length; i++) {
      hash = Math.imul(hash ^ key[i]!, 0x9e3779b1);
      hash ^= hash >>> 15;
    }
    return hash;
  }

  #isKey(at: number, hash: number): boolean {
    const [data, key] = [this.#data, this.#key];
    if (data[at + HASH] !== hash || data[at + LENGTH] !== key.length) return false;
    for (let i = 0; i < key.length; i++) if (data[at + KEY + i] !== key[i]) return false;
    return true;
  }

  #add(slot: number, hash: number, used: number): void {
    const [at, key] = [this.#end, this.#key];
    this.#end += KEY + key.length;
    if (this.#end > this.#data.length) {
      const data = new Int32Array(2 * this.#end);
      data.set(this.#data);
      this.#data = data;
    }
    const data = this.#data;
    data[at + NEXT] = this.#slots[slot]!;
    data[at + HASH] = hash;
    data[at + USED] = used;
    data[at + LENGTH] = key.length;
    for (let i = 0; i < key.length; i++) data[at + KEY + i] = key[i]!;
    this.#slots[slot] = at;
    if (++this.size > this.#slots.length) this.#spread();
  }

  /** Doubles the hash table, and rehashes its entries. */
  #spread(): void {
    const data = this.#data;
    const slots = new Int32Array(2 * this.#slots.length);
    for (let at = 1; at < this.#end; at += KEY + data[at + LENGTH]!) {
      const slot = data[at + HASH]! & (slots.length - 1);
      data[at + NEXT] = slots[slot]!;
      slots[slot] = at;
    }
    this.#slots = slots;
  }
}
