import { messageOf } from '../../base/index.ts';
import { callGuarded, clearTimeout, setTimeout } from '../../system/index.ts';
import type { Acknowledgements } from './acknowledgements.ts';
import type { PendingEffect } from './effect.ts';
import { handlerCalled, handlerEnded } from './events.ts';
import { Fifo } from './fifo.ts';

/** What a handler knows beside the effect. */
export interface EffectCall<E> extends PendingEffect<E> {
  /** Counts the calls for this effect on this node since it leads, from 1. */
  readonly attempt: number;
  /** Aborts when this node no longer leads. The next leader then calls its own handler. */
  readonly signal: AbortSignal;
}

/** The effect is done once the handler has resolved. */
export type EffectHandler<E> = (effect: E, call: EffectCall<E>) => unknown;

export interface EffectOptions<E> {
  /** Ends the handling on this node. */
  readonly signal?: AbortSignal;
  /** The most handlers that run at a time; 16 by default. */
  readonly concurrency?: number;
  /**
   * Called with each error of the handler, which is then called again. Absent: a warning of the
   * process tells of the third error for the same effect.
   */
  readonly onError?: (error: unknown, call: EffectCall<E>) => void;
}

const DEFAULT_CONCURRENCY = 16;
const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 30_000;
/** Without `onError`, a warning says that an effect has failed so many times. */
const WARNED_ATTEMPT = 3;

/** An effect that waits for a call of the handler. */
interface Waiting<E> {
  readonly pending: PendingEffect<E>;
  readonly attempt: number;
}

/** Calls the handler for each effect while this node leads: one object for each leadership. */
export class EffectRunner<E> {
  readonly #handler: EffectHandler<E>;
  readonly #options: EffectOptions<E>;
  readonly #done: Acknowledgements;
  readonly #signal: AbortSignal;
  /** The effects that were open when the leadership began. */
  readonly #open: Iterator<PendingEffect<E>>;
  readonly #made = new Fifo<PendingEffect<E>>();
  /** Effects that failed and whose pause has ended. */
  readonly #again = new Fifo<Waiting<E>>();
  #running = 0;
  #isFinishing = false;
  readonly #pauses = new Set<NodeJS.Timeout>();
  /** Called once no handler runs any more. */
  readonly #idle: (() => void)[] = [];

  constructor(
    handler: EffectHandler<E>,
    options: EffectOptions<E>,
    done: Acknowledgements,
    signal: AbortSignal,
    open: Iterator<PendingEffect<E>>,
  ) {
    this.#open = open;
    this.#handler = handler;
    this.#options = options;
    this.#done = done;
    this.#signal = signal;
  }

  add(effects: readonly PendingEffect<E>[]): void {
    for (const effect of effects) this.#made.push(effect);
    this.start();
  }

  /** Resolves when no handler runs any more; to be called once nothing more is handed out. */
  ended(): Promise<void> {
    for (const pause of this.#pauses) clearTimeout(pause);
    if (this.#running === 0) return Promise.resolve();
    return new Promise((resolve) => this.#idle.push(resolve));
  }

  /** Hands out nothing more, and resolves when the handlers that run now have ended. */
  finish(): Promise<void> {
    this.#isFinishing = true;
    return this.ended();
  }

  /** Calls the handler for as many effects as may run. */
  start(): void {
    if (this.#isFinishing) return;
    const most = this.#options.concurrency ?? DEFAULT_CONCURRENCY;
    while (this.#running < most && !this.#signal.aborted) {
      const next = this.#next();
      if (next === undefined) return;
      this.#running += 1;
      void this.#run(next);
    }
  }

  #next(): Waiting<E> | undefined {
    const again = this.#again.shift();
    if (again !== undefined) return again;
    const open = this.#open.next();
    const pending = open.done === true ? this.#made.shift() : open.value;
    return pending === undefined ? undefined : { pending, attempt: 1 };
  }

  async #run({ pending, attempt }: Waiting<E>): Promise<void> {
    const call: EffectCall<E> = { ...pending, attempt, signal: this.#signal };
    try {
      // The node may be in the middle of applying commands.
      await Promise.resolve();
      handlerCalled(pending);
      await this.#handler(pending.effect, call);
      handlerEnded(pending, true);
      this.#done.add(pending.id);
    } catch (error) {
      handlerEnded(pending, false);
      this.#pause({ pending, attempt: attempt + 1 });
      callGuarded('`onError` of `effects`', () => (this.#options.onError ?? warn)(error, call));
    } finally {
      this.#running -= 1;
      this.start();
      if (this.#running === 0) for (const resolve of this.#idle) resolve();
    }
  }

  /** Other effects go on meanwhile, so one that always fails does not hold them up. */
  #pause(failed: Waiting<E>): void {
    if (this.#signal.aborted) return;
    const pauseMs = Math.min(FIRST_PAUSE_MS * 2 ** (failed.attempt - 2), LONGEST_PAUSE_MS);
    const pause = setTimeout(() => {
      this.#pauses.delete(pause);
      this.#again.push(failed);
      this.start();
    }, pauseMs);
    this.#pauses.add(pause);
  }
}

function warn(error: unknown, { id, attempt, signal }: EffectCall<unknown>): void {
  if (attempt !== WARNED_ATTEMPT || signal.aborted) return;
  process.emitWarning(
    `the handler of effect ${id} has thrown ${attempt} times, and is called again: ` +
      `${messageOf(error)}. Give \`effects\` an \`onError\` to see each error`,
  );
}
