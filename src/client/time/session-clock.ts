import type { ClientEnvironment } from './environment.ts';

/** Maximum number of ended sessions in each set of ids. The oldest is forgotten first. */
const MAX_ENDED = 65_536;

/** Something that ends at a deadline unless it is renewed, such as a session. */
export interface Lease {
  readonly id: number;
  readonly deadlineMs: number;
  /** Called when the deadline has passed. */
  expire(): void;
  /**
   * Checks with the cluster that the lease is still valid. Called after the host may have been
   * suspended, for a time that no local clock shows.
   */
  confirm(): void;
  /** Called when the client closes and stops renewing the lease. */
  abandon(): void;
}

/**
 * Expires leases on time, before any later message is processed: each incoming message first calls
 * `check`. Timers alone are not enough, because after an event loop stall Node.js may read from a
 * socket before it fires timers.
 */
export class SessionClock<L extends Lease = Lease> {
  readonly environment: ClientEnvironment;
  readonly #leases = new Map<number, L>();
  readonly #left = new Set<number>();
  readonly #givenUp = new Set<number>();
  /**
   * No lease has a deadline before this time. A renewal does not raise it; `check` recomputes it.
   */
  #earliestMs = Infinity;
  /**
   * Removes the listener for the host's resume from suspension; undefined while there is no lease.
   */
  #ignoreWaking: (() => void) | undefined = undefined;

  constructor(environment: ClientEnvironment) {
    this.environment = environment;
  }

  /** Adds a lease. Must be called again when its deadline has changed. */
  note(lease: L): void {
    this.#leases.set(lease.id, lease);
    this.#ignoreWaking ??= this.environment.onWake?.(() => this.#woken());
    if (lease.deadlineMs < this.#earliestMs) this.#earliestMs = lease.deadlineMs;
  }

  /** Removes a lease that has ended here. It counts as given up until `endedOnCluster`. */
  forget(lease: L): void {
    this.#leases.delete(lease.id);
    remember(this.#givenUp, lease.id);
    if (this.#leases.size > 0) return;
    this.#ignoreWaking?.();
    this.#ignoreWaking = undefined;
  }

  endedOnCluster(id: number): void {
    this.#givenUp.delete(id);
  }

  /** Whether the lease has ended here, but may still be open on the cluster. */
  isGivenUp(id: number): boolean {
    return this.#givenUp.has(id);
  }

  /** Returns the live lease with this id. */
  find(id: number): L | undefined {
    return this.#leases.get(id);
  }

  /**
   * Records that a session was lost while it may have held a lock with a lock-delay. The session
   * must then expire on the cluster: a release by this client would skip the lock-delay, although
   * the holder's requests may still be in flight.
   */
  leaveToCluster(id: number): void {
    remember(this.#left, id);
  }

  /**
   * Whether the session was lost and must expire on the cluster. This client must then not release
   * its locks, which would skip their lock-delay.
   */
  isLeftToCluster(id: number): boolean {
    this.check();
    return this.#left.has(id);
  }

  /** All live leases. */
  leases(): Iterable<L> {
    return this.#leases.values();
  }

  /** Abandons all leases. */
  close(): void {
    for (const lease of this.#leases.values()) lease.abandon();
  }

  /**
   * Runs when the host resumes from suspension, and confirms the unexpired leases with the cluster.
   * The clocks of a paused virtual machine may not have counted the pause.
   */
  #woken(): void {
    this.check();
    for (const lease of this.#leases.values()) lease.confirm();
  }

  /** Expires all leases whose deadline has passed. */
  readonly check = (): void => {
    if (this.#earliestMs === Infinity) return;
    const now = this.environment.now();
    if (now < this.#earliestMs) return;
    this.#earliestMs = Infinity;
    for (const lease of this.#leases.values()) {
      if (lease.deadlineMs <= now) lease.expire();
      else if (lease.deadlineMs < this.#earliestMs) this.#earliestMs = lease.deadlineMs;
    }
  };
}

function remember(ids: Set<number>, id: number): void {
  ids.add(id);
  if (ids.size <= MAX_ENDED) return;
  const [oldest] = ids;
  ids.delete(oldest!);
}
