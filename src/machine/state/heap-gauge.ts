/** Measures whether the heap of this process is too full for further long values. */
import { KIB } from '../../base/index.ts';
import { processMemory, usedHeapBytes } from '../../system/index.ts';

/** A state within its budget takes less than half of the heap. */
const FULL_SHARE = 0.6;
/** A smaller map stays in the heap, since something else has filled that. */
const MAP_SHARE = 1 / 32;
/** The heap is measured again after so many bytes of long entries. */
const MEASURE_BYTES = 64 * KIB;

class HeapGauge {
  #limitBytes: number | undefined = undefined;
  #unmeasuredBytes = Infinity;
  #isFull = false;

  /** `size` is that of the new entry, and `mapBytes` the heap of its map. */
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
