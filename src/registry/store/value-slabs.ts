/** Stores the values of keys outside the heap that the garbage collector moves. */
import { invariant } from '../../base/index.ts';
import {
  Page,
  SlabValue,
  storeValue,
  type KeyVersion,
  type Slab,
  type StoredValue,
} from './key-version.ts';
import { MAX_PAGE_VALUE, ValuePages } from './value-pages.ts';

export const SLAB_BYTES: number = 64 * 1024;
/** The longest value in a slab. Longer ones go to `ValuePages`. */
export const MAX_SLAB_VALUE = 1024;
/** The most empty slabs that are kept for reuse. If more slabs are in use, that number applies. */
const MIN_SPARE = 64;
/**
 * At most this many slabs are `ArrayBuffer`s. Further ones are `SharedArrayBuffer`s, which V8 does
 * not count towards garbage collection; see `ValueSlabs`.
 */
const MAX_ORDINARY = 512;

const NOTHING = new Uint8Array(0);

function newSlab(bytes: Uint8Array): Slab {
  const minWanted = bytes.length / 2;
  return { bytes, used: 0, wanted: 0, minWanted, inHistory: 0, settled: [], unpack: undefined };
}

/**
 * Packs values into slabs in the order in which they arrive. Most values are replaced before their
 * change leaves history. A slab of such values becomes empty as a whole, without any of them being
 * moved. When all of a slab's changes have left history and less than half of it is still needed,
 * the remaining values move to a slab for long-lived ones. An empty slab is reused.
 *
 * Most slabs of a large registry are `SharedArrayBuffer`s, only because V8 does not count their
 * memory. It counts that of all other arrays, and after 64 MiB of new ones it marks the whole heap,
 * for some ms with each further array. During a snapshot no slab can be reused, so this would stall
 * a large registry for 100 ms. The first slabs are ordinary arrays, since V8 copies a value into
 * them in a third of the time.
 *
 * Reuse has two conditions: each value belongs to one version, and `wanted` must be exact. Code
 * that keeps a version for longer sets `results` or `isBorrowed`, and then its value is copied.
 */
export class ValueSlabs {
  readonly #pages = new ValuePages();
  readonly #spare: Slab[] = [];
  #inUse = 0;
  #ordinary = 0;
  #recent = newSlab(NOTHING);
  #old = newSlab(NOTHING);
  #packing = newSlab(NOTHING);

  /**
   * Copies a value into a slab or page. Call `added` with its version before storing another value.
   */
  store(value: Uint8Array): StoredValue {
    if (!fitsSlab(value)) return this.#storeSeparately(value);
    if (this.#recent.used + value.length > this.#recent.bytes.length) {
      const full = this.#recent;
      this.#recent = this.#emptySlab();
      this.#evacuateIfSparse(full);
    }
    this.#recent.inHistory++;
    return copyInto(this.#recent, value);
  }

  /**
   * Moves the value of a version whose change has left history to the memory for long-lived values.
   */
  settle(version: KeyVersion): void {
    const { value } = version;
    if (fitsSlab(value)) {
      version.stored = this.#storeOld(value);
      this.#old.settled.push(version);
    } else {
      version.stored = this.#storeSeparately(value);
    }
  }

  /** Registers a new version with its value's page. Call it once, after `store` or `settle`. */
  added(version: KeyVersion): void {
    const { slab } = version;
    if (slab instanceof Page) slab.versions.push(version);
  }

  /**
   * Records that the change that made this version has left history, so its slab may be emptied.
   */
  passed(version: KeyVersion): void {
    const { slab } = version;
    if (slab === undefined || slab instanceof Page) return;
    slab.inHistory--;
    if (version.isLatest) slab.settled.push(version);
    this.#evacuateIfSparse(slab);
  }

  /** Frees a version's value. Call it once, when no read can need the version any more. */
  dropped(version: KeyVersion): void {
    const { slab } = version;
    if (slab === undefined) return;
    if (slab instanceof Page) return this.#pages.drop(version, slab);
    if (version.isReferenced) version.stored = storeValue(version.value);
    slab.wanted -= version.valueLength;
    this.#evacuateIfSparse(slab);
  }

  /** Empties a slab if none of its changes is in history and little of it is needed. */
  #evacuateIfSparse(slab: Slab): void {
    const isFilling = slab === this.#recent || slab === this.#old || slab === this.#packing;
    if (isFilling || slab.inHistory > 0 || slab.wanted >= slab.minWanted) return;
    slab.unpack?.();
    slab.unpack = undefined;
    for (const version of slab.settled.splice(0)) {
      // Move only current versions: one that has been replaced will soon be dropped anyway.
      if (!version.isLatest || version.slab !== slab) continue;
      this.settle(version);
      slab.wanted -= version.valueLength;
    }
    invariant(slab.wanted >= 0, 'values are dropped once', slab.wanted);
    if (slab.wanted === 0) this.#keepEmpty(slab);
  }

  #keepEmpty(slab: Slab): void {
    this.#inUse--;
    this.#spare.push(slab);
    const max = Math.max(MIN_SPARE, this.#inUse);
    while (this.#spare.length > max) {
      const { bytes } = this.#spare.pop()!;
      if (bytes.buffer instanceof ArrayBuffer) this.#ordinary--;
    }
  }

  /**
   * Returns an empty slab for `PackedKeys`, which fills it with encoded records until the next
   * call.
   */
  slabForKeys(): Slab {
    const full = this.#packing;
    this.#packing = this.#emptySlab();
    // The slab's evacuation threshold starts at 0. `PackedKeys` adds half of each value's length.
    this.#packing.minWanted = 0;
    this.#evacuateIfSparse(full);
    return this.#packing;
  }

  #storeSeparately(value: Uint8Array): StoredValue {
    const { length } = value;
    return length > 0 && length <= MAX_PAGE_VALUE ? this.#pages.store(value) : storeValue(value);
  }

  #storeOld(value: Uint8Array): SlabValue {
    // A loop, because the values that `#evacuateIfSparse` moves out of the full slab may fill the
    // next one.
    while (this.#old.used + value.length > this.#old.bytes.length) {
      const full = this.#old;
      this.#old = this.#emptySlab();
      this.#evacuateIfSparse(full);
    }
    return copyInto(this.#old, value);
  }

  #emptySlab(): Slab {
    this.#inUse++;
    const spare = this.#spare.pop();
    if (spare === undefined) return newSlab(this.#newMemory());
    const { bytes } = spare;
    // Detach the memory, so that a stale reference to the old slab cannot read other values.
    spare.bytes = NOTHING;
    return newSlab(bytes);
  }

  #newMemory(): Uint8Array {
    if (this.#ordinary === MAX_ORDINARY) return new Uint8Array(new SharedArrayBuffer(SLAB_BYTES));
    const memory = new ArrayBuffer(SLAB_BYTES);
    this.#ordinary++;
    return new Uint8Array(memory);
  }
}

/** Whether a value belongs in a slab. Empty values do not, because they would never fill one. */
export function fitsSlab({ length }: Uint8Array): boolean {
  return length > 0 && length <= MAX_SLAB_VALUE;
}

/** Copies a value into a slab, which must have space for it. */
function copyInto(slab: Slab, value: Uint8Array): SlabValue {
  const { length } = value;
  const from = slab.used;
  slab.bytes.set(value, from);
  slab.used = from + length;
  slab.wanted += length;
  return new SlabValue(slab, from, length);
}
