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
 * | `healed`   |                   | `Healed`      |                                              |
 * | `dormant`  |                   | `Dates`       | (no program ran between these dates)         |
 * | `deployed` |                   | `Deployed`    |                                              |
 * | `list`     |                   |               | `Listed[]`, after all programs have stopped  |
 * | `read`     |                   |               | the jobs whose transactions have put a key   |
 * | `restored` |                   | `Restored`    | (all that follows is of that cluster)        |
 */
import type { CronOptions, JobState } from '../../../src/client/index.ts';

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

/** All programs declare a name alike, except for `concurrency` and `rule`. */
export interface Declaration extends Partial<ScheduleOptions> {
  readonly program: string;
  readonly concurrency: number;
  readonly limit?: number;
  readonly rule?: SecondsRule;
}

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
  /** From the data; absent for a schedule. */
  readonly job?: number;
  readonly id: string;
  readonly token: number;
  readonly attempt: number;
  readonly due: number;
  /** The program's date. */
  readonly date: number;
}

export type RunResult = 'returned' | 'threw' | 'permanent';

export interface Healed {
  /** False if the wall clock of a node was wrong at some time. */
  readonly hasTrueDates: boolean;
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
