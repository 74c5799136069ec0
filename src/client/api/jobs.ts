/** Types for jobs: queues and schedules whose handlers run in the processes that declare them. */
import type { StandardSchema } from '../../base/standard-schema.ts';
import type { JobDetails, JobOverlap, JobState, MissedRuns } from '../../registry/schema/index.ts';
import type { QueueDetails, RepeatRule, ScheduleDetails } from '../../registry/schema/index.ts';
import type { CallOptions, Duration } from './common.ts';
import type { ReadOptions } from './keys.ts';
import type { Operation } from './transactions.ts';

export type { JobDetails, JobOverlap, JobState, QueueDetails, RepeatRule, ScheduleDetails };

/** A job in any state. It is `done` only while `keep.done` keeps it. */
export type FoundJob<Data = unknown> = JobDetails<Data, JobState | 'done'>;

/** One attempt of a job. */
export interface JobRun {
  /** The same in every attempt, so it serves as an idempotency key. */
  readonly id: string;
  /** Greater than that of every earlier run, so it serves as a fencing token. */
  readonly token: number;
  /** The number of this attempt, from 1. It includes runs whose process was lost. */
  readonly attempt: number;
  /** The date of a schedule's run, or when this attempt of a queue's job became due. */
  readonly due: Date;
  /**
   * Aborts at `timeout`, at the end of `drain`, and when the process may have lost its session. If
   * the handler listens to it then, or looks at it later, the run is unfinished even if it returns.
   */
  readonly signal: AbortSignal;
  /** The W3C trace context with which the job was added. */
  readonly traceparent: string | undefined;
  /** The key with which the job was added. */
  readonly key?: string | undefined;
}

/** An attempt that has failed, as `onError` gets it. */
export interface FailedRun<Data = unknown> extends JobRun {
  /** What the handler got; the stored JSON value if the schema has rejected it. */
  readonly data: Data;
  /** Whether the job becomes a dead letter. */
  readonly isLast: boolean;
}

/** How long a queue or schedule keeps its ended jobs. The longest time of its workers applies. */
export interface KeepOptions {
  /**
   * Keeps finished jobs, with their return value if its JSON has at most 64 Ki characters. They are
   * deleted sooner if new jobs need their memory. By default none is kept.
   */
  readonly done?: Duration | undefined;
  /** Deletes dead letters after this time; never by default. */
  readonly dead?: Duration | undefined;
}

/** The handler of one queue or schedule in this process. */
export interface JobHandler extends AsyncDisposable {
  /** Like `jobs.stop`, for this handler alone. Its name can get another handler at once. */
  stop(options?: { readonly drain?: Duration | undefined }): Promise<void>;
}

/** Options of `work`. */
export interface WorkOptions<Data = unknown> {
  /** The most runs at a time in this process, up to 1,000; 10 by default. */
  readonly concurrency?: number | undefined;
  /** The most runs at a time in all processes; no limit by default. */
  readonly limit?: number | undefined;
  /**
   * After this many attempts the job is a dead letter; 10 for a queue, 3 for a schedule, and no
   * limit with `retryFor`.
   */
  readonly attempts?: number | undefined;
  /** Retries a job until this time has passed since its first failure. */
  readonly retryFor?: Duration | undefined;
  readonly keep?: KeepOptions | undefined;
  /** The delay after a failed attempt. If undefined, it doubles from 1 s to 1 h, with jitter. */
  readonly retryDelay?:
    | Duration
    | ((attempt: number, error: unknown) => Duration | undefined)
    | undefined;
  /**
   * A run that takes longer has failed. Without this option, its signal aborts after 15 min, or 1 h
   * for a schedule, but the run lasts until its handler ends, for up to a day.
   */
  readonly timeout?: Duration | undefined;
  /** How long `stop` and `close` wait for a run before they abort it; 15 s by default. */
  readonly drain?: Duration | undefined;
  /**
   * The job is a dead letter once this many processes were lost while they ran it; 2 by default.
   * If the second one was repeating several lost jobs, each gets another run, even a last attempt.
   */
  readonly lostRuns?: number | undefined;
  /**
   * The delay after such a loss; 30 s by default, and at least the `sessionTtl` of that process.
   */
  readonly lostDelay?: Duration | undefined;
  /** Called for each attempt that fails in this process. By default a warning is logged. */
  readonly onError?: ((error: unknown, run: FailedRun<Data>) => unknown) | undefined;
}

/** The rule of a schedule, and the options of its runs. */
export interface CronOptions extends Omit<WorkOptions, 'limit'> {
  /** Minute, hour, day of the month, month and weekday; with six fields, seconds come first. */
  readonly cron: string;
  /** A name such as `Europe/Berlin`; `UTC` by default. */
  readonly timeZone?: string | undefined;
  /**
   * Dates that passed while no process ran: `once`, the default, makes one run for all of them, and
   * `all` one for each. `skip` omits those that are more than a minute late.
   */
  readonly missed?: MissedRuns | undefined;
  /**
   * A date that comes while an earlier run is unfinished: `skip` it, `wait` for that run, or
   * `allow` both. The default is `skip`, and `wait` with `missed: 'all'`. A date that is skipped
   * makes a pending retry due at once.
   */
  readonly overlap?: JobOverlap | undefined;
}

/** Options of a new job. */
export interface JobOptions {
  /** While a job of the queue with this key waits or runs, no other is added. */
  readonly key?: string | undefined;
  /**
   * Replaces a waiting job with the same `key`. If that job runs, this one waits behind it, and
   * cancels those of its retries that would come later than this one is due.
   */
  readonly replace?: boolean | undefined;
  /**
   * Runs it at each date of this rule, until its `key` is discarded or replaced. A date is skipped
   * while the last run is unfinished. With `delay` or `at`, the rule begins then. With `replace`,
   * a run that is already due stays, and gets the new data.
   */
  readonly cron?: string | undefined;
  /** The time zone of `cron`; `UTC` by default. */
  readonly timeZone?: string | undefined;
  /** Run it no earlier than after this time. A negative number means now. */
  readonly delay?: Duration | undefined;
  /** Run it no earlier than at this date, by the leader's clock. */
  readonly at?: Date | undefined;
  /** A W3C trace context, which its runs get. With `cron`, only those of the first date do. */
  readonly traceparent?: string | null | undefined;
}

/** The result of adding a job. */
export interface AddedJob {
  /** The id of the new job, or of the one that takes its place. */
  readonly id: string;
  /** False if a job with the same key, or an unfinished run of the schedule, takes its place. */
  readonly added: boolean;
}

/** Options of `queue`. */
export interface QueueOptions<In, Out> {
  /**
   * Checks the JSON of the data when a job is added, and again before each run, which gets its
   * output. The job is stored with the schema's defaults, and without the fields that it strips.
   */
  readonly schema?: StandardSchema<In, Out> | undefined;
}

/** A queue of jobs whose data is JSON, of at most 256 Ki characters. */
export interface JobQueue<In = unknown, Out = In> {
  readonly name: string;
  /**
   * Adds a job, and resolves once a majority of the nodes has it.
   *
   * @throws HoldfastError `invalid-value` if the data is not JSON or fails the schema, `too-large`,
   * `state-full` if the backlog has used up its memory, `wrong-version` until the cluster has level
   * 5, or 6 for `replace` and `cron`, and any error of a write
   */
  add(data: In, options?: JobOptions & CallOptions): Promise<AddedJob>;
  /** Returns an operation that adds the job in a transaction of the registry. */
  op(data: In, options?: JobOptions): Promise<Operation<AddedJob>>;
  /** Returns the newest job with this key: with `cron`, that of the next date. */
  get(key: string, options?: ReadOptions): Promise<FoundJob | undefined>;
  /**
   * Deletes the waiting job with this key, and ends its `cron`. A run that has begun goes on,
   * but is not retried. Resolves to false if there was no waiting job or `cron`.
   */
  discard(key: string, options?: CallOptions): Promise<boolean>;
  /**
   * Runs the queue's jobs in this process, beginning as soon as the cluster can be reached. A job
   * is done when its handler returns or resolves, and is retried if that throws.
   *
   * @throws HoldfastError `invalid-argument` for invalid options, or a second handler
   */
  work(handler: (data: Out, run: JobRun) => unknown, options?: WorkOptions<Out>): JobHandler;
}

/** Options of `jobs.list`. */
export interface ListJobsOptions<State extends JobState | 'done' = JobState> extends ReadOptions {
  /** The name of a queue or schedule; all by default. */
  readonly queue?: string | undefined;
  /** All but `done` by default. */
  readonly state?: State | undefined;
  /** Maximum number of jobs; all by default. */
  readonly limit?: number | undefined;
  /** Start after the job with this `cursor`. */
  readonly after?: string | undefined;
}

/**
 * The queues and schedules of a cluster. A job runs at least once, and in one process at a time. A
 * name has up to 128 letters, digits and `_ . / -`, and belongs to one queue or one schedule.
 */
export interface Jobs {
  /**
   * Resolves after `stop`. In a client with handlers, it rejects once the cluster has rejected the
   * client for a minute, with `wrong-cluster` or `not-logged-in`. Unless you catch that, it ends
   * the process, so that a supervisor can start it again.
   */
  readonly stopped: Promise<void>;
  /**
   * Runs `handler` at each date of a cron rule, in one of the processes that declare it. The rule
   * of the newest of them applies. It returns at once, and registers in the background.
   *
   * @throws HoldfastError `invalid-argument` for an invalid rule or option
   * @example
   * node.jobs.cron('report', '0 2 * * *', sendReport);
   */
  cron(name: string, when: string | CronOptions, handler: (run: JobRun) => unknown): JobHandler;
  /**
   * Returns a queue. It need not be created.
   *
   * @example
   * const mails = node.jobs.queue('mails', { schema });
   * mails.work(send, { concurrency: 8 });
   * await mails.add({ to }, { delay: '10m' });
   */
  queue<In = unknown, Out = In>(name: string, options?: QueueOptions<In, Out>): JobQueue<In, Out>;
  /** Returns the job with this id. */
  get(id: string, options?: ReadOptions): Promise<FoundJob | undefined>;
  /**
   * Lists jobs, by queue and state. Rejects a caller who may read no queue. Finished jobs are
   * listed only for `state: 'done'`, and are then of the type `FoundJob`.
   */
  list(options?: ListJobsOptions<JobState | 'done'>): Promise<readonly JobDetails[]>;
  /** Returns the counts of all queues and schedules that the caller may read. */
  queues(options?: ReadOptions): Promise<readonly QueueDetails[]>;
  schedules(options?: ReadOptions): Promise<readonly ScheduleDetails[]>;
  /**
   * Makes a dead or waiting job due now, with all its attempts. Resolves to false if it runs, does
   * not exist, or another job has its key, and for a dead letter whose key has since been replaced
   * or discarded.
   */
  retry(id: string, options?: CallOptions): Promise<boolean>;
  /**
   * Deletes a job that does not run by its id, or a dormant schedule with its runs by its name.
   * Resolves to false if there is none.
   */
  discard(id: string, options?: CallOptions): Promise<boolean>;
  /** Adds a run of a schedule. Rejects with `not-found` if there is none of this name. */
  runNow(name: string, options?: CallOptions): Promise<AddedJob>;
  /**
   * Begins no more runs in this process, and waits for those that have begun. After `drain` they
   * are aborted, and other processes repeat them. A node's `stop` and a client's `close` call it.
   */
  stop(options?: { readonly drain?: Duration | undefined }): Promise<void>;
}

/**
 * The context on the tracing channel `holdfast:job:add`. A subscriber of `start` may set
 * `traceparent`.
 */
export interface JobAddEvent {
  readonly queue: string;
  traceparent: string | undefined;
  readonly result?: unknown;
  readonly error?: unknown;
}

/** The context on the tracing channel `holdfast:job:run`. */
export interface JobRunEvent {
  readonly queue: string;
  readonly run: JobRun;
  readonly result?: unknown;
  readonly error?: unknown;
}
