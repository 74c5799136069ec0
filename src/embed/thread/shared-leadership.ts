/**
 * The node's leadership in memory that both threads share, so that it is current even while one of
 * them is blocked. It has deadlines: a Worker that is stuck cannot report that it was replaced.
 */
import type { LeaderLease, NodeStatus } from '../../node/index.ts';
import type { Leaderships } from '../leaderships.ts';
import type { ThreadClock } from './environment.ts';

/** The slot with the sequence number of the term that the node leads, from 1; 0 without one. */
const NUMBER = 0;
/** The slot with the end of the leader's lease, in ms of `sharedNow`. */
const LEASE = 1;
/** The slot with the time from which the Worker counts as stuck, in ms of `sharedNow`. */
const STUCK = 2;
const SLOTS = 3;
const RENEWALS_PER_TIMEOUT = 4;
/** The deadline of a sole voter, which no other node can replace. */
const NEVER = Number.MAX_SAFE_INTEGER;
/** The longest time between two looks of the program at the shared memory. */
const LOOK_MS = 100;

/** Notifies the program that the shared memory has changed. */
type Report = (term: number | undefined, number: number) => void;

/**
 * The Worker's side: keeps the shared memory current, and reports the node's terms.
 * @param ownTimeoutMs the node's election timeout, used if the cluster has no common one
 */
export function shareLeadership(
  node: { readonly leading: Leaderships; status(): NodeStatus | undefined },
  ownTimeoutMs: number,
  { clock, memory, report }: { clock: ThreadClock; memory: BigInt64Array; report: Report },
): void {
  let number = 0;
  let led: number | undefined;
  let leaseEnd = 0;
  let cancelRenewal: (() => void) | undefined;
  const renew = (): void => {
    const timeoutMs = node.status()?.membership?.electionTimeoutMs ?? ownTimeoutMs;
    const intervalMs = timeoutMs / RENEWALS_PER_TIMEOUT;
    Atomics.store(memory, STUCK, BigInt(clock.sharedNow() + Math.ceil(intervalMs + timeoutMs)));
    cancelRenewal = clock.timers.setDeadline(intervalMs, renew);
  };
  node.leading.onChange((term, leftMs) => {
    const now = clock.sharedNow();
    const before = leaseEnd;
    leaseEnd = Math.min(NEVER, now + Math.floor(Math.max(0, leftMs)));
    Atomics.store(memory, LEASE, BigInt(leaseEnd));
    if (term === led) {
      // The program's timer notices an extension in time, but not the end or the return of a lease.
      if (term !== undefined && (leaseEnd <= now || before <= now)) report(term, number);
      return;
    }
    led = term;
    cancelRenewal?.();
    if (term !== undefined) renew();
    Atomics.store(memory, NUMBER, term === undefined ? 0n : BigInt(++number));
    report(term, number);
  });
}

/** The program's side: the lease of the term that the Worker has reported last. */
export class LeadershipReader implements LeaderLease {
  readonly memory: BigInt64Array = new BigInt64Array(
    new SharedArrayBuffer(SLOTS * BigInt64Array.BYTES_PER_ELEMENT),
  );
  readonly #clock: ThreadClock;
  readonly #stuckListeners = new Set<() => void>();
  #leaseListener: (() => void) | undefined;
  /** The sequence number of the term that was reported last; 0 once that has ended. */
  #reported = 0;
  #wasStuck = false;
  /** The time asleep at the last look, and the lease that the last suspend has ended. */
  #suspend = { asleepMs: 0, leaseEnd: 0 };
  #cancelTimer: (() => void) | undefined;

  constructor(clock: ThreadClock) {
    this.#clock = clock;
    this.#suspend.asleepMs = clock.asleepMs?.() ?? 0;
  }

  get leftMs(): number {
    // The number is read last, since the Worker may write the lease of its next term meanwhile.
    const leaseEnd = Number(Atomics.load(this.memory, LEASE));
    const asleepMs = this.#clock.asleepMs?.() ?? 0;
    if (asleepMs !== this.#suspend.asleepMs) this.#suspend = { asleepMs, leaseEnd };
    const isEnded = leaseEnd === this.#suspend.leaseEnd && leaseEnd !== NEVER;
    return this.#number === this.#reported && !isEnded ? leaseEnd - this.#clock.sharedNow() : 0;
  }

  watch(listener: (() => void) | undefined): void {
    this.#leaseListener = listener;
  }

  /** Whether the node leads, with or without a lease, and its Worker is not stuck. */
  get leads(): boolean {
    return this.#number !== 0 && !this.isOverdue;
  }

  /** Whether the Worker of a leader is stuck, so that other nodes may have replaced it. */
  get isOverdue(): boolean {
    return this.#number !== 0 && this.#msUntil(STUCK) <= 0 && this.#msUntil(LEASE) <= 0;
  }

  /** Calls `listener` whenever `isOverdue` becomes true. Returns a function that unsubscribes. */
  onExpiry(listener: () => void): () => void {
    this.#stuckListeners.add(listener);
    return () => this.#stuckListeners.delete(listener);
  }

  /** Passes a report of the Worker on to `leaderships`. */
  reported(leaderships: Leaderships, term: number | undefined, number: number): void {
    const reported = term === undefined ? 0 : number;
    if (reported !== this.#reported) {
      this.#reported = reported;
      leaderships.changed(term, this);
    }
    this.#look();
  }

  /** Called when the node has ended. */
  end(): void {
    this.#cancelTimer?.();
    Atomics.store(this.memory, NUMBER, 0n);
  }

  readonly #look = (): void => {
    this.#cancelTimer?.();
    if (this.#reported === 0) return;
    const { leftMs, isOverdue } = this;
    const untilNextMs = leftMs > 0 ? Math.min(leftMs, LOOK_MS) : LOOK_MS;
    this.#cancelTimer = this.#clock.timers.setDeadline(untilNextMs, this.#look);
    this.#leaseListener?.();
    if (isOverdue && !this.#wasStuck) for (const listener of this.#stuckListeners) listener();
    this.#wasStuck = isOverdue;
  };

  get #number(): number {
    return Number(Atomics.load(this.memory, NUMBER));
  }

  #msUntil(slot: number): number {
    return Number(Atomics.load(this.memory, slot)) - this.#clock.sharedNow();
  }
}
