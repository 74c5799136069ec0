/**
 * Calls functions of the user's program where no caller could receive their errors. Uncaught, such
 * an error would end the process, and often the same error would then end the next node.
 */
import type { Channel } from 'node:diagnostics_channel';
import { isPromise } from 'node:util/types';
import { messageOf } from '../base/index.ts';
import { machineClock } from './machine-clock.ts';

/** A callback may fail for every command, so each causes at most one warning per interval. */
const WARNING_INTERVAL_MS = 60_000;

/** When the last warning was emitted, by the name of the callback. The names are a fixed set. */
const warnedAtMs = new Map<string, number>();

/**
 * Returns what `call` returns, or undefined if it throws or returns a promise. An exception or a
 * rejection becomes a warning of the process that contains `name`.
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
 * Returns `result`, which comes from a callback that is not awaited. If the callback was `async`
 * and rejects, the rejection becomes a warning of the process.
 */
export function unawaited<T>(name: string, result: T): T {
  if (typeof result === 'object' && isPromise(result)) {
    result.catch((error: unknown) => warnOfFailure(name, error));
  }
  return result;
}

/**
 * Publishes like `channel.publish`, which turns the error of a subscriber into an uncaught
 * exception and has no option against that. The list of subscribers is internal to Node.js, so a
 * version without it gets the plain call.
 */
export function publishGuarded(channel: Channel, message: unknown): void {
  const subscribers: unknown = Reflect.get(channel, '_subscribers');
  if (!Array.isArray(subscribers)) {
    channel.publish(message);
    return;
  }
  const name = `a subscriber of ${String(channel.name)}`;
  // A copy, because a subscriber may unsubscribe.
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
