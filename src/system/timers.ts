/**
 * The timers of Node.js, captured when this file is loaded. Test frameworks replace the global ones
 * (`vi.useFakeTimers`, `jest.useFakeTimers`, sinon), and a node or client that used those would
 * stop along with the test's clock.
 */
import timers from 'node:timers';
import { invalid } from '../base/index.ts';

export const setTimeout: typeof timers.setTimeout = timers.setTimeout;
export const clearTimeout: typeof timers.clearTimeout = timers.clearTimeout;
export const setInterval: typeof timers.setInterval = timers.setInterval;
export const clearInterval: typeof timers.clearInterval = timers.clearInterval;
export const setImmediate: typeof timers.setImmediate = timers.setImmediate;
export const queueMicrotask: typeof globalThis.queueMicrotask = globalThis.queueMicrotask;
export const nextTick: typeof process.nextTick = process.nextTick.bind(process);

/** Ms since 1970. Captured at load time, like the timers. */
export const dateNow: () => number = Date.now;

/**
 * The properties that identify a fake timer function: one set by sinon, which vitest and Jest use,
 * and one set by Jest's legacy timers.
 */
const MARKS = ['clock', '_isMockFunction'];

/**
 * Throws if the timers had been replaced before this file was loaded: no timer would then fire
 * until the test advances its clock, and calls would wait for ever.
 *
 * @throws HoldfastError `invalid-argument`
 */
export function checkRealTimers(): void {
  if (!MARKS.some((mark) => mark in setTimeout || mark in setImmediate)) return;
  const why = 'a test framework had replaced the timers before holdfast was imported';
  throw invalid(`${why}: import holdfast first, then fake the timers`);
}
