/** Stores values of a few kB in pages whose slots have one size. */
import { copyBytes, invariant, MIB } from '../../base/index.ts';
import { EMPTY_VALUE, Page, SlabValue, storeValue, type KeyVersion } from './key-version.ts';

export const PAGE_BYTES: number = 256 * 1024;
/** The longest value in a page. Longer ones get their own memory. */
export const MAX_PAGE_VALUE: number = 16 * 1024;
/** Slot sizes are multiples of this. A separate array for a value would have more overhead. */
const SLOT_STEP = 256;
/**
 * This many pages are ordinary `ArrayBuffer`s; later ones are `SharedArrayBuffer`s. V8 counts only
 * ordinary ones towards a major garbage collection, which is needed to free the pages of a state
 * that a restore has replaced. It may take several restores to trigger one.
 */
const ORDINARY_PAGES = (80 * MIB) / PAGE_BYTES;

const NOTHING = new Uint8Array(0);

/** The pages with slots of one size. All but the last are full, and the last has no gaps. */
interface SizeClass {
  readonly slotBytes: number;
  readonly pages: Page[];
}

/**
 * Keeps each value in the smallest slot that fits. When a value is dropped, the last value of its
 * size class moves into the gap. So the memory in use never exceeds the values by more than their
 * rounding and one page for each class, in whatever order they are dropped. `ValueSlabs` may keep
 * twice the size of its values, which is too much for these.
 *
 * With an array for each value, V8 marked the whole heap after every 10 to 20 MB of new values.
 * Most pages of a large state are `SharedArrayBuffer`s, only because V8 does not count their
 * memory.
 *
 * A view of a value is valid until the next value is dropped, which happens between commands.
 */
export class ValuePages {
  readonly #classes: (SizeClass | undefined)[] = Array.from({
    length: MAX_PAGE_VALUE / SLOT_STEP + 1,
  });
  /** The memory of empty pages. It is reused until the garbage collector has freed it. */
  readonly #spare: WeakRef<Uint8Array>[] = [];
  #allocated = 0;

  /**
   * Copies a value into the next free slot. The slot counts as used only once the value's version
   * is added to the page.
   */
  store(value: Uint8Array): SlabValue {
    const { slotBytes, pages } = this.#classOf(value.length);
    let page = pages.at(-1);
    if (page === undefined || (page.versions.length + 1) * slotBytes > PAGE_BYTES) {
      page = new Page(this.#emptyMemory());
      pages.push(page);
    }
    const from = page.versions.length * slotBytes;
    copyBytes(value, page.bytes, from);
    return new SlabValue(page, from, value.length);
  }

  /** Frees the slot of a version. A version that is still in use gets a copy of its value. */
  drop(version: KeyVersion, page: Page): void {
    const { from, length } = version.stored as SlabValue;
    const { slotBytes, pages } = this.#classOf(length);
    const slot = from / slotBytes;
    invariant(page.versions[slot] === version, 'a slot belongs to one version', version.key);
    version.stored = version.isReferenced ? storeValue(version.value) : EMPTY_VALUE;
    const lastPage = pages.at(-1)!;
    const last = lastPage.versions.pop()!;
    if (last !== version) {
      copyBytes(last.value, page.bytes, from);
      last.stored = new SlabValue(page, from, last.valueLength);
      page.versions[slot] = last;
    }
    if (lastPage.versions.length > 0) return;
    pages.pop();
    this.#spare.push(new WeakRef(lastPage.bytes));
    // Detach the memory, so that a stale reference to the page cannot read other values.
    lastPage.bytes = NOTHING;
  }

  #classOf(length: number): SizeClass {
    const steps = Math.ceil(length / SLOT_STEP);
    return (this.#classes[steps] ??= { slotBytes: steps * SLOT_STEP, pages: [] });
  }

  #emptyMemory(): Uint8Array {
    while (this.#spare.length > 0) {
      const bytes = this.#spare.pop()!.deref();
      if (bytes !== undefined) return bytes;
    }
    const isOrdinary = this.#allocated++ < ORDINARY_PAGES;
    return new Uint8Array(new (isOrdinary ? ArrayBuffer : SharedArrayBuffer)(PAGE_BYTES));
  }
}
