/**
 * Clients that wait for a lock. Each gets one response: when its lock queue entry (`place`) is
 * granted or removed. The lock queue reports which entries are affected.
 */
import type { EventFeed, FencingToken, QueueEntryRef, RegistryView } from '../../registry/index.ts';

/**
 * The most clients that one call of `respondToDecided` responds to, so that the caller can check
 * its time budget. One release may grant the lock to thousands.
 */
const RESPONSE_BATCH_SIZE = 256;

/** One client that waits for one lock queue entry. */
export interface GrantWait {
  readonly place: QueueEntryRef;
  /** Called when the queue entry is granted or removed. Not called after `drop`. */
  readonly decided: () => void;
  /** Called when the node stops serving, so that the client can wait at another node. */
  readonly stopped: (why: string) => void;
}

export class Grants {
  readonly #registry: RegistryView;
  readonly #waits = new Map<FencingToken, Set<GrantWait>>();
  /** Waits whose queue entry may have been granted or removed, and that have no response yet. */
  readonly #due = new Set<GrantWait>();

  constructor(registry: RegistryView, feed: EventFeed) {
    this.#registry = registry;
    feed.onQueueEntryDecided((token) => {
      const waits = token === undefined ? this.#all() : this.#waits.get(token);
      for (const wait of waits ?? []) this.#due.add(wait);
    });
  }

  /** Whether `respondToDecided` must be called again, since more responses are due. */
  get isBehind(): boolean {
    return this.#due.size > 0;
  }

  get hasWaits(): boolean {
    return this.#waits.size > 0;
  }

  /** Adds a wait, or responds at once if its queue entry is already granted or removed. */
  open(wait: GrantWait): void {
    if (this.#isDecided(wait)) {
      wait.decided();
      return;
    }
    const { token } = wait.place;
    const waits = this.#waits.get(token);
    if (waits === undefined) this.#waits.set(token, new Set([wait]));
    else waits.add(wait);
  }

  /** Removes a wait without responding to it. */
  drop(wait: GrantWait): void {
    this.#due.delete(wait);
    const { token } = wait.place;
    const waits = this.#waits.get(token);
    waits?.delete(wait);
    if (waits?.size === 0) this.#waits.delete(token);
  }

  /** Responds to up to `RESPONSE_BATCH_SIZE` waits whose queue entry was granted or removed. */
  respondToDecided(): void {
    let left = RESPONSE_BATCH_SIZE;
    // Iterate over the set itself, not a copy: responding to one client may drop another's wait.
    for (const wait of this.#due) {
      this.#due.delete(wait);
      if (!this.#isDecided(wait)) continue;
      this.drop(wait);
      wait.decided();
      if (--left === 0) return;
    }
  }

  stop(why: string): void {
    for (const wait of this.#all()) {
      this.drop(wait);
      wait.stopped(why);
    }
  }

  *#all(): Generator<GrantWait> {
    for (const waits of this.#waits.values()) yield* waits;
  }

  #isDecided({ place }: GrantWait): boolean {
    // The token is the revision that created the queue entry. If this node has not applied that
    // revision yet, the missing entry must not be taken for a removed one.
    if (place.token > this.#registry.revision) return false;
    return this.#registry.standingOf(place) !== 'waits';
  }
}
