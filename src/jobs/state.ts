/** The replicated state of jobs. Its shape is a stored format: a change needs a level. */
import { SortedMap } from '../machine-state/sorted-map.ts';
import { StateMap } from '../machine-state/state-map.ts';
import type { JobPolicy, JobRule, VoterView, WorkerIdentity } from '../registry/index.ts';

/** The parts of a queue, in the order of `index`. `lost` has waiting jobs that lost a run. */
export const Lane = { lost: 0, waiting: 1, running: 2, dead: 3 } as const;
export type Lane = (typeof Lane)[keyof typeof Lane];
export const STATE_OF_LANE = ['waiting', 'waiting', 'running', 'dead'] as const;

export interface Job {
  readonly queue: string;
  /** Unique in the queue. A scheduled run has its date, so that a restore keeps its id. */
  readonly number: number;
  readonly lane: Lane;
  /** Its position in the lane: the worker's session while it runs, and otherwise a date. */
  readonly at: number;
  readonly due: number;
  readonly attempt: number;
  /** The number of its runs whose process was lost. */
  readonly lost: number;
  /** What it counts against the limit of its queue. */
  readonly bytes: number;
  readonly isScheduled?: true | undefined;
  readonly key?: string | undefined;
  readonly traceparent?: string | undefined;
  /** The token of its latest run; 0 if there is none that may still end. */
  readonly token: number;
  readonly error?: string | undefined;
}

export interface Queue {
  readonly waiting: number;
  readonly running: number;
  readonly dead: number;
  readonly bytes: number;
  readonly succeeded: number;
  readonly failed: number;
  readonly lastSuccess?: number | undefined;
  /** When a voter went missing while it ran a job of this queue. A success clears it. */
  readonly suspectAt?: number | undefined;
}

export interface Schedule {
  readonly rule: JobRule;
  /** Identifies the pair of `rule` and `after`, for which a worker computes `next`. */
  readonly serial: number;
  readonly after: number;
  readonly next?: number | undefined;
  readonly last?: number | undefined;
  readonly unmetSince?: number | undefined;
  readonly skipped: number;
  readonly isRetired?: boolean | undefined;
}

export interface Worker extends WorkerIdentity {
  readonly ttlMs: number;
  readonly queues: readonly string[];
  readonly isLeaving?: true;
  /** Its latest failed attempts. */
  readonly failures?: readonly (readonly [id: string, date: number])[];
}

export interface JobsState {
  /** The last job number, token or serial; 0 only before the first command. */
  counter: number;
  voters: VoterView;
  /** The latest run of a job that had lost one. No other such job begins until the date `until`. */
  trial: { readonly token: number; readonly until: number };
  /** By id, which is `queue:number`. */
  readonly jobs: StateMap<string, Job>;
  /** JSON text by id. It is apart from `jobs`, whose entries are often replaced. */
  readonly data: StateMap<string, string>;
  /** The ids of waiting and running jobs by `queue:key`. */
  readonly keys: StateMap<string, string>;
  readonly index: SortedMap<[queue: string, lane: Lane, at: number, number: number], 0>;
  readonly queues: SortedMap<string, Queue>;
  readonly schedules: StateMap<string, Schedule>;
  /** By session. */
  readonly workers: StateMap<number, Worker>;
  readonly policies: SortedMap<[queue: string, session: number], JobPolicy>;
  /** By queue: the workers that got fewer jobs than they asked for, longest idle first. */
  readonly idle: StateMap<string, readonly number[]>;
}

export function initialState(): JobsState {
  return {
    counter: 0,
    voters: { missing: [], needed: [] },
    trial: { token: 0, until: 0 },
    jobs: new StateMap(),
    data: new StateMap(),
    keys: new StateMap(),
    index: new SortedMap(),
    queues: new SortedMap(),
    schedules: new StateMap(),
    workers: new StateMap(),
    policies: new SortedMap(),
    idle: new StateMap(),
  };
}

export function idOf({ queue, number }: Pick<Job, 'queue' | 'number'>): string {
  return `${queue}:${number}`;
}

/** Yields the jobs of a lane in order; with `at`, only those at that position. */
export function* jobsIn(state: JobsState, queue: string, lane: Lane, at?: number): Generator<Job> {
  const prefix = at === undefined ? ([queue, lane] as const) : ([queue, lane, at] as const);
  for (const [key] of state.index.range({ prefix })) {
    yield state.jobs.get(idOf({ queue, number: key[3] }))!;
  }
}

export function firstIn(state: JobsState, queue: string, lane: Lane): Job | undefined {
  const [job] = jobsIn(state, queue, lane);
  return job;
}

/** The workers that declare a queue and are not leaving, each with its policy. */
export function declarers(state: JobsState, queue: string): readonly [Worker, JobPolicy][] {
  return Array.from(state.policies.range({ prefix: [queue] }))
    .map(([[, session], policy]): [Worker, JobPolicy] => [state.workers.get(session)!, policy])
    .filter(([worker]) => worker.isLeaving !== true);
}

/**
 * Whether the voters that the majority needs leave the lost jobs of a queue alone. They take them
 * only in a cluster of one or two that misses no voter, and has no other worker for them.
 */
export function sparesVoters(state: JobsState, queue: string): boolean {
  const { missing, needed } = state.voters;
  if (missing.length > 0) return true;
  return declarers(state, queue).some(([{ node }]) => !needed.includes(node));
}
