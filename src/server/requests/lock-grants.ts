/**
 * Clients that wait for a lock. Each gets one answer: when its place in the queue is granted, or
 * when the place is gone. The queue says which places these are.
 */
import type { FencingToken, LockPlaceRef, RegistryStateMachine } from '../../registry/index.ts';

/**
 * One call of `respondToDecided` answers at most this many clients, so that the caller can look at
 * the time. One release may let in thousands.
 */
const RESPONSE_BATCH_SIZE = 256;

/** One client that waits for one place. */
export interface GrantWait {
  readonly place: LockPlaceRef;
  /** The place is held, or gone. Not called after `drop`. */
  readonly decided: () => void;
  /** The node has stopped serving: the client should wait at another one. */
  readonly stopped: (why: string) => void;
}

export class Grants {
  readonly #registry: RegistryStateMachine;
  readonly #waits = new Map<FencingToken, Set<GrantWait>>();
  /** Waits that may be decided, and are not answered yet. */
  readonly #due = new Set<GrantWait>();

  constructor(registry: RegistryStateMachine) {
    this.#registry = registry;
    registry.onPlaceDecided((token) => {
      const waits = token === undefined ? this.#all() : this.#waits.get(token);
      for (const wait of waits ?? []) this.#due.add(wait);
    });
  }

  /** Whether `respondToDecided` is to be called again, since more clients can be answered. */
  get isBehind(): boolean {
    return this.#due.size > 0;
  }

  get hasWaits(): boolean {
    return this.#waits.size > 0;
  }

  /** Adds a wait, or answers at once if its place is granted or gone. */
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

  /** The client has stopped waiting. */
  drop(wait: GrantWait): void {
    this.#due.delete(wait);
    const { token } = wait.place;
    const waits = this.#waits.get(token);
    waits?.delete(wait);
    if (waits?.size === 0) this.#waits.delete(token);
  }

  /** Answers the waits that are decided now, or as many as are answered together. */
  respondToDecided(): void {
    let left = RESPONSE_BATCH_SIZE;
    // An answer to one client may drop the wait of another.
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
    // The token is the revision that created the place, which this node may not have applied yet.
    if (place.token > this.#registry.revision) return false;
    return this.#registry.standingOf(place) !== 'waits';
  }
}
