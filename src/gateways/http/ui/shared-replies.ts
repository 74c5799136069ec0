import type { Reply } from '../reply.ts';

/** Shorter than the pause between two requests of one page. */
const SHARED_MS = 800;

/** Briefly caches responses, since several open pages send the same requests. */
export class SharedReplies {
  readonly #known = new Map<string, { readonly at: number; readonly reply: Promise<Reply> }>();

  /** Requests may have the same `key` only if they may see the same response. */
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

  /** Invalidates the cache after a change, so that the next responses show it. */
  clear(): void {
    this.#known.clear();
  }
}
