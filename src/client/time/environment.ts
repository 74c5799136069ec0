import { hostname } from 'node:os';
import { basename } from 'node:path';
import { alarms, machineClock } from '../../system/index.ts';
import type { ClientProgram } from '../../wire/index.ts';

/** The clock, timers and random numbers of a client. Tests replace them. */
export interface ClientEnvironment {
  /** The monotonic time in ms, with fractions. It goes on while the machine sleeps. */
  now(): number;
  /**
   * Calls `callback` once, at the earliest after `delayMs`. Returns a function that cancels the
   * timer.
   */
  setTimer(delayMs: number, callback: () => void): () => void;
  /**
   * Calls `listener` each time after the machine has slept, or may have. Returns a function that
   * ends that. Absent: the machine never sleeps.
   */
  onWake?(listener: () => void): () => void;
  /**
   * Returns for how many ms the event loop was last blocked, if that ended after `sinceMs`, and
   * otherwise 0. Absent: it is never blocked.
   */
  stallSince?(sinceMs: number): number;
  /** Returns a random number, uniform in [0, 1). */
  random(): number;
  /** Tells the programmer of a probable mistake. Absent: nothing is told. */
  warn?(text: string): void;
  /**
   * Describes this program to the cluster: see `SessionDetails.client`. Absent: sessions have no
   * description of their client.
   */
  readonly program?: ClientProgram;
}

/** Returns the program of a client with the option `name`, which is '' when it was not given. */
export function programNamed(
  name: string,
  { program }: ClientEnvironment,
): ClientProgram | undefined {
  return program === undefined || name === '' ? program : { ...program, name };
}

/** The real clock, timers and random numbers. */
export const systemClientEnvironment: ClientEnvironment = {
  now: machineClock.now,
  random: () => Math.random(),
  warn: (text) => process.emitWarning(text, 'HoldfastWarning'),
  setTimer: alarms.set,
  onWake: alarms.onWake,
  stallSince: alarms.stallSince,
  program: {
    name: basename(process.argv[1] ?? process.execPath),
    host: hostname(),
    pid: process.pid,
  },
};
