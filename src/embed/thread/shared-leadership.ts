/**
 * The node's leadership in memory that both threads share, so that it is current even while one of
 * them is blocked. It is a lease: a Worker that is stuck cannot report that it has been replaced.
 */
import type { EmbeddedNode } from '../embedded-node.ts';
import type { Leaderships } from '../leaderships.ts';
import type { ThreadClock } from './environment.ts';

/** The slot with the sequence number of the current leadership, from 1; 0 without one. */
const NUMBER = 0;
/** The slot with the end of the lease, in ms of `sharedNow`. */
const DEADLINE = 1;
const RENEWALS_PER_TIMEOUT = 4;
/** The lease of a sole voter, which no other node can replace: a day. */
const UNCONTESTED_MS = 86_400_000;
const CONFIRM_PAUSE_MS = 100;

/** The Worker's side: reports the node's leaderships, and renews their leases. */
export class LeadershipWriter {
  readonly #clock: ThreadClock;
  readonly #memory: BigInt64Array;
  readonly #report: (term: number | undefined, number: number) => void;
  #number = 0;
  /** The term that the node leads. */
  #term: number | undefined;
  #cancelRenewal: (() => void) | undefined;

  constructor(
    clock: ThreadClock,
    memory: BigInt64Array,
    report: (term: number | undefined, number: number) => void,
  ) {
    this.#clock = clock;
    this.#memory = memory;
    this.#report = report;
  }

  /**
   * Reports the node's leaderships until it has ended.
   * @param ownTimeoutMs the node's election timeout, used if the cluster has no common one
   */
  async follow(node: EmbeddedNode, ownTimeoutMs: number): Promise<void> {
    const renew = (): void => {
      const { membership } = node.status();
      const timeoutMs = membership?.electionTimeoutMs ?? ownTimeoutMs;
      const intervalMs = timeoutMs / RENEWALS_PER_TIMEOUT;
      const isAlone = membership?.voters.length === 1 && membership.outgoing.length === 0;
      const leaseMs = isAlone ? UNCONTESTED_MS : intervalMs + timeoutMs;
      Atomics.store(this.#memory, DEADLINE, BigInt(this.#clock.sharedNow() + Math.ceil(leaseMs)));
      this.#cancelRenewal = this.#clock.timers.setDeadline(intervalMs, renew);
    };
    for await (const { term, signal } of node.leaderships()) {
      if (signal.aborted) continue;
      renew();
      this.#begin(term);
      signal.addEventListener('abort', () => {
        this.#cancelRenewal?.();
        this.#begin(undefined);
      });
    }
  }

  /**
   * Reports a leadership again whose lease the program has seen expire, once `confirm`, a
   * linearizable read, has shown that the node still leads.
   */
  async resume(number: number, confirm: () => Promise<unknown>): Promise<void> {
    const isCurrent = (): boolean => this.#term !== undefined && this.#number === number;
    while (isCurrent()) {
      try {
        await confirm();
        if (isCurrent()) this.#begin(this.#term);
      } catch {
        await new Promise<void>((resolve) =>
          this.#clock.timers.setDeadline(CONFIRM_PAUSE_MS, resolve),
        );
      }
    }
  }

  #begin(term: number | undefined): void {
    this.#term = term;
    Atomics.store(this.#memory, NUMBER, term === undefined ? 0n : BigInt(++this.#number));
    this.#report(term, this.#number);
  }
}

/** The program's side: ends a leadership when the Worker does, or when its lease expires. */
export class LeadershipReader {
  readonly memory: BigInt64Array = new BigInt64Array(
    new SharedArrayBuffer(2 * BigInt64Array.BYTES_PER_ELEMENT),
  );
  readonly #clock: ThreadClock;
  readonly #expired: (number: number) => void;
  readonly #listeners = new Set<() => void>();
  #cancelTimer: (() => void) | undefined;

  /** @param expired called when the lease of the leadership with this number has expired */
  constructor(clock: ThreadClock, expired: (number: number) => void) {
    this.#clock = clock;
    this.#expired = expired;
  }

  get leads(): boolean {
    return this.#number !== 0 && this.#leftMs > 0;
  }

  /** Whether the Worker has not renewed the lease of its leadership in time. */
  get isOverdue(): boolean {
    return this.#number !== 0 && this.#leftMs <= 0;
  }

  /** Calls `listener` whenever a lease expires. Returns a function that unsubscribes. */
  onExpiry(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Passes a report of the Worker on to `leaderships`. */
  reported(leaderships: Leaderships, term: number | undefined, number: number): void {
    this.#cancelTimer?.();
    let hasExpired = false;
    const hasEnded = (): boolean => {
      if (hasExpired || this.#number !== number) return true;
      if (this.#leftMs > 0) return false;
      hasExpired = true;
      this.#expired(number);
      return true;
    };
    const check = (): void => {
      if (!hasEnded()) {
        this.#cancelTimer = this.#clock.timers.setDeadline(this.#leftMs, check);
      } else if (hasExpired) {
        leaderships.changed(undefined);
        for (const listener of this.#listeners) listener();
      }
    };
    leaderships.changed(term, hasEnded);
    if (term !== undefined) check();
  }

  /** Called when the node has ended. */
  end(): void {
    this.#cancelTimer?.();
    Atomics.store(this.memory, NUMBER, 0n);
  }

  get #number(): number {
    return Number(Atomics.load(this.memory, NUMBER));
  }

  get #leftMs(): number {
    return Number(Atomics.load(this.memory, DEADLINE)) - this.#clock.sharedNow();
  }
}
