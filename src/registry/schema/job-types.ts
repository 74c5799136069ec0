/**
 * The commands and queries of jobs. They travel as JSON in the commands of the built-in machine
 * `JOBS`, and stay in the log: a change of their meaning needs a level.
 */
import { prefixEnd } from '../../base/index.ts';
import type { ByteString } from './basics.ts';
import { machineOfEvents } from './reserved-keys.ts';
import type { Grant } from './rights-types.ts';
import type { MissedRuns, ScheduleRule } from './timer-record.ts';
import type { RegistryError } from './types.ts';

/** The name of the built-in machine. Users' machines cannot have it. */
export const JOBS: ByteString = '#jobs';
/**
 * Put before a queue's name, it gives a machine name. The queue's wake-up events and its grants are
 * stored under that name, in formats that earlier releases can read.
 */
export const QUEUE_PREFIX: ByteString = `${JOBS}/`;
export const QUEUE_NAME: RegExp = /^\w[\w./-]{0,127}$/;

export const JOB_LIMITS = {
  /** The length of a job's data as JSON. */
  dataChars: 262_144,
  /** The length of a key, a worker's label, a `traceparent`, an error, or a part of a rule. */
  textChars: 500,
  /** The length of a kept result as JSON. */
  resultChars: 65_536,
  queues: 1_000,
  /** The most jobs that one command claims from a queue, or that one query lists. */
  batch: 1_000,
} as const;

export type JobState = 'waiting' | 'running' | 'dead';
export type JobOverlap = 'skip' | 'wait' | 'allow';

/** When a job with a key repeats. */
export type RepeatRule = Pick<ScheduleRule, 'cron' | 'timeZone'>;

export interface JobRule extends Omit<ScheduleRule, 'overlap'> {
  readonly missed: MissedRuns;
  readonly overlap: JobOverlap;
}

/** How one worker runs a queue. */
export interface JobPolicy {
  readonly limit?: number | undefined;
  readonly attempts: number;
  readonly lostRuns: number;
  readonly lostDelayMs: number;
  readonly rule?: JobRule | undefined;
  readonly keepDoneMs?: number | undefined;
  readonly keepDeadMs?: number | undefined;
}

export interface AddJobCommand {
  readonly type: 'add';
  readonly queue: string;
  /** JSON text; empty for none. */
  readonly data: string;
  readonly key?: string | undefined;
  readonly delayMs?: number | undefined;
  readonly at?: number | undefined;
  readonly traceparent?: string | undefined;
}

/** It has a type of its own, since level 5 would ignore further fields of `add`. */
export interface AddKeyedCommand extends Omit<AddJobCommand, 'type'> {
  readonly type: 'addKeyed';
  readonly key: string;
  readonly replace?: boolean | undefined;
  readonly rule?: RepeatRule | undefined;
}

/** The end of a run. `failed` leads to a retry, `dead` to none, and `returned` is no attempt. */
export type EndedRun = readonly [
  id: string,
  token: number,
  outcome: 'done' | 'failed' | 'dead' | 'returned',
  delayMs?: number,
  error?: string,
  /** With `done` the JSON of a result to keep, or empty for none. With `dead` the stack. */
  detail?: string,
];

export interface WantedJobs {
  readonly queue: string;
  readonly count: number;
  /** Declares the queue. The first request of a session has it. */
  readonly policy?: JobPolicy | undefined;
  /** The response to a `DateRequest`. */
  readonly plan?: readonly [serial: number, due: number] | undefined;
  /** The ids of the runs that have outlasted their default timeout. */
  readonly overdue?: readonly string[] | undefined;
}

export interface WorkerIdentity {
  readonly label: string;
  /** The node in whose process the worker runs; empty for a client. */
  readonly node: string;
  /** The first session of the worker. The rule of the worker with the highest one applies. */
  readonly since: number;
}

/** Reports the runs that have ended, and claims new ones for the command's session. */
export interface SyncJobsCommand {
  readonly type: 'sync';
  readonly worker?: WorkerIdentity | undefined;
  readonly ended: readonly EndedRun[];
  readonly wants: readonly WantedJobs[];
  /** After a failed command: the tokens of the worker's runs. It does not know of any others. */
  readonly holds?: readonly number[] | undefined;
  readonly isLeaving?: boolean | undefined;
  /** The queues for which the worker no longer has a handler. */
  readonly leaves?: readonly string[] | undefined;
}

export type JobCommand =
  | AddJobCommand
  | AddKeyedCommand
  | SyncJobsCommand
  | { readonly type: 'discardKeyed'; readonly queue: string; readonly key: string }
  | { readonly type: 'retry' | 'discard'; readonly id: string }
  | { readonly type: 'runNow'; readonly queue: string };

export type ClaimedJob = readonly [
  id: string,
  token: number,
  attempt: number,
  due: number,
  data: string,
  traceparent: string | null,
  key?: string | null,
  /** The time since its first failure. */
  failingMs?: number | null,
];

/** Asks a worker for the first date of a rule after `after`: `apply` has no time zone data. */
export interface DateRequest extends ScheduleRule {
  readonly serial: number;
  readonly after: number;
}

/** The result for one item of `wants`. */
export interface JobClaims {
  readonly runs: readonly ClaimedJob[];
  /** When to ask again, in ms; null if an event will wake the worker. */
  readonly nextInMs: number | null;
  readonly dateRequest?: DateRequest | undefined;
  readonly error?: Pick<RegistryError, 'code' | 'message'>;
}

export type JobQuery =
  | { readonly type: 'queues' }
  | { readonly type: 'get'; readonly id: string }
  | { readonly type: 'getKeyed'; readonly queue: string; readonly key: string }
  | {
      readonly type: 'list';
      readonly queue?: string | undefined;
      readonly state?: JobState | 'done' | undefined;
      readonly after?: string | undefined;
      readonly limit: number;
    };

/** The voters of a cluster, as its leader sees them. */
export interface VoterView {
  /** The voters that do not respond, or have lost their data. */
  readonly missing: readonly string[];
  /** The others, if the loss of one more would cost the majority. */
  readonly needed: readonly string[];
}

/** Only the leader sends `sweep`. */
export type JobRequest = JobCommand | JobQuery | ({ readonly type: 'sweep' } & VoterView);

/** A job, as `list` and `get` return it. Dates are in ms since 1970. */
export interface JobDetails<Data = unknown, State extends JobState | 'done' = JobState> {
  readonly id: string;
  readonly queue: string;
  readonly state: State;
  readonly data: Data;
  readonly key?: string | undefined;
  /** The number of attempts that have begun. */
  readonly attempt: number;
  /** When a waiting job may run, when a running one was due, or when any other one ended. */
  readonly due: number;
  /** The process that runs it. */
  readonly worker?: string | undefined;
  /** Why its last attempt failed. If it is done, why its result could not be kept. */
  readonly error?: string | undefined;
  /** The top of that error's stack, if it is a dead letter. */
  readonly stack?: string | undefined;
  /** What its handler returned, if it is done. */
  readonly result?: unknown;
  /** Set if it stands for the next date of a `cron`. Discarding it ends that rule. */
  readonly rule?: RepeatRule | undefined;
  /** It still runs, although its default timeout has passed. */
  readonly isOverdue?: boolean | undefined;
  /** It is a dead letter that cannot be retried, since its key has a newer state. */
  readonly isSuperseded?: boolean | undefined;
  /** Pass this as `after` to continue the list after this job. */
  readonly cursor: string;
}

/** A job in a response. With `isUnplanned` its date is the first of its rule after `due`. */
export interface StoredJob extends JobDetails<string, JobState | 'done'> {
  readonly result?: string | undefined;
  readonly isUnplanned?: boolean | undefined;
}

/** A schedule. Dates are in ms since 1970. */
export interface ScheduleDetails extends JobRule {
  readonly name: string;
  /** The date of the next run. It is absent for a moment after each run. */
  readonly next?: number | undefined;
  /** The last date that was due. */
  readonly last?: number | undefined;
  /** The oldest date that no successful run has followed. */
  readonly unmetSince?: number | undefined;
  /** The number of dates that were skipped, as `overlap` or `missed` says. */
  readonly skipped: number;
  /** No running process declares it. */
  readonly isDormant: boolean;
  /** It is dormant, and the last process that declared it stopped cleanly. */
  readonly isRetired: boolean;
}

/** A queue, or the runs of a schedule. Dates are in ms since 1970. */
export interface QueueDetails {
  readonly name: string;
  readonly waiting: number;
  readonly running: number;
  readonly dead: number;
  /** The number of finished jobs that `keep.done` keeps. */
  readonly done: number;
  /** The number of runs that go on, although their default timeout has passed. */
  readonly overdue: number;
  /** The number of dead letters deleted by `keep.dead`, or of `cron` keys in a full queue. */
  readonly expired: number;
  /** The number of attempts that have succeeded. */
  readonly succeeded: number;
  /** The number of attempts that have failed or were lost. */
  readonly failed: number;
  readonly lastSuccess?: number | undefined;
  /** The earliest due date of a waiting job. */
  readonly firstDue?: number | undefined;
  /** The number of processes that have a handler for it. */
  readonly workers: number;
  /** A job that may have ended processes is delayed, since the majority needs all its workers. */
  readonly isWithheld: boolean;
  readonly schedule?: ScheduleDetails | undefined;
}

/** Returns the queue whose wake-up events a key holds; undefined for other keys. */
export function queueOfEvents(key: ByteString): string | undefined {
  const name = machineOfEvents(key);
  return name?.startsWith(QUEUE_PREFIX) === true ? name.slice(QUEUE_PREFIX.length) : undefined;
}

type Names = Pick<Grant, 'start' | 'end'>;

/** Converts a range of queue names to the range of machine names that a grant stores. */
export function storedQueues({ start, end }: Names): Names {
  const storedEnd = end === undefined ? prefixEnd(QUEUE_PREFIX) : QUEUE_PREFIX + end;
  return { start: QUEUE_PREFIX + start, end: storedEnd };
}

/** Returns the queue names of a grant; undefined if it is not about queues. */
export function grantedQueues({ kind, start, end }: Grant): Names | undefined {
  if (kind !== 'machines' || !start.startsWith(QUEUE_PREFIX)) return undefined;
  const { length } = QUEUE_PREFIX;
  const isBounded = end?.startsWith(QUEUE_PREFIX) === true;
  return { start: start.slice(length), end: isBounded ? end.slice(length) : undefined };
}
