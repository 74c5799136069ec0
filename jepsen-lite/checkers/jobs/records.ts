/**
 * The values in a history of jobs. `add` has a `Job` and returns a `Stamp`. `cancel`, `unschedule`,
 * `retry` and `discard` name a job by their key, and return as `value` whether they found it.
 * `forge` sends an internal command. `events` has `Delivered`, and the last `audit` an `Audit`.
 */

export interface Job {
  readonly type: 'after' | 'at' | 'schedule' | 'effect';
  readonly name: string;
  readonly delayMs: number;
  /** A registry key that the job writes. */
  readonly key?: string;
  readonly trouble?: 'fragile' | 'chained' | 'large' | 'flaky' | 'hangs';
  /** The rule for missed runs. Only schedules have it, and they run every second. */
  readonly missed?: 'all' | 'once';
}

/** Identifies a command that the state machine has applied, by event number and date. */
export interface Stamp {
  /** The number of the command's first event. The state machine numbers all events from 0. */
  readonly number: number;
  readonly date: number;
}

/** A timer, or a run of a schedule, that has fired. */
export interface Run extends Stamp {
  readonly name: string;
  readonly due: number;
  readonly lateMs: number;
}

export interface Waiting {
  readonly name: string;
  /** Whether the waiting job should have run by now. */
  readonly isOverdue: boolean;
}

/** The calls of the handler for one effect. */
export interface Handled {
  readonly name: string;
  readonly ids: readonly string[];
  readonly successes: number;
}

export interface Audit {
  readonly runs: readonly Run[];
  readonly waiting: readonly Waiting[];
  /** The names of the dead letters. */
  readonly dead: readonly string[];
  readonly handled: readonly Handled[];
  /** The number of events that were emitted. */
  readonly events: number;
}

/** The events of one revision. */
export interface Delivered {
  readonly events: readonly (readonly [number: number, topic: string])[];
  /**
   * Whether the watch reported a compaction before these events, so earlier ones may be missing.
   */
  readonly hasGap: boolean;
}

export function runName(schedule: string, due: number): string {
  return `${schedule}@${due}`;
}

/**
 * Returns the topic of an event. Two topics alternate, so grouping a command's events by topic
 * would visibly reorder them.
 */
export function topicOf(number: number): string {
  return number % 2 === 0 ? 'even' : 'odd';
}
