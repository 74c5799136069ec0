/** Measures whether the heap of this process is too full for further long values. */
import { KIB } from '../../base/index.ts';
import { processMemory, usedHeapBytes } from '../../system/index.ts';

/** A state within its budget takes less than half of the heap. */
const FULL_SHARE = 0.6;
/**
 * A map below this share of the heap stays in it, since something else must have filled the heap.
 */
const MAP_SHARE = 1 / 32;
/** The heap is measured again after this many bytes of long entries. */
const MEASURE_BYTES = 64 * KIB;

class HeapGauge {
  #limitBytes: number | undefined = undefined;
  #unmeasuredBytes = Infinity;
  #isFull = false;

  /** `size` is the size of the new entry, and `mapBytes` the heap usage of its map. */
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
