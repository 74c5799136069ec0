const SLAB_BYTES = 8 * 1024;
/** The longest array that is taken from the shared buffer. Longer ones get their own memory. */
const MAX_SHARED_BYTES = 1024;

let slab = new Uint8Array(SLAB_BYTES);
let used = 0;

/**
 * Allocates zeroed bytes for short-lived use. Short arrays share one buffer (a slab), which is
 * freed once the last of them is gone. Creating an array with its own memory costs as much as
 * writing about a hundred bytes.
 */
export function allocateShortLived(count: number): Uint8Array {
  // Any count but a whole number would corrupt `used` for all later callers.
  if (count >>> 0 !== count || count > MAX_SHARED_BYTES) return new Uint8Array(count);
  if (used + count > SLAB_BYTES) {
    slab = new Uint8Array(SLAB_BYTES);
    used = 0;
  }
  used += count;
  return slab.subarray(used - count, used);
}
