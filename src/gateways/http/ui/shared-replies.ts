import type { Reply } from '../reply.ts';

/**
 * How long a response is cached. Shorter than the page's polling interval, so each poll is fresh.
 */
const SHARED_MS = 800;

/** Briefly caches responses, since several open pages send the same requests. */
export class SharedReplies {
  readonly #known = new Map<string, { readonly at: number; readonly reply: Promise<Reply> }>();

  /**
   * Returns the cached response for `key`, or calls `handler`. Requests may share a key only if
   * they may see the same response.
   */
  get(key: string, handler: () => Promise<Reply>): Promise<Reply> {
    const now = Date.now();
    for (const [old, { at }] of this.#known) {
      // Entries are in order of age, so stop at the first fresh one.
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
