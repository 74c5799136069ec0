import { HoldfastError, messageOf, oneLine } from '../../base/index.ts';
import type { LocalMachine } from '../../embed/index.ts';
import { callGuarded, type TimerSource } from '../../system/index.ts';
import { COUNTS_PER_COMMAND, type CallCounter } from './call-counter.ts';
import { MAX_ERROR_CHARS, unfinishedCalls, type EffectFailure } from './effect.ts';
import type { EffectSource, PendingEffect } from './effect.ts';
import { handlerCalled, handlerEnded } from './events.ts';
import { Fifo } from './fifo.ts';
import type { EffectCall, EffectHandler, EffectOptions, EffectSettings } from './options.ts';
import type { Reports } from './reports.ts';

/**
 * The most handler calls started in one event loop iteration. Without this limit, handlers that
 * never wait would block the loop: 580 ms for 100,000 effects.
 */
const CALLS_PER_ITERATION = 256;
/** Without `onError`, a warning is emitted when an effect has failed this many times. */
const WARNED_ATTEMPT = 3;
/**
 * The interval for repeating the failure report of an effect without attempts left, until the
 * cluster has set the effect aside as a dead letter.
 */
const REPORT_AGAIN_MS = 5_000;
const UNSERVED_MS = 1_000;
/** How long effects wait for missing voters after a lost call. Each further loss doubles it. */
const HOLD_MS = 60_000;
const HOLD_POLL_MS = 500;
/** How long a call that has failed may still end the process, as by a promise that rejects. */
const SUSPECT_MS = 30_000;
const LOST = 'the leader was lost while the handler ran: check whether the effect took place';

export interface RunnerParts<E> {
  readonly handler: EffectHandler<E>;
  readonly onError: NonNullable<EffectOptions<E>['onError']>;
  readonly settings: EffectSettings;
  readonly source: EffectSource<E>;
  readonly done: Reports<string>;
  readonly failed: Reports<EffectFailure> | undefined;
  readonly counter: CallCounter | undefined;
  readonly warn: LocalMachine['warn'];
  readonly isServed: () => boolean;
  readonly timers: TimerSource;
  /** Aborts when the leadership ends, the machine is dropped, or the user's `signal` aborts. */
  readonly signal: AbortSignal;
}

/** An effect that this runner has started to process. */
interface Job<E> {
  readonly pending: PendingEffect<E>;
  /** The number of failed handler calls. The field `error` describes the last failure. */
  attempts: number;
  error: string;
  isSuspect?: boolean;
}

/** Calls the handler for each effect while this node leads. Each leadership has its own runner. */
export class EffectRunner<E> {
  readonly #parts: RunnerParts<E>;
  /** The effects that were pending when the leadership began. */
  readonly #open: Iterator<PendingEffect<E>>;
  readonly #made = new Fifo<PendingEffect<E>>();
  /** Failed effects whose retry delay has passed. */
  readonly #again = new Fifo<Job<E>>();
  /**
   * The jobs of effects that have failed, by id. An entry is removed when its effect succeeds, or
   * is restored from a dead letter and starts again with no attempts.
   */
  readonly #failing = new Map<string, Job<E>>();
  /** New effects whose first call is counted in advance. */
  readonly #ahead = new Fifo<Job<E>>();
  /** The counted calls without an outcome. `begin` ends the wait for the count's commit. */
  readonly #counted = new Map<Job<E>, { recorded: Promise<void>; begin: () => void }>();
  /** The effects whose handlers run, until they time out or a stop has named them. */
  readonly #called = new Set<string>();
  #isHeld = false;
  #retriesGoFirst = false;
  #running = 0;
  #callsInIteration = 0;
  #isFinishing = false;
  /** The functions that cancel the pending timers. */
  readonly #pauses = new Set<() => void>();
  /**
   * The `resolve` functions of pending `ended` calls. They are called once no handler is running.
   */
  readonly #idle: (() => void)[] = [];

  constructor(parts: RunnerParts<E>, open: Iterator<PendingEffect<E>>) {
    this.#parts = parts;
    this.#open = open;
    this.#hold(parts.source.unfinished(), 0);
  }

  /**
   * Holds all effects back if the last leader left calls unfinished. If it still runs, it soon
   * acknowledges or refunds them. Otherwise one of them may have ended its process, and may end
   * this one too: so they wait until the cluster can bear that.
   */
  #hold(ids: readonly string[], heldMs: number): void {
    const { source, counter, warn } = this.#parts;
    const losses = ids.reduce((most, id) => Math.max(most, unfinishedCalls(source.noteOf(id))), 0);
    const limitMs = HOLD_MS * 2 ** (losses - 1);
    this.#isHeld = losses > 0 && (heldMs === 0 || (heldMs < limitMs && !counter?.canLoseLeader));
    if (!this.#isHeld) return this.start();
    if (heldMs === HOLD_POLL_MS) {
      warn(
        `an earlier leader was lost while its \`effects\` handler ran (effect ${ids[0]}). The ` +
          'handler may have crashed that node, so this leader does not call it until all voters ' +
          `are back, for ${limitMs / 1000} s at most. Restart the nodes that are down`,
      );
    }
    this.#later(HOLD_POLL_MS, () => this.#hold(ids, heldMs + HOLD_POLL_MS));
  }

  /** Refunds the calls that this node gives up, and reports that it has survived those before. */
  refund(): void {
    for (const job of this.#failing.values()) if (job.isSuspect) this.#report(job, false);
    for (const {
      pending: { id },
      attempts,
    } of this.#counted.keys()) {
      this.#parts.counter!.reports.add(id, { count: [id, -(attempts + 1)] });
    }
  }

  /** Resolves once the job's next call is counted in the log, or delivery has stopped. */
  #count(job: Job<E>): Promise<void> | undefined {
    const { counter } = this.#parts;
    if (!this.#counted.has(job) && !this.#isOver && counter?.isSupported === true) {
      const { id } = job.pending;
      const { promise: recorded, resolve: begin } = Promise.withResolvers<void>();
      this.#counted.set(job, { recorded, begin });
      counter.reports.add(id, { count: [id, job.attempts + 1], recorded: begin });
    }
    return this.#counted.get(job)?.recorded;
  }

  add(effects: readonly PendingEffect<E>[]): void {
    for (const effect of effects) {
      this.#failing.delete(effect.id);
      this.#made.push(effect);
    }
    this.start();
  }

  /** Resolves when no handler is running. Call it only after delivery has stopped. */
  ended(): Promise<void> {
    for (const cancel of this.#pauses) cancel();
    for (const { begin } of this.#counted.values()) begin();
    if (this.#running === 0) return Promise.resolve();
    return new Promise((resolve) => this.#idle.push(resolve));
  }

  /** Stops delivering effects, and resolves when the running handlers have ended. */
  finish(): Promise<void> {
    this.#isFinishing = true;
    return this.ended();
  }

  /** Names the handlers whose time to finish is over. */
  warnOfRunning(): void {
    const remedy = 'End it sooner, or raise handOver or stopTimeoutMs';
    for (const effect of this.#called) {
      const fact = `the handler of effect ${effect} has outlasted the drain, and may run again`;
      this.#parts.warn(`${fact}. ${remedy}`, { effect });
    }
    this.#called.clear();
  }

  get #isOver(): boolean {
    return this.#isFinishing || this.#parts.signal.aborted;
  }

  /** Starts handler calls, up to the concurrency limit. */
  start(): void {
    const { concurrency } = this.#parts.settings;
    while (
      this.#running < concurrency &&
      this.#callsInIteration < CALLS_PER_ITERATION &&
      !this.#isHeld &&
      !this.#isOver
    ) {
      // New effects and retries alternate, so that neither can starve the other.
      this.#retriesGoFirst = !this.#retriesGoFirst;
      const job = this.#retriesGoFirst
        ? (this.#again.shift() ?? this.#nextNew())
        : (this.#nextNew() ?? this.#again.shift());
      if (job === undefined) return;
      if (this.#callsInIteration++ === 0) this.#parts.timers.defer(() => this.#nextIteration());
      this.#running += 1;
      void this.#run(job);
    }
  }

  #nextIteration(): void {
    this.#callsInIteration = 0;
    this.start();
  }

  /**
   * Without a limit of attempts, a count that no call follows does no harm. So a backlog is counted
   * in batches, and does not wait for a commit before each call.
   */
  #nextNew(): Job<E> | undefined {
    const { source, settings } = this.#parts;
    const next = this.#ahead.shift();
    if (next !== undefined) return next;
    const countsAhead = settings.attempts === Infinity;
    for (let left = countsAhead ? COUNTS_PER_COMMAND : 1; left > 0; left--) {
      const open = this.#open.next();
      const pending = open.done === true ? this.#made.shift() : open.value;
      if (pending === undefined) break;
      const { attempts = 0, calls = 0, error = '' } = source.noteOf(pending.id) ?? {};
      const job = {
        pending,
        ...(calls > attempts ? { attempts: calls, error: LOST } : { attempts, error }),
      };
      if (job.attempts > 0) this.#failing.set(pending.id, job);
      if (countsAhead) void this.#count(job);
      this.#ahead.push(job);
    }
    return this.#ahead.shift();
  }

  async #run(job: Job<E>): Promise<void> {
    // Yield before running user code: the node may be in the middle of applying commands.
    await Promise.resolve();
    const { id } = job.pending;
    const isCurrent = job.attempts === 0 || this.#failing.get(id) === job;
    if (!this.#parts.source.has(id)) {
      this.#failing.delete(id);
      this.#counted.delete(job);
    }
    // Postpone delivery: a diverged machine may hold effects that no client's command requested.
    else if (!this.#parts.isServed()) this.#queueLater(job, UNSERVED_MS);
    else if (isCurrent && this.#hasAttemptsLeft(job)) await this.#call(job);
    else if (isCurrent) this.#retryLater(job);
    this.#running -= 1;
    this.start();
    if (this.#running === 0) for (const resolve of this.#idle) resolve();
  }

  #hasAttemptsLeft({ attempts }: Job<E>): boolean {
    return attempts < this.#parts.settings.attempts;
  }

  /** Makes one attempt. Resolves when the handler has ended or timed out. */
  async #call(job: Job<E>): Promise<void> {
    const { settings, timers, signal: lost, onError } = this.#parts;
    const { pending } = job;
    const counted = this.#count(job);
    if (counted !== undefined) await counted;
    if (this.#isOver) return;
    const controller = new AbortController();
    const { signal } = controller;
    const abort = (): void => controller.abort(lost.reason);
    lost.addEventListener('abort', abort);
    const call: EffectCall<E> = { ...pending, attempt: job.attempts + 1, signal };
    let cancelDeadline: (() => void) | undefined;
    this.#called.add(pending.id);
    try {
      await new Promise<void>((resolve, reject) => {
        cancelDeadline = timers.setDeadline(settings.timeoutMs, () => {
          const error = timedOut(pending.id, settings.timeoutMs);
          reject(error);
          controller.abort(error);
        });
        this.#handle(call).then(resolve, reject);
      });
      handlerEnded(pending, true);
    } catch (error) {
      handlerEnded(pending, false);
      // A call that was aborted by the loss of leadership does not use up an attempt.
      if (!lost.aborted) this.#failed(job, error);
      callGuarded('`onError` of `effects`', () => onError(error, call));
    } finally {
      this.#called.delete(pending.id);
      this.#counted.delete(job);
      cancelDeadline?.();
      lost.removeEventListener('abort', abort);
    }
  }

  /**
   * Runs the handler and acknowledges the effect. A success after the timeout is acknowledged too,
   * so that the work is not repeated.
   */
  async #handle(call: EffectCall<E>): Promise<void> {
    handlerCalled(call);
    await this.#parts.handler(call.effect, call);
    this.#failing.delete(call.id);
    this.#parts.done.add(call.id, call.id);
  }

  #failed(job: Job<E>, error: unknown): void {
    job.attempts += 1;
    job.error = oneLine(messageOf(error), MAX_ERROR_CHARS).slice(0, MAX_ERROR_CHARS);
    this.#failing.set(job.pending.id, job);
    this.#retryLater(job);
  }

  /** Reports the failure, and schedules a retry. Other effects continue during the delay. */
  #retryLater(job: Job<E>): void {
    const { settings, counter } = this.#parts;
    const isLast = !this.#hasAttemptsLeft(job);
    this.#report(job, !isLast && counter?.isSupported === true);
    const wait = (ms: number): void => {
      if (job.isSuspect && ms > SUSPECT_MS) this.#later(SUSPECT_MS, () => this.#report(job, false));
      this.#queueLater(job, ms);
    };
    const delayMs = isLast ? REPORT_AGAIN_MS : settings.retryDelayMs(job.attempts);
    if (typeof delayMs === 'number') wait(delayMs);
    else void delayMs.then(wait);
  }

  #report(job: Job<E>, isSuspect: boolean): void {
    const { source, failed } = this.#parts;
    const { pending, attempts, error } = job;
    const isLast = !this.#hasAttemptsLeft(job);
    job.isSuspect = isSuspect;
    // An effect without an `EffectNote` was requested below level 4, so the cluster may still
    // reject failure reports. Report only its last failure.
    if (isLast || source.noteOf(pending.id) !== undefined) {
      const failure = { id: pending.id, attempts, error, isLast };
      failed?.add(pending.id, isSuspect ? { ...failure, isSuspect } : failure);
    }
  }

  #queueLater(job: Job<E>, ms: number): void {
    this.#later(ms, () => {
      this.#again.push(job);
      this.start();
    });
  }

  #later(ms: number, work: () => void): void {
    if (this.#isOver) return;
    const cancel = this.#parts.timers.setTimer(ms, () => {
      this.#pauses.delete(cancel);
      work();
    });
    this.#pauses.add(cancel);
  }
}

/** Returns the default of `onError`. */
export function warningOfRepeats(
  warn: LocalMachine['warn'],
): (error: unknown, call: EffectCall<unknown>) => void {
  return (error, { id, attempt }) => {
    if (attempt !== WARNED_ATTEMPT) return;
    const fact = `the handler of effect ${id} has thrown ${attempt} times: ${messageOf(error)}`;
    warn(`${fact}. Give \`effects\` an \`onError\` to see each error`, { effect: id, error });
  };
}

function timedOut(id: string, timeoutMs: number): HoldfastError {
  const text = `the handler of effect ${id} did not end within ${timeoutMs} ms`;
  return new HoldfastError('timeout', text, { outcome: 'unknown' });
}
