/**
 * What the workload `jobs` records. A *run* is one call of a handler. Its signal is recorded like
 * that of a hold, by `holding`, `lost` and `end`. So are `start`, `fault`, `stop` and `exit`.
 *
 * | `f`        | key               | `value`       | `output`                                     |
 * |------------|-------------------|---------------|----------------------------------------------|
 * | `declare`  | queue or schedule | `Declaration` |                                              |
 * | `add`      | queue             | `Addition`    | `AddedJob`; null if its comparison failed    |
 * | `run`      | queue or schedule | `Begun`       |                                              |
 * | `result`   | queue or schedule | run number    | a `RunResult`                                |
 * | `failed`   | queue or schedule | `Failure`     | (a call of `onError`)                        |
 * | `unwork`   | queue or schedule | its handler   | (a call of the `stop` of its handle)         |
 * | `discard`  | queue             | a job's key   | its result                                   |
 * | `get`      | queue             | `Lookup`      | `Found`; null if there is no such job        |
 * | `retry`    | queue             | a job's id    | its result                                   |
 * | `inherited`|                   | `Inherited`   |                                              |
 * | `served`   |                   | `Served`      |                                              |
 * | `healed`   |                   | `Healed`      |                                              |
 * | `dormant`  |                   | `Dates`       | (no program ran between these dates)         |
 * | `deployed` |                   | `Deployed`    |                                              |
 * | `list`     |                   |               | `Listed[]`, after all programs have stopped  |
 * | `read`     |                   |               | the jobs whose transactions have put a key   |
 * | `restored` |                   | `Restored`    | (all that follows is of that cluster)        |
 */
import type { CronOptions, FoundJob, JobState } from '../../../src/client/index.ts';

/** A cron rule that matches the seconds with `second % every === offset`. */
export interface SecondsRule {
  readonly every: number;
  readonly offset: number;
}

export function matches({ every, offset }: SecondsRule, date: number): boolean {
  return date % (1_000 * every) === 1_000 * offset;
}

export interface ScheduleOptions {
  readonly overlap: NonNullable<CronOptions['overlap']>;
  readonly missed: NonNullable<CronOptions['missed']>;
}

/** The options of a handler, in ms. */
export interface HandlerOptions extends Partial<ScheduleOptions> {
  readonly concurrency: number;
  readonly limit?: number;
  readonly rule?: SecondsRule;
  readonly timeout?: number;
  /** It replaces the `attempts` of `POLICY`. */
  readonly retryFor?: number;
  readonly keep?: { readonly done?: number; readonly dead?: number };
}

/** All programs declare a name alike, except for `concurrency`, `timeout` and `rule`. */
export interface Declaration extends HandlerOptions {
  readonly program: string;
  /** A number that no other call of `work` or `cron` has. */
  readonly handler: number;
  /** When the signal of a run aborts, by `timeout` or by its default. */
  readonly abortsAfterMs: number;
  /** Set if only the programs of one drill declare it. */
  readonly isDrill?: true;
}

/** While a majority serves and a worker is free, no job waits longer than this. */
export const PROGRESS_MS = 10_000;
/** The same for a worker on a node, which begins no repeat for 30 s after another was lost. */
export const NODE_PROGRESS_MS = 40_000;

/** The options of all queues and schedules. */
export const POLICY = {
  attempts: 3,
  lostRuns: 2,
  retryDelay: 400,
  lostDelay: 1_500,
  drain: 300,
} as const;

export interface Addition {
  /** A number that no other addition has. It is part of the job's data. */
  readonly job: number;
  readonly key?: string;
  readonly replace?: true;
  /** The rule by which it repeats. */
  readonly rule?: SecondsRule;
  /** The earliest date of a run, by `delay` or `at`. */
  readonly notBefore?: number;
  /** Set if it is part of a transaction, which also puts a key. */
  readonly isInTransaction?: true;
}

/** What a handler was called with. */
export interface Begun {
  /** A number that no other run has. */
  readonly run: number;
  readonly program: string;
  readonly handler: number;
  /** Set if the handler never reads its signal. The run then has no `holding` and no `lost`. */
  readonly isBlind?: true;
  readonly key?: string;
  readonly traceparent?: string;
  /** From the data; absent for a schedule. */
  readonly job?: number;
  readonly id: string;
  readonly token: number;
  readonly attempt: number;
  readonly due: number;
  /** The program's date. */
  readonly date: number;
}

/** A handler that returns gives the number of its run. */
export type RunResult = 'returned' | 'threw' | 'permanent';

/** What `onError` was called with. */
export interface Failure extends Pick<Begun, 'id' | 'token' | 'job' | 'key'> {
  readonly isLast: boolean;
  readonly isPermanent: boolean;
}

export type Lookup = { readonly key: string } | { readonly id: string };

export interface Found extends Pick<FoundJob, 'id' | 'state' | 'result'> {
  readonly job: number;
}

/** From this date until the record, a majority served, and this program ran without a fault. */
export interface Served {
  readonly program: string;
  readonly from: number;
  /** The voters that stayed away. */
  readonly away: readonly string[];
}

/** This program has had the time and the slots to repeat these jobs of a crashed one. */
export interface Inherited {
  readonly program: string;
  readonly ids: readonly string[];
}

export interface Healed {
  /** False if the wall clock of a node was wrong at some time. */
  readonly hasTrueDates: boolean;
  /** If so, finished jobs may have given way to new ones. */
  readonly hasMemoryLimit: boolean;
}

export interface Dates {
  readonly from: number;
  readonly to: number;
}

/** Between these dates, this program was the newest in a healed cluster. */
export interface Deployed extends Dates {
  readonly program: string;
}

export interface Restored {
  /** When the backup was taken, on the clock of the history. Its state may be older. */
  readonly backupNs: number;
}

export interface Listed {
  readonly id: string;
  readonly queue: string;
  readonly state: JobState;
  readonly attempt: number;
  readonly due: number;
  readonly job?: number;
}
