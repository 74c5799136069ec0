/** The changes of jobs that all commands share. They keep indexes, keys and counts in step. */
import { JOB_LIMITS, RejectedCall, type JobsCall } from '../registry/index.ts';
import { rejected } from './input.ts';
import { firstIn, idOf, Lane, STATE_OF_LANE } from './state.ts';
import type { Job, JobsState, Queue } from './state.ts';

/** The heap that a job takes besides its texts, as `HostedState.heapBytes` counts it. */
const JOB_BYTES = 1_200;
/** Numbers follow the date up to here, the year 2112, so that they stay safe integers. */
const MAX_DATED_NUMBER = 2 ** 52;
/** The most dead letters that a schedule keeps. They have no data, and it may fail for ever. */
const SCHEDULE_DEAD_LETTERS = 100;
/** What is kept of an error while memory is short. */
const SHORT_ERROR_CHARS = 40;
const EMPTY: Queue = { waiting: 0, running: 0, dead: 0, bytes: 0, succeeded: 0, failed: 0 };

type Edited = { -readonly [Name in keyof Queue]: Queue[Name] };
type NewJob = Pick<Job, 'queue' | 'number' | 'due' | 'key' | 'traceparent' | 'isScheduled'>;

/** The state of jobs during one command. */
export class Queues {
  readonly state: JobsState;
  readonly call: JobsCall;
  readonly date: number;
  readonly #heapBytes: () => number;
  /** Every job changes its queue, which `save` stores once for all jobs of the command. */
  readonly #edited = new Map<string, Edited>();

  constructor(state: JobsState, call: JobsCall, heapBytes: () => number) {
    this.state = state;
    this.call = call;
    this.date = call.date;
    this.#heapBytes = heapBytes;
  }

  /** Begins at the microseconds since 1970, so that it exceeds the numbers of a lost cluster. */
  nextNumber(): number {
    const dated = Math.min(Math.floor(this.date) * 1000, MAX_DATED_NUMBER);
    return (this.state.counter = Math.max(this.state.counter + 1, dated));
  }

  authorize(verb: 'read' | 'write', queue: string): void {
    const denial = this.call.denial(verb, queue);
    if (denial !== undefined) throw new RejectedCall(denial);
  }

  /** Creates a queue, unless it exists. */
  open(name: string): void {
    const { queues } = this.state;
    if (queues.has(name)) return;
    if (queues.size >= JOB_LIMITS.queues) {
      const rule = `a cluster has at most ${JOB_LIMITS.queues} queues and schedules`;
      throw rejected('overloaded', `queue ${name}: ${rule}. Put tenants into the data of jobs`);
    }
    queues.set(name, EMPTY);
  }

  /** Removes a queue that has no job, worker or schedule. */
  closeIfUnused(name: string): void {
    const { queues, policies, schedules } = this.state;
    const [policy] = policies.range({ prefix: [name] });
    const isUnused = this.get(name)?.bytes === 0 && !policy && !schedules.has(name);
    if (isUnused && queues.delete(name)) this.#edited.delete(name);
  }

  get(name: string): Queue | undefined {
    return this.#edited.get(name) ?? this.state.queues.get(name);
  }

  edit(name: string): Edited {
    let queue = this.#edited.get(name);
    if (queue === undefined) this.#edited.set(name, (queue = { ...this.state.queues.get(name)! }));
    return queue;
  }

  save(): void {
    for (const [name, queue] of this.#edited) this.state.queues.set(name, queue);
  }

  clearSuspicion(name: string): void {
    if (this.get(name)!.suspectAt === undefined) return;
    this.edit(name).suspectAt = undefined;
    this.wake(name);
  }

  /**
   * Whether a queue may grow by this many bytes. It may take as much as all queues leave free, so
   * one that is flooded leaves half of the limit to the others.
   */
  hasRoom(name: string, bytes: number): boolean {
    const own = this.get(name)?.bytes ?? 0;
    return own + bytes <= this.call.maxBytes - this.#heapBytes() && this.call.fits(bytes);
  }

  static bytesOf(data: string, ...texts: (string | undefined)[]): number {
    return texts.reduce((sum, one = '') => sum + 4 * one.length, JOB_BYTES + 2 * data.length);
  }

  insert({ queue, number, due, key, traceparent, isScheduled }: NewJob, data: string): Job {
    const bytes = Queues.bytesOf(data, queue, key, traceparent);
    const lane = Lane.waiting;
    // All properties are named: with a spread that adds some, an add took 27 us instead of 14.
    // oxfmt-ignore
    const job = {
      queue, number, due, key, traceparent, isScheduled, bytes,
      lane, at: due, attempt: 0, lost: 0, token: 0,
    };
    this.state.data.set(idOf(job), data);
    this.#replace(undefined, job);
    return job;
  }

  /** Makes a job wait until `due`. */
  enqueue(job: Job, due: number, changes: Partial<Job> = {}): void {
    const changed = { ...job, ...changes };
    const lane = changed.lost > 0 ? Lane.lost : Lane.waiting;
    this.#replace(job, { ...changed, lane, at: due, due });
  }

  /** Begins an attempt in the command's session. */
  claim(job: Job): Job {
    const [at, attempt, token] = [this.call.session, job.attempt + 1, this.nextNumber()];
    const running = { ...job, lane: Lane.running, at, attempt, token };
    this.#replace(job, running);
    return running;
  }

  /** Ends a failed attempt. The job waits until `retryAt`, or else becomes a dead letter. */
  fail(job: Job, message: string, retryAt: number | undefined, lost: number = job.lost): void {
    const { queue } = job;
    const isRoomy = this.hasRoom(queue, 2 * message.length);
    const error = isRoomy ? message : message.slice(0, SHORT_ERROR_CHARS);
    this.edit(queue).failed += 1;
    if (retryAt !== undefined) return this.enqueue(job, retryAt, { error, lost });
    this.#replace(job, { ...job, lane: Lane.dead, at: this.date, due: this.date, error, lost });
    if (this.get(queue)!.dead <= SCHEDULE_DEAD_LETTERS) return;
    const oldest = firstIn(this.state, queue, Lane.dead)!;
    if (oldest.isScheduled) this.remove(oldest);
  }

  remove(job: Job): void {
    this.state.jobs.delete(idOf(job));
    this.state.data.delete(idOf(job));
    this.#replace(job, undefined);
  }

  /** Returns the id of the waiting or running job with this key. */
  holderOf(queue: string, key: string | undefined): string | undefined {
    return key === undefined ? undefined : this.state.keys.get(`${queue}:${key}`);
  }

  /** Asks the worker that has been idle longest to claim. The other idle ones ask a bit later. */
  wake(queue: string): void {
    const [first, ...others] = this.state.idle.get(queue) ?? [];
    if (first === undefined) return;
    this.#setIdle(queue, others);
    this.call.wake(queue, first);
  }

  markIdle(queue: string, session: number, isIdle: boolean): void {
    const idle = this.state.idle.get(queue) ?? [];
    if (idle.includes(session) === isIdle) return;
    this.#setIdle(queue, isIdle ? [...idle, session] : idle.filter((one) => one !== session));
  }

  #setIdle(queue: string, sessions: readonly number[]): void {
    if (sessions.length > 0) this.state.idle.set(queue, sessions);
    else this.state.idle.delete(queue);
  }

  #replace(before?: Job, after?: Job): void {
    const { jobs, index, keys } = this.state;
    const job = (after ?? before)!;
    const { queue: name, number, key } = job;
    const queue = this.edit(name);
    if (before !== undefined) {
      index.delete([name, before.lane, before.at, number]);
      queue[STATE_OF_LANE[before.lane]] -= 1;
      queue.bytes -= before.bytes;
    }
    if (after !== undefined) {
      jobs.set(idOf(job), after);
      index.set([name, after.lane, after.at, number], 0);
      queue[STATE_OF_LANE[after.lane]] += 1;
      queue.bytes += after.bytes;
    }
    if (key !== undefined && isLive(before) !== isLive(after)) {
      if (isLive(after)) keys.set(`${name}:${key}`, idOf(job));
      else keys.delete(`${name}:${key}`);
    }
    // Idle workers know when the first job of each lane is due, so only a new first one wakes them.
    // The turn of a schedule's run does not follow from its lane.
    if (after === undefined || after.lane > Lane.waiting || !this.state.idle.has(name)) return;
    if (job.isScheduled || firstIn(this.state, name, after.lane)?.number === number)
      this.wake(name);
  }
}

function isLive(job: Job | undefined): boolean {
  return job !== undefined && job.lane !== Lane.dead;
}
