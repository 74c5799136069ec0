import { KeyVersion } from './key-version.ts';
import { MAX_SLAB_VALUE } from './value-slabs.ts';

/** The pool may always keep this many versions, enough for a burst of compaction. */
const MIN_SPARE = 16_384;
/**
 * With many keys, the pool may keep one version for this many keys. Replaced versions cannot be
 * reused while a snapshot is saved. They are freed all at once afterwards, and the pool must hold
 * them for the puts during the next snapshot.
 */
const KEYS_PER_SPARE = 4;

/**
 * Reuses versions that are no longer needed. In a registry with a constant number of keys, each put
 * frees one old version. Without reuse, each put would allocate an object that is promoted to the
 * old generation and collected there, for which the garbage collector scans the objects of all
 * keys.
 *
 * Without this and the memory reuse in `ValueSlabs`, three nodes on two cores handled 15% fewer
 * puts a second with 1,000 in flight, and 20% fewer with 100.
 */
export class VersionPool {
  readonly #spare: KeyVersion[] = [];

  /** Returns an object whose fields must be set by `become`. */
  take(): KeyVersion {
    return this.#spare.pop() ?? new KeyVersion();
  }

  /**
   * Puts a version that no read can need into the pool. It stays unchanged until the next command.
   * `keys` is the number of live keys.
   */
  give(version: KeyVersion, keys: number): void {
    // Pool fewer versions with long values: a pooled version still references its value's memory.
    const isLong = version.valueLength > MAX_SLAB_VALUE;
    const max = isLong ? MIN_SPARE : Math.max(MIN_SPARE, keys / KEYS_PER_SPARE);
    if (!version.isReferenced && this.#spare.length < max) this.#spare.push(version);
  }
}
