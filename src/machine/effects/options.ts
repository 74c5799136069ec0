/** The arguments of an effect handler, and the options of `effects`. */
import {
  backoffMs,
  HoldfastError,
  optionNames,
  checkKnownOptions,
  type Backoff,
} from '../../base/index.ts';
import type { Duration } from '../../client/index.ts';
import { parseDuration } from '../../client/values/arguments.ts';
import type { EffectLimits } from '../../embed/index.ts';
import { bindContext, callGuarded, MAX_TIMER_MS } from '../../system/index.ts';
import type { PendingEffect } from './effect.ts';

/** The context of one handler call. */
export interface EffectCall<E> extends PendingEffect<E> {
  /** The number of this attempt, from 1. It includes the attempts of earlier leaders. */
  readonly attempt: number;
  /** Aborts at the `timeout`, and when this node loses its leadership. */
  readonly signal: AbortSignal;
}

/**
 * Carries out an effect. The effect counts as done once the handler returns or its promise
 * resolves.
 */
export type EffectHandler<E> = (effect: E, call: EffectCall<E>) => unknown;

export interface EffectOptions<E> {
  /** Stops handling effects on this node. */
  readonly signal?: AbortSignal;
  /** Maximum number of concurrent handler calls; 16 by default. */
  readonly concurrency?: number;
  /**
   * A call that takes longer counts as failed: its `signal` aborts, and its slot goes to another
   * effect. 15 minutes by default.
   */
  readonly timeout?: Duration;
  /**
   * Number of failed or lost calls after which an effect becomes a dead letter. By default it is
   * retried until it succeeds. Requires the registry and cluster level 4.
   */
  readonly attempts?: number;
  /**
   * The delay before a retry, or a function that computes it from the number of failed calls. By
   * default it doubles from 0.1 to 30 s.
   */
  readonly retryDelay?: Duration | ((attempts: number) => Duration);
  /**
   * Called with each error of the handler. By default, the third error for the same effect logs a
   * warning.
   */
  readonly onError?: (error: unknown, call: EffectCall<E>) => void;
}

/** The options with defaults applied. */
export interface EffectSettings extends EffectLimits {
  /**
   * Returns the delay before a retry; as a promise if the user's `retryDelay` runs on another
   * thread.
   */
  readonly retryDelayMs: (attempts: number) => number | Promise<number>;
}

const NAMES = optionNames<EffectOptions<unknown>>({
  signal: true,
  concurrency: true,
  timeout: true,
  attempts: true,
  retryDelay: true,
  onError: true,
});
const DEFAULT_CONCURRENCY = 16;
const DEFAULT_TIMEOUT = '15m';
const DEFAULT_BACKOFF: Backoff = { firstMs: 100, maxMs: 30_000 };

/**
 * Checks the arguments of `effects`, and binds the callbacks to the async context of that call.
 * @throws HoldfastError `invalid-argument`
 */
export function handlingOf<E>(
  handler: EffectHandler<E>,
  options: EffectOptions<E>,
): { handler: EffectHandler<E>; options: EffectOptions<E>; settings: EffectSettings } {
  checkKnownOptions('effects', options, NAMES);
  const { signal, concurrency = DEFAULT_CONCURRENCY, onError = handler } = options;
  const { timeout = DEFAULT_TIMEOUT, attempts = Infinity, retryDelay } = options;
  if (typeof handler !== 'function') reject('the handler must be a function');
  if (typeof onError !== 'function') reject('onError must be a function');
  if (signal !== undefined && typeof signal.aborted !== 'boolean') {
    reject('signal takes an AbortSignal');
  }
  checkCount('concurrency', concurrency);
  if (attempts !== Infinity) checkCount('attempts', attempts);
  const timeoutMs = timerMs(timeout, 'timeout');
  return {
    handler: bindContext(handler),
    options: {
      ...(signal && { signal }),
      ...(options.onError && { onError: bindContext(options.onError) }),
    },
    settings: { concurrency, timeoutMs, attempts, retryDelayMs: bindContext(delaysOf(retryDelay)) },
  };
}

function delaysOf(retryDelay: EffectOptions<never>['retryDelay']): (attempts: number) => number {
  if (retryDelay === undefined) return defaultDelayMs;
  if (typeof retryDelay !== 'function') {
    const ms = delayMs(retryDelay);
    return () => ms;
  }
  return (attempts) =>
    callGuarded('`retryDelay` of `effects`', () => delayMs(retryDelay(attempts))) ??
    defaultDelayMs(attempts);
}

function delayMs(delay: Duration): number {
  return delay === 0 ? 0 : timerMs(delay, 'retryDelay');
}

function timerMs(duration: Duration, name: string): number {
  return Math.min(parseDuration(duration, name), MAX_TIMER_MS);
}

function defaultDelayMs(attempts: number): number {
  return backoffMs(DEFAULT_BACKOFF, attempts - 1);
}

function checkCount(name: string, count: number): void {
  if (!Number.isSafeInteger(count) || count < 1) {
    reject(`${name} ${count}: it must be a whole number from 1`);
  }
}

function reject(rule: string): never {
  throw new HoldfastError('invalid-argument', `effects: ${rule}`);
}
