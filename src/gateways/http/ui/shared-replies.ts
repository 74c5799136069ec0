import type { Reply } from '../reply.ts';

/** Shorter than the pause between two requests of one page. */
const SHARED_MS = 800;

/**
 * Gives the same answer to equal requests that come within a moment, since several open pages ask
 * the same.
 */
export class SharedReplies {
  readonly #known = new Map<string, { readonly at: number; readonly reply: Promise<Reply> }>();

  /** Only for those who may have the same answer may `key` be the same. */
  get(key: string, handler: () => Promise<Reply>): Promise<Reply> {
    const now = Date.now();
    for (const [old, { at }] of this.#known) {
      // The oldest come first.
      if (now - at < SHARED_MS) break;
      this.#known.delete(old);
    }
    const known = this.#known.get(key);
    if (known !== undefined) return known.reply;
    const reply = handler();
    this.#known.set(key, { at: now, reply });
    return reply;
  }

  /** Something has changed: the next answers have to show it. */
  clear(): void {
    this.#known.clear();
  }
}
