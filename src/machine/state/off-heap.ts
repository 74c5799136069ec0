/**
 * Stores long values off-heap while the heap is nearly full. Below level 4 a log may contain
 * commands that let a state outgrow the heap. No replica may reject them, so they have to fit. Each
 * process decides based on its own heap, and `apply` sees no difference.
 */
import { MIB } from '../../base/index.ts';
import { heapGauge } from './heap-gauge.ts';
import { noteSource } from './strings.ts';

/** A shorter entry takes no more heap than the objects that would refer to its bytes. */
export const LONG_ENTRY_BYTES = 256;
/** Limits the decode cache of a query, which may read all values and must not fill the heap. */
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

/** Caches the objects that the current command or query has read, so each keeps its identity. */
let decoded: Map<OffHeapValue, unknown> | undefined;
let keptBytesLeft = 0;

/** Clears the cache of decoded objects, and sets its capacity to `bytes`. */
export function keepDecoded(bytes: number): void {
  decoded = undefined;
  keptBytesLeft = bytes;
}

/** Returns the value that the user's code gets for a stored one. */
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

/** Unlike `sealedJson`, this preserves `lastSize`: a getter may read a map during `sealed`. */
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
