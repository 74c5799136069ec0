/** Knows which of the user's functions a client has called, so that its close can wait for them. */
import { STOP_STEP_MS, type LogFields } from '../../base/index.ts';
import { callGuarded } from '../../system/index.ts';
import { registryClosed } from '../link/errors.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { pause, settledWithin, sharedController } from '../time/waiting.ts';
import {
  admits,
  awaitedUntilMs,
  closingAt,
  drainFrom,
  withFunction,
  withoutStarts,
} from './drain.ts';
import type { Begun, Drain, WaitingCall } from './drain.ts';
import { TransientMap } from './transient-map.ts';

/**
 * A function of `withLock` or `lead`, the code between `lock` and `unlock`, an `onError`, or a
 * handler that has lost its job.
 */
export interface RunningFunction {
  /** The subject of a sentence in the log. */
  readonly description: string;
  readonly fields: LogFields;
  /** The session of the lock that it holds. */
  readonly session?: number;
  /** Whether a program may keep it for life. A drain then awaits it only if it is recent. */
  readonly mayBeKept?: boolean;
  /** Whether each call of `withLock` in it is known to be nested. */
  readonly tracksCalls?: boolean;
}

export class RunningFunctions {
  readonly #environment: ClientEnvironment;
  readonly #running = new TransientMap<RunningFunction, Begun>();
  readonly #waiting = new TransientMap<WaitingCall, WaitingCall>();
  /** Each wait has a listener, which is called when a function or a waiting call ends. */
  readonly #listeners = new Set<() => void>();
  readonly #stopping = sharedController();
  /** Undefined until the process shuts down. */
  #drain: Drain | undefined;

  constructor(environment: ClientEnvironment) {
    this.#environment = environment;
  }

  add(running: RunningFunction): void {
    const { tracksCalls = false } = running;
    const begun = { begunAtMs: this.#environment.now(), tracksCalls };
    this.#running.set(running, begun);
    this.#drain &&= withFunction(this.#drain, begun);
  }

  delete(running: RunningFunction): void {
    this.#running.delete(running);
    for (const listener of this.#listeners) listener();
  }

  /** Calls a callback whose result has no reader, and counts it until its promise settles. */
  callUnawaited(running: RunningFunction, callback: () => unknown): void {
    this.add(running);
    void callGuarded(running.description, async () => {
      try {
        await callback();
      } finally {
        this.delete(running);
      }
    });
  }

  beginWait(): WaitingCall {
    const call = { calledAtMs: this.#environment.now() };
    this.#waiting.set(call, call);
    return call;
  }

  endWait(call: WaitingCall): void {
    this.#waiting.delete(call);
    for (const listener of this.#listeners) listener();
  }

  /** Whether the function of a call that is not known to be nested may begin. */
  admits(call: WaitingCall): boolean {
    if (this.#drain === undefined) return true;
    return admits(this.#drain, call, this.#running, this.#environment.now());
  }

  /** Aborts when a drain or a close begins. It ends the functions that never end by themselves. */
  get stopping(): AbortSignal {
    return this.#stopping.signal;
  }

  stop(): void {
    this.#stopping.abort(registryClosed());
  }

  /** Makes a close wait `forMs` for all functions, and up to `atMostMs` for those that are late. */
  drain(forMs: number, atMostMs: number): void {
    const nowMs = this.#environment.now();
    for (const running of Array.from(this.#running.keys())) {
      const isOld = this.#running.get(running)!.begunAtMs < nowMs - forMs;
      if (running.mayBeKept === true && isOld) this.delete(running);
    }
    this.#drain = drainFrom(nowMs, forMs, atMostMs);
    this.stop();
  }

  get drainLeftMs(): number {
    return Math.max(0, (this.#drain?.untilMs ?? -Infinity) - this.#environment.now());
  }

  get isDraining(): boolean {
    return this.#awaitedUntilMs > -Infinity;
  }

  get #awaitedUntilMs(): number {
    if (this.#drain === undefined) return -Infinity;
    return this.#running.size > 0 ? this.#drain.endMs : awaitedUntilMs(this.#drain, this.#waiting);
  }

  /** Resolves when no function runs, or after `forMs`. */
  endWithin(forMs: number): Promise<void> {
    const untilMs = this.#environment.now() + forMs;
    return this.#waitUntil(() => (this.#running.size > 0 ? untilMs : -Infinity));
  }

  /** Waits for the rest of the drain, and names the functions that outlast it. */
  async finishDrain(): Promise<void> {
    this.#drain &&= closingAt(this.#drain, this.#environment.now());
    await this.#waitUntil(() => this.#awaitedUntilMs);
    this.#drain &&= withoutStarts(this.#drain);
    if (this.#running.size === 0) await pause(STOP_STEP_MS.followUp, this.#environment, undefined);
    const remedy = 'End it sooner, or raise shutdown.drainTimeout';
    for (const { description, fields } of this.#running.keys()) {
      this.#environment.warn?.(`${description} has outlasted the drain. ${remedy}`, fields);
    }
  }

  /** The sessions of the locks that running functions hold. */
  get sessions(): number[] {
    return Array.from(this.#running.keys()).flatMap(({ session }) => session ?? []);
  }

  get holdLocks(): boolean {
    for (const { session } of this.#running.keys()) if (session !== undefined) return true;
    return false;
  }

  /**
   * Gives the functions that hold locks a moment to follow their aborted signals. Names those that
   * still run, and resolves to their sessions.
   */
  async abandon(): Promise<number[]> {
    const untilMs = this.#environment.now() + STOP_STEP_MS.abortedFunction;
    await this.#waitUntil(() => (this.holdLocks ? untilMs : -Infinity));
    const effect = 'so its lock stays until its session expires. End it when its signal aborts';
    for (const { description, fields, session } of this.#running.keys()) {
      if (session === undefined) continue;
      this.#environment.warn?.(`${description} still runs at the close, ${effect}`, fields);
    }
    return this.sessions;
  }

  /** Waits for a deadline, which may move whenever a function or a waiting call ends. */
  async #waitUntil(deadlineMs: () => number): Promise<void> {
    const environment = this.#environment;
    for (let untilMs = deadlineMs(); untilMs > environment.now(); untilMs = deadlineMs()) {
      const { promise: changed, resolve: listener } = Promise.withResolvers<void>();
      this.#listeners.add(listener);
      await settledWithin(changed, Math.ceil(untilMs - environment.now()), environment);
      this.#listeners.delete(listener);
    }
  }
}
