/**
 * Stores long values off-heap while the heap is nearly full. Below cluster level 4, a log may
 * contain commands that grow a state beyond the heap, and every replica has to apply them without
 * running out of memory. Each process decides based on its own heap, and `apply` sees no
 * difference.
 */
import { MIB } from '../base/index.ts';
import { heapGauge } from './heap-gauge.ts';
import { noteSource } from './strings.ts';

/**
 * The smallest entry that is stored off-heap. For a shorter one, the `OffHeapValue` wrapper would
 * take as much heap as the value.
 */
export const LONG_ENTRY_BYTES = 256;
/**
 * The most bytes of decoded off-heap values that a query caches. A query may read all values, and
 * must not fill the heap.
 */
export const QUERY_KEPT_BYTES: number = MIB;

const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** A value stored as its JSON bytes. */
export class OffHeapValue {
  readonly bytes: Uint8Array;

  constructor(value: unknown) {
    this.bytes = encoder.encode(JSON.stringify(value));
  }

  /** Returns a new, frozen copy. */
  read(): unknown {
    return frozen(this.toJSON());
  }

  /** Returns a new, unfrozen copy. `JSON.stringify` calls this too. */
  toJSON(): unknown {
    return JSON.parse(jsonOf(this));
  }
}

/** Returns what a map stores for a sealed value. `size` is the entry's size in a snapshot. */
export function storedValue(value: unknown, size: number, map: { heapBytes: number }): unknown {
  if (size < LONG_ENTRY_BYTES || !heapGauge.isFull(size, map.heapBytes)) return value;
  return new OffHeapValue(value);
}

/**
 * Caches the off-heap values that the current command or query has decoded, so that reading an
 * entry twice returns the same object.
 */
let decoded: Map<OffHeapValue, unknown> | undefined;
let keptBytesLeft = 0;

/** Clears the cache of decoded objects, and sets its capacity to `bytes`. */
export function keepDecoded(bytes: number): void {
  decoded = undefined;
  keptBytesLeft = bytes;
}

/**
 * Converts a stored value into the value that the user's code gets, decoding it if it is off-heap.
 */
export function readValue(stored: unknown, size: number): unknown {
  if (size < LONG_ENTRY_BYTES) return stored;
  noteSource(size);
  if (!(stored instanceof OffHeapValue)) return stored;
  const known = decoded?.get(stored);
  if (known !== undefined) return known;
  const value = stored.read();
  if (typeof value === 'object' && keptBytesLeft > 0) {
    keptBytesLeft -= size;
    (decoded ??= new Map()).set(stored, value);
  }
  return value;
}

/**
 * Deep-freezes a value. `sealedJson` would overwrite `lastSize`, which is wrong if a user's getter
 * reads a map while `sealed` is running.
 */
function frozen(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  for (const part of Object.values(value)) frozen(part);
  return Object.freeze(value);
}

export function jsonOf(stored: unknown): string {
  return stored instanceof OffHeapValue ? decoder.decode(stored.bytes) : JSON.stringify(stored);
}

/** Returns a value equal to the stored one, for measuring its size. */
export function peekValue(stored: unknown): unknown {
  return stored instanceof OffHeapValue ? stored.toJSON() : stored;
}
