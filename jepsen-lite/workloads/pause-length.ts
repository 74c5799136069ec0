import { parseDuration } from '../../src/client/values/arguments.ts';

/** Reads the argument of a client's `pause`: milliseconds, or a duration such as `'50ms'`. */
export function readPause(length: number | string): number {
  const ms = Number(length);
  return Number.isNaN(ms) ? parseDuration(length, 'pause') : ms;
}
