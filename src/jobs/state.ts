/** The replicated state of jobs. Its shape is a stored format: a change needs a level. */
import { SortedMap } from '../machine-state/sorted-map.ts';
import { StateMap } from '../machine-state/state-map.ts';
import { LAST_DATE, type JobPolicy, type JobRule, type RepeatRule } from '../registry/index.ts';
import type { VoterView, WorkerIdentity } from '../registry/index.ts';

/** The parts of a queue, in the order of `index`. */
export const Lane = {
  /** Waiting jobs that have lost a process. */
  lost: 0,
  waiting: 1,
  running: 2,
  dead: 3,
  /** Jobs that wait for the end of the one with their key. */
  blocked: 4,
  /** The rules of keys: see `repeats.ts`. The date of an unplanned one is the first after `due`. */
  unplanned: 5,
  planned: 6,
  done: 7,
} as const;
export type Lane = (typeof Lane)[keyof typeof Lane];
// oxfmt-ignore
export const STATE_OF_LANE =
  ['waiting', 'waiting', 'running', 'dead', 'waiting', 'waiting', 'waiting', 'done'] as const;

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
  /** What it counts against the limit of its queue, besides `detail`. */
  readonly bytes: number;
  readonly isScheduled?: true | undefined;
  readonly key?: string | undefined;
  readonly traceparent?: string | undefined;
  /** The token of its latest run; 0 if there is none that may still end. */
  readonly token: number;
  readonly error?: string | undefined;
  /** The JSON of its result if it is done, and the stack of its error if it is dead. */
  readonly detail?: string | undefined;
  /** The date of its first failure. */
  readonly failingSince?: number | undefined;
  /** The token of a run that has outlasted its default timeout. */
  readonly overdueToken?: number | undefined;
  /** Set in the lanes `unplanned` and `planned`. */
  readonly rule?: RepeatRule | undefined;
  /** Its key was discarded during this run, which gets no retry. */
  readonly isDiscarded?: true | undefined;
  /** Its key has a newer state. As a dead letter, it cannot be retried. */
  readonly isSuperseded?: true;
  /** Set if its latest loss was that of several repeats: see `losses.ts`. */
  readonly sharedLoss?: 'unexplained' | 'explained' | undefined;
  /** The majority was lost while it ran, or an earlier date of its rule has lost two processes. */
  readonly isSuspect?: true | undefined;
}

export interface Queue {
  readonly waiting: number;
  readonly running: number;
  readonly dead: number;
  readonly bytes: number;
  readonly succeeded: number;
  readonly failed: number;
  readonly lastSuccess?: number | undefined;
  readonly done?: number | undefined;
  /** The part of `bytes` that finished jobs take. */
  readonly doneBytes?: number | undefined;
  readonly overdue?: number | undefined;
  readonly expired?: number | undefined;
  /** At level 5: when a voter went missing while it ran a job of this queue. */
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
  /** What its new runs get as `Job.isSuspect`. */
  readonly isSuspect?: true | undefined;
}

export interface Worker extends WorkerIdentity {
  readonly ttlMs: number;
  readonly queues: readonly string[];
  readonly isLeaving?: true;
  /** Its latest failed attempts. */
  readonly failures?: readonly (readonly [id: string, date: number])[];
  /** The id of a job that it has claimed from the lane `lost`: a running one, if there is any. */
  readonly repeats?: string | undefined;
}

/** It holds back the repeats of other nodes until the date `until`: see `trials.ts`. */
interface Trial {
  /** The worker on trial. Below level 7, `token` names its only repeat instead. */
  readonly session?: number;
  readonly token?: number;
  readonly until: number;
}

export const NO_TRIAL: Trial = { token: 0, until: 0 };

export interface JobsState {
  /** The last job number, token or serial; 0 only before the first command. */
  counter: number;
  voters: VoterView;
  trial: Trial;
  /** By id, which is `queue:number`. */
  readonly jobs: StateMap<string, Job>;
  /** JSON text by id. It is apart from `jobs`, whose entries are often replaced. */
  readonly data: StateMap<string, string>;
  /** Ids by `queue:key`: its holder, the job blocked behind it, the last to end, and its rule. */
  readonly keys: StateMap<string, string>;
  readonly blockedKeys: StateMap<string, string>;
  readonly endedKeys: StateMap<string, string>;
  readonly ruleKeys: StateMap<string, string>;
  /** The dead letters that have a key, and are not superseded. */
  readonly deadKeys: SortedMap<[queue: string, key: string, number: number], 0>;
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
    trial: NO_TRIAL,
    jobs: new StateMap(),
    data: new StateMap(),
    keys: new StateMap(),
    blockedKeys: new StateMap(),
    endedKeys: new StateMap(),
    ruleKeys: new StateMap(),
    deadKeys: new SortedMap(),
    index: new SortedMap(),
    queues: new SortedMap(),
    schedules: new StateMap(),
    workers: new StateMap(),
    policies: new SortedMap(),
    idle: new StateMap(),
  };
}

/** A command needs a job's id many times in a row, and V8 hashes each new string again. */
let last = { queue: '', number: NaN, id: '' };

export function idOf({ queue, number }: Pick<Job, 'queue' | 'number'>): string {
  if (number !== last.number || queue !== last.queue)
    last = { queue, number, id: `${queue}:${number}` };
  return last.id;
}

export type KeyIndex = 'keys' | 'blockedKeys' | 'endedKeys' | 'ruleKeys';

/** The indexes of unfinished jobs, from the newest. No key has both of the first two. */
export const KEYED = ['ruleKeys', 'blockedKeys', 'keys'] as const;

export function withKey(
  state: JobsState,
  index: KeyIndex,
  { queue, key }: Pick<Job, 'queue' | 'key'>,
): Job | undefined {
  const id = key === undefined ? undefined : state[index].get(`${queue}:${key}`);
  return id === undefined ? undefined : state.jobs.get(id);
}

/** The date in a job's number, which is in microseconds unless a schedule has fired it. */
export function addedAt({ number }: Job): number {
  return number > LAST_DATE ? number / 1000 : number;
}

export function isOverdue({ lane, token, overdueToken }: Job): boolean {
  return lane === Lane.running && token === overdueToken;
}

/** Whether it has probably ended the processes that it has lost. One loss may have any cause. */
export function isSuspect(job: Job): boolean {
  return job.lost >= 2 || job.isSuspect === true;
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
