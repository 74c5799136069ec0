/**
 * Delivers effects when the node runs in a Worker. The `EffectRunner` stays on the node's thread,
 * and calls the user's handler on the program's thread through a message port.
 */
import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { HoldfastError } from '../../base/index.ts';
import { sharedController } from '../../client/time/waiting.ts';
import type { EffectLimits, Finish, LocalMachine, NodeThread } from '../../embed/index.ts';
import { PortCalls, receivedError, sentError } from '../../embed/thread/port-calls.ts';
import type { SentError } from '../../embed/thread/port-calls.ts';
import { onAbort, callGuarded, checkOnRead } from '../../system/index.ts';
import { handlerCalled, handlerEnded } from './events.ts';
import type { HandlingParts } from './handling.ts';
import type { EffectCall } from './options.ts';
import { warningOfRepeats } from './runner.ts';

/** The fields of `HandlingParts` that depend on which thread runs the handler. */
export type Handling<E> = Pick<HandlingParts<E>, 'handler' | 'options' | 'settings' | 'beforeStop'>;

/**
 * The calls from the node's thread to the program's thread. `number` identifies one handler call.
 */
interface HandlerCalls<E> {
  handle(number: number, call: Omit<EffectCall<E>, 'signal'>): Promise<void>;
  abort(number: number, reason: SentError): void;
  retryDelayMs(attempts: number): number | Promise<number>;
}

/** The calls from the program's thread to the node's thread. */
interface RunnerCalls {
  /** Called when the `signal` in the options has aborted. */
  stop(): void;
  /**
   * Called before the node stops, to let running handlers finish: see `HandlingParts.beforeStop`.
   */
  finish(...times: Parameters<Finish>): Promise<void> | undefined;
}

/**
 * On the node's thread: returns a `Handling` that calls the handler at the other end of the port.
 */
export function remoteHandling<E>(port: MessagePort, limits: EffectLimits): Handling<E> {
  const stopped = new AbortController();
  let finish: Finish | undefined;
  const own: RunnerCalls = {
    stop: () => stopped.abort(),
    finish: (...times) => finish?.(...times),
  };
  const program = new PortCalls<HandlerCalls<E>>(port, own);
  let lastNumber = 0;
  return {
    handler: async (_effect, { signal, ...call }) => {
      const number = ++lastNumber;
      const abort = (): void => program.notify('abort', number, sentError(signal.reason));
      const ignoreAbort = onAbort(signal, abort);
      await program.call('handle', number, call).finally(ignoreAbort);
    },
    // `onError` is a no-op here: the program's thread has the original error, and reports it.
    options: { signal: stopped.signal, onError: () => undefined },
    settings: {
      ...limits,
      retryDelayMs: (attempts) => program.call('retryDelayMs', attempts).catch(() => 0),
    },
    beforeStop: (given) => {
      finish = given;
      return () => (finish = undefined);
    },
  };
}

/** On the program's thread: serves the handler calls, and resolves like `handleEffects`. */
export async function handleForThread<E>(
  thread: NodeThread,
  { name, beforeStop, warn }: Pick<LocalMachine, 'beforeStop' | 'warn'> & { readonly name: string },
  handling: Handling<E>,
): Promise<void> {
  const { port1, port2 } = new MessageChannel();
  const handlers = new Handlers(thread, handling, warn);
  const runner = new PortCalls<RunnerCalls>(port1, handlers);
  const { signal } = handling.options;
  const stop = (): void => runner.notify('stop');
  if (signal?.aborted === true) stop();
  const ignoreAbort = onAbort(signal, stop);
  const forget = beforeStop((...times) => runner.call('finish', ...times).catch(() => undefined));
  const ignoreExpiry = thread.onLeaseExpiry(() => void handlers.end());
  const { concurrency, timeoutMs, attempts } = handling.settings;
  try {
    await thread.handleEffects(name, port2, { concurrency, timeoutMs, attempts });
  } catch (error) {
    if (!(error instanceof HoldfastError) || error.code !== 'stopped') throw error;
  } finally {
    forget();
    ignoreExpiry();
    ignoreAbort();
    runner.close();
    await handlers.end();
  }
}

interface Running {
  readonly abort: (reason: unknown) => void;
  readonly ended: Promise<void>;
}

class Handlers<E> implements HandlerCalls<E> {
  readonly #thread: NodeThread;
  readonly #handling: Handling<E>;
  readonly #warn: LocalMachine['warn'];
  /** The calls that have neither ended nor timed out. */
  readonly #running = new Map<number, Running>();

  constructor(thread: NodeThread, handling: Handling<E>, warn: LocalMachine['warn']) {
    this.#thread = thread;
    this.#handling = handling;
    this.#warn = warn;
  }

  async handle(number: number, sent: Omit<EffectCall<E>, 'signal'>): Promise<void> {
    const { handler, options } = this.#handling;
    const { onError = warningOfRepeats(this.#warn) } = options;
    const controller = sharedController();
    const signal = checkOnRead(controller.signal, () => {
      if (options.signal?.aborted === true) controller.abort();
      else if (!this.#thread.leads()) controller.abort(notLeading());
    });
    // Skip a stale call: it may have waited for this thread while leadership moved, and the new
    // leader may have handled the effect.
    signal.throwIfAborted();
    const call = { ...sent, signal };
    const settle = (isDone: boolean, error?: unknown): void => {
      if (!this.#running.delete(number)) return;
      handlerEnded(call, isDone);
      if (!isDone) callGuarded('`onError` of `effects`', () => onError(error, call));
    };
    const abort = (reason: unknown): void => {
      controller.abort(reason);
      if (reason instanceof HoldfastError && reason.code === 'timeout') settle(false, reason);
    };
    handlerCalled(call);
    const handled = (async (): Promise<void> => void (await handler(call.effect, call)))();
    const ended = handled.then(
      () => settle(true),
      (error: unknown) => settle(false, error),
    );
    this.#running.set(number, { abort, ended });
    await handled;
  }

  abort(number: number, reason: SentError): void {
    this.#running.get(number)?.abort(receivedError(reason));
  }

  retryDelayMs(attempts: number): number | Promise<number> {
    return this.#handling.settings.retryDelayMs(attempts);
  }

  /** Aborts the calls that are still running, and resolves when they have ended. */
  async end(): Promise<void> {
    const running = [...this.#running.values()];
    for (const { abort } of running) abort(notLeading());
    await Promise.all(running.map(({ ended }) => ended));
  }
}

function notLeading(): HoldfastError {
  return new HoldfastError('not-leader', 'this node is no longer the leader');
}
