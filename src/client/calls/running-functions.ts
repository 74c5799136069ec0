/** Knows which of the user's functions a client has called, so that its close can wait for them. */
import { STOP_STEP_MS, type LogFields } from '../../base/index.ts';
import { registryClosed } from '../link/errors.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { settledWithin, sharedController } from '../time/waiting.ts';

/** A function of `withLock` or `lead`, or a handler that has lost its job with its session. */
export interface RunningFunction {
  /** The subject of a sentence in the log. */
  readonly description: string;
  readonly fields: LogFields;
  /** The session of the lock that it holds. */
  readonly session?: number;
}

export class RunningFunctions {
  readonly #environment: ClientEnvironment;
  readonly #running = new Set<RunningFunction>();
  /** Each wait has a listener, which is called when a function ends. */
  readonly #listeners = new Set<() => void>();
  readonly #stopping = sharedController();
  /** Undefined until the process shuts down. */
  #drainUntilMs: number | undefined;

  constructor(environment: ClientEnvironment) {
    this.#environment = environment;
  }

  add(running: RunningFunction): void {
    this.#running.add(running);
  }

  delete(running: RunningFunction): void {
    this.#running.delete(running);
    for (const listener of this.#listeners) listener();
  }

  /** Aborts when a drain or a close begins. It ends the functions that never end by themselves. */
  get stopping(): AbortSignal {
    return this.#stopping.signal;
  }

  stop(): void {
    this.#stopping.abort(registryClosed());
  }

  /** Makes a close within `forMs` wait for all functions, including those that begin later. */
  drain(forMs: number): void {
    this.#drainUntilMs = this.#environment.now() + forMs;
    this.stop();
  }

  get drainLeftMs(): number {
    return Math.max(0, (this.#drainUntilMs ?? -Infinity) - this.#environment.now());
  }

  get isDraining(): boolean {
    return this.#drainUntilMs !== undefined && this.#running.size > 0;
  }

  /** Resolves when no function runs, or after `forMs`. */
  endWithin(forMs: number): Promise<void> {
    return this.#until(() => this.#running.size === 0, forMs);
  }

  /** Waits for the rest of the drain, and names the functions that outlast it. */
  async finishDrain(): Promise<void> {
    await this.endWithin(this.drainLeftMs);
    const remedy = 'End it sooner, or raise shutdown.drainTimeout';
    for (const { description, fields } of this.#running) {
      this.#environment.warn?.(`${description} has outlasted the drain. ${remedy}`, fields);
    }
  }

  get holdLocks(): boolean {
    for (const { session } of this.#running) if (session !== undefined) return true;
    return false;
  }

  /**
   * Gives the functions that hold locks a moment to follow their aborted signals. Names those that
   * still run, and resolves to their sessions.
   */
  async abandon(): Promise<number[]> {
    await this.#until(() => !this.holdLocks, STOP_STEP_MS.abortedFunction);
    const effect = 'so its lock stays until its session expires. End it when its signal aborts';
    const sessions: number[] = [];
    for (const { description, fields, session } of this.#running) {
      if (session === undefined) continue;
      this.#environment.warn?.(`${description} still runs at the close, ${effect}`, fields);
      sessions.push(session);
    }
    return sessions;
  }

  async #until(isMet: () => boolean, forMs: number): Promise<void> {
    if (isMet()) return;
    let listener!: () => void;
    const met = new Promise<void>((resolve) => (listener = () => isMet() && resolve()));
    this.#listeners.add(listener);
    await settledWithin(met, forMs, this.#environment);
    this.#listeners.delete(listener);
  }
}
