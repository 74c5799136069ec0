import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { basename } from 'node:path';
import type { LogFields } from '../../base/index.ts';
import { alarms, dateNow, machineClock } from '../../system/index.ts';
import type { ClientProgram } from '../../wire/index.ts';

/** The clock, timers and random numbers of a client. Tests replace them. */
export interface ClientEnvironment {
  /** The monotonic time in ms, with fractions. It includes time that the host spends suspended. */
  now(): number;
  /** Returns the wall-clock time in ms since 1970. If absent, the host's clock is read. */
  date?(): number;
  /**
   * Calls `callback` once, at the earliest after `delayMs`. Returns a function that cancels the
   * timer.
   */
  setTimer(delayMs: number, callback: () => void): () => void;
  /**
   * Calls `listener` each time the host has, or may have, resumed from suspension. Returns a
   * function that unsubscribes. If absent, the host is never suspended.
   */
  onWake?(listener: () => void): () => void;
  /**
   * Returns the duration in ms of the last event loop stall, or 0 if none has ended after
   * `sinceMs`. If this method is absent, the event loop never stalls.
   */
  stallSince?(sinceMs: number): number;
  /** Returns the length of an iteration while the event loop is busy, and otherwise 0. */
  iterationMs?(): number;
  /** Returns a random number, uniform in [0, 1). */
  random(): number;
  /**
   * Returns the bytes of a new secret, such as a token's. Only a simulation should have this
   * method: if it is absent, secrets come from `node:crypto`.
   */
  randomBytes?(count: number): Uint8Array;
  /** Whether idle connections let the process exit. */
  readonly isBackground?: boolean;
  /** Warns of a failure or a probable mistake. If absent, there are no warnings. */
  warn?(text: string, fields?: LogFields): void;
  /**
   * Describes this program to the cluster: see `SessionDetails.client`. If absent, sessions have no
   * description of their client.
   */
  readonly program?: ClientProgram;
}

/** Returns the client's program, renamed to the option `name` unless that is ''. */
export function programNamed(
  name: string,
  { program }: ClientEnvironment,
): ClientProgram | undefined {
  return program === undefined || name === '' ? program : { ...program, name };
}

/** A process counts as busy for this long after a stall of its event loop. */
const BUSY_MS = 1_000;

/** The length of that stall; 0 unless the process is busy. */
export function recentStallMs(environment: ClientEnvironment): number {
  return environment.stallSince?.(environment.now() - BUSY_MS) ?? 0;
}

/** Returns the wall-clock time in ms since 1970. */
export function dateOf(environment: ClientEnvironment): number {
  return environment.date?.() ?? dateNow();
}

/** Returns a new secret of `count` bytes. */
export function newSecret(environment: ClientEnvironment, count: number): Uint8Array {
  return environment.randomBytes?.(count) ?? randomBytes(count);
}

/** A call of `randomBytes` costs about as much for this many bytes as for a few. */
const ID_POOL_BYTES = 2_048;
let idPool: Uint8Array = new Uint8Array(0);

/** Like `newSecret`, for frequent short ids. The result shares its memory with other ids. */
export function newId(environment: ClientEnvironment, count: number): Uint8Array {
  if (environment.randomBytes !== undefined) return environment.randomBytes(count);
  if (idPool.length < count) idPool = newSecret(environment, ID_POOL_BYTES);
  const id = idPool.subarray(0, count);
  idPool = idPool.subarray(count);
  return id;
}

/** The real clock, timers and random numbers. */
export const systemClientEnvironment: ClientEnvironment = {
  now: machineClock.now,
  random: () => Math.random(),
  warn: (text) => process.emitWarning(text, 'HoldfastWarning'),
  setTimer: alarms.set,
  onWake: alarms.onWake,
  stallSince: alarms.stallSince,
  iterationMs: alarms.iterationMs,
  program: {
    name: basename(process.argv[1] ?? process.execPath),
    host: hostname(),
    pid: process.pid,
  },
};
