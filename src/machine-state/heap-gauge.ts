/** Decides whether this process's heap is so full that further long values are stored off-heap. */
import { KIB } from '../base/index.ts';
import { processMemory, usedHeapBytes } from '../system/index.ts';

/**
 * The heap counts as full above this fraction of its limit. A state within its memory budget takes
 * less than half.
 */
const FULL_SHARE = 0.6;
/**
 * A map that takes less than this fraction of the heap limit never stores values off-heap: if the
 * heap is full, something else has filled it.
 */
const MAP_SHARE = 1 / 32;
/** The bytes of long map entries that may be stored between two measurements of heap usage. */
const MEASURE_BYTES = 64 * KIB;

class HeapGauge {
  #limitBytes: number | undefined = undefined;
  #unmeasuredBytes = Infinity;
  #isFull = false;

  /** Whether a new entry of `size` bytes should go off-heap. `mapBytes` is its map's heap usage. */
  isFull(size: number, mapBytes: number): boolean {
    const limitBytes = (this.#limitBytes ??= processMemory().heapBytes);
    if (mapBytes < MAP_SHARE * limitBytes) return false;
    this.#unmeasuredBytes += size;
    if (this.#unmeasuredBytes >= MEASURE_BYTES) {
      this.#unmeasuredBytes = 0;
      this.#isFull = usedHeapBytes() > FULL_SHARE * limitBytes;
    }
    return this.#isFull;
  }
}

export const heapGauge: HeapGauge = new HeapGauge();
