/**
 * Guards calls of the user's callbacks where no caller could receive their errors. Uncaught, such
 * an error would end the process, and the same callback would often crash the next node too.
 */
import { AsyncResource } from 'node:async_hooks';
import type { Channel } from 'node:diagnostics_channel';
import { isPromise } from 'node:util/types';
import { messageOf } from '../base/index.ts';
import { machineClock } from './machine-clock.ts';

/** The minimum time between two warnings about one callback, which may fail for every command. */
const WARNING_INTERVAL_MS = 60_000;

/** When the last warning was emitted, by the name of the callback. The names are a fixed set. */
const warnedAtMs = new Map<string, number>();

/** The async context in which it is created. */
export class AsyncScope extends AsyncResource {
  constructor() {
    super('Holdfast');
  }

  /** It keeps nothing alive. Leak detectors ask for that, such as Jest's `--detectOpenHandles`. */
  hasRef(): boolean {
    return false;
  }
}

/**
 * Makes `call` run in the present async context, instead of that of whichever request triggers it.
 * Each call gets a scope of its own, so that one's `enterWith` does not reach the next.
 */
export function bindContext<A extends unknown[], R>(call: (...args: A) => R): (...args: A) => R {
  const scope = new AsyncScope();
  return (...args) =>
    scope.runInAsyncScope(() => new AsyncScope().runInAsyncScope(call, null, ...args));
}

/** Aborts a signal outside of any request, since its listeners may belong to other ones. */
export const abortDetached: (controller: AbortController, reason?: unknown) => void = bindContext(
  (controller, reason) => AbortController.prototype.abort.call(controller, reason),
);

/**
 * Returns the result of `call`, or undefined if it throws or returns a promise. An exception or a
 * rejection is emitted as a process warning that contains `name`.
 */
export function callGuarded<T>(name: string, call: () => T): T | undefined {
  try {
    const result = unawaited(name, call());
    return isPromise(result) ? undefined : result;
  } catch (error) {
    warnOfFailure(name, error);
    return undefined;
  }
}

/**
 * Passes through the result of a callback that is not awaited. If it is a promise that rejects, the
 * rejection is emitted as a process warning.
 */
export function unawaited<T>(name: string, result: T): T {
  if (typeof result === 'object' && isPromise(result)) {
    result.catch((error: unknown) => warnOfFailure(name, error));
  }
  return result;
}

/**
 * Publishes to a diagnostics channel, and emits the errors of subscribers as warnings.
 * `channel.publish` would turn them into uncaught exceptions. This uses Node.js's internal list of
 * subscribers, and falls back to `channel.publish` where that list is missing.
 */
export function publishGuarded(channel: Channel, message: unknown): void {
  const subscribers: unknown = Reflect.get(channel, '_subscribers');
  if (!Array.isArray(subscribers)) {
    channel.publish(message);
    return;
  }
  const name = `a subscriber of ${String(channel.name)}`;
  // Iterate over a copy, because a subscriber may unsubscribe during its call.
  for (const subscriber of subscribers.slice()) {
    callGuarded(name, () => subscriber(message, channel.name));
  }
}

function warnOfFailure(name: string, error: unknown): void {
  const nowMs = machineClock.now();
  if (nowMs - (warnedAtMs.get(name) ?? -Infinity) < WARNING_INTERVAL_MS) return;
  warnedAtMs.set(name, nowMs);
  process.emitWarning(`${name} has failed: ${messageOf(error)}`, {
    type: 'HoldfastWarning',
    code: 'HOLDFAST_CALLBACK_FAILED',
    detail: framesOf(error),
  });
}

/** Returns the frames of the error's stack, without its message. */
function framesOf(error: unknown): string {
  try {
    const lines = (error as Error).stack!.split('\n');
    return lines.filter((line) => line.startsWith('    at ')).join('\n');
  } catch {
    return '';
  }
}
