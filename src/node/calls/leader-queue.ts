/** Queues calls of one kind that only a leader can serve. */
import type { ErrorCode } from '../../base/index.ts';
import type { NodeId, Raft } from '../../raft/index.ts';
import type { CommitDelay } from './commit-delay.ts';
import type { CallResult, CommandHolder } from '../runtime/contract.ts';
import type { Runtime } from '../runtime/runtime.ts';
import { settleMeasured, settleWaiter, failure } from '../runtime/waiter.ts';
import type { ResultBatch, UnavailableResult, Waiter } from '../runtime/waiter.ts';

/** Serves one kind of call on the node that leads. */
export interface LeaderService {
  /** Starts the calls that can start now. Returns the rest, which wait for a later iteration. */
  lead(waiters: Waiter[]): Waiter[];
  /** The result of a call that could not start in time. Default: `unavailable`. */
  notBegun?(): CallResult;
  /** Settles all started calls with this result. */
  failAll?(result: CallResult): void;
  /** Decides whether queued calls wait briefly for more calls, to form a larger batch. */
  readonly delay?: CommitDelay;
}

export interface LeaderQueueOptions {
  readonly service: LeaderService;
  /** Sends the calls to the leader; returns false when the leader cannot be reached now. */
  readonly forward: (leader: NodeId, waiters: Waiter[]) => boolean;
  readonly unavailable: UnavailableResult;
}

/**
 * Queues calls that only a leader can serve. Once per loop iteration they go to the `LeaderService`
 * if this node leads, and otherwise are forwarded to the leader.
 */
export class LeaderQueue {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #options: LeaderQueueOptions;
  #queue: Waiter[] = [];
  /** How many calls at the front of the queue are retries. */
  #retries = 0;
  #queuedBytes = 0;
  #earliestDeadline = Infinity;
  /**
   * The time before which no call is submitted, so that rejected calls are retried a tick later.
   */
  #notBefore = 0;
  /**
   * Rejections to deliver in the next iteration, since a call must return before its callback runs.
   */
  #rejected: { readonly waiter: Waiter; readonly result: CallResult }[] = [];

  constructor(runtime: Runtime, raft: Raft, options: LeaderQueueOptions) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#options = options;
  }

  get length(): number {
    return this.#queue.length;
  }

  get bytes(): number {
    return this.#queuedBytes;
  }

  /** Queues a call of a local caller. For `arrivedAt` and `holder`, see `Waiter`. */
  add(
    command: Uint8Array,
    done: (result: CallResult) => void,
    deadline: number,
    arrivedAt: number = 0,
    holder?: CommandHolder,
  ): void {
    this.#push({ command, holder, done, batch: undefined, slot: 0, deadline, arrivedAt });
    this.#runtime.schedule();
    if (this.#queue.length === 1) this.#runtime.hurry?.();
  }

  addForwarded(commands: readonly Uint8Array[], batch: ResultBatch, deadline: number): void {
    for (let slot = 0; slot < commands.length; slot++) {
      const command = commands[slot]!;
      const done = undefined;
      this.#push({ command, holder: undefined, done, batch, slot, deadline, arrivedAt: 0 });
    }
  }

  /** Delivers the result in the next loop iteration, without queueing the call. */
  reject(done: (response: CallResult) => void, result: CallResult): void {
    const command = new Uint8Array(0);
    const none = { holder: undefined, batch: undefined, slot: 0, deadline: 0, arrivedAt: 0 };
    const waiter = { command, done, ...none };
    this.#rejected.push({ waiter, result });
    this.#runtime.schedule();
  }

  /**
   * Requeues calls that another node certainly did not serve. They are retried at the next tick,
   * ahead of the calls that have arrived since.
   */
  retry(waiters: readonly Waiter[]): void {
    const { environment, settings } = this.#runtime;
    const newer = this.#queue.splice(this.#retries);
    for (const waiter of waiters) this.#push(waiter);
    this.#retries = this.#queue.length;
    for (const waiter of newer) this.#queue.push(waiter);
    this.#notBefore = environment.now() + settings.tickMs;
  }

  submit(now: number): void {
    if (this.#rejected.length > 0) this.#settleRejected();
    if (this.#queue.length === 0) return;
    // Reject forwarded calls even while retries are paused: their senders rely on a call starting
    // only in its request's term.
    if (this.#raft.role !== 'leader') this.#returnForwarded();
    if (now < this.#notBefore) return;
    if (this.#raft.role === 'leader') {
      const { service } = this.#options;
      const { delay } = service;
      if (delay?.waits(this.#queue, now) === true) return;
      delay?.taken();
      const rest = service.lead(this.#takeAll());
      for (const waiter of rest) this.#push(waiter);
      return;
    }
    const { leader } = this.#raft;
    if (leader === undefined || this.#queue.length === 0) return;
    const waiters = this.#takeAll();
    if (!this.#options.forward(leader, waiters)) for (const waiter of waiters) this.#push(waiter);
  }

  expire(now: number): void {
    if (now < this.#earliestDeadline) return;
    const waiters = this.#takeAll();
    const { service, unavailable } = this.#options;
    const late = service.notBegun?.() ?? unavailable('not-applied');
    for (const waiter of waiters) {
      if (waiter.deadline > now) this.#push(waiter);
      else settleMeasured(this.#runtime, waiter, late);
    }
  }

  /** Fails all queued calls. They never reached a log, so they are certainly not applied. */
  failAll(code: ErrorCode, message: string): void {
    this.#settleRejected();
    const result = failure(code, message);
    for (const waiter of this.#takeAll()) settleMeasured(this.#runtime, waiter, result);
  }

  /**
   * Rejects forwarded calls with `not-leader`, so that their senders retry them on the new leader.
   */
  #returnForwarded(): void {
    if (!this.#queue.some(({ batch }) => batch !== undefined)) return;
    const { leader } = this.#raft;
    const result = failure(
      'not-leader',
      'this node is no longer the leader',
      leader === undefined ? {} : { leader },
    );
    for (const waiter of this.#takeAll()) {
      if (waiter.batch === undefined) this.#push(waiter);
      else settleWaiter(waiter, result);
    }
  }

  #settleRejected(): void {
    const rejected = this.#rejected;
    this.#rejected = [];
    for (const { waiter, result } of rejected) settleWaiter(waiter, result);
  }

  #push(waiter: Waiter): void {
    this.#queue.push(waiter);
    this.#queuedBytes += waiter.command.length;
    if (waiter.deadline < this.#earliestDeadline) this.#earliestDeadline = waiter.deadline;
  }

  #takeAll(): Waiter[] {
    const waiters = this.#queue;
    this.#queue = [];
    this.#retries = 0;
    this.#queuedBytes = 0;
    this.#earliestDeadline = Infinity;
    return waiters;
  }
}
