/** The changes of jobs that all commands share. They keep indexes, keys and counts in step. */
import { supports, type Feature } from '../base/index.ts';
import { JOB_LIMITS, RejectedCall, type JobsCall } from '../registry/index.ts';
import { rejected } from './input.ts';
import { firstIn, idOf, isOverdue, Lane, STATE_OF_LANE, withKey } from './state.ts';
import type { Job, JobsState, KeyIndex, Queue } from './state.ts';

/** The heap that a job takes besides its texts, as `HostedState.heapBytes` counts it. */
const JOB_BYTES = 1_200;
/** Numbers follow the date up to here, the year 2112, so that they stay safe integers. */
const MAX_DATED_NUMBER = 2 ** 52;
const EMPTY: Queue = { waiting: 0, running: 0, dead: 0, bytes: 0, succeeded: 0, failed: 0 };

type Edited = { -readonly [Name in keyof Queue]: Queue[Name] };
type Origin = 'key' | 'traceparent' | 'isScheduled' | 'rule' | 'isSuspect';
type NewJob = Pick<Job, 'queue' | 'number' | 'due' | Origin>;

/** The state of jobs during one command. */
export class Queues {
  readonly state: JobsState;
  readonly call: JobsCall;
  readonly date: number;
  /** The heap that all jobs take now. */
  readonly heapBytes: () => number;
  /** Every job changes its queue, which `save` stores once for all jobs of the command. */
  readonly #edited = new Map<string, Edited>();

  constructor(state: JobsState, call: JobsCall, heapBytes: () => number) {
    this.state = state;
    this.call = call;
    this.date = call.date;
    this.heapBytes = heapBytes;
  }

  has(feature: Feature): boolean {
    return supports(this.call.level, feature);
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
    if (queue === undefined)
      this.#edited.set(name, (queue = Object.assign({}, this.state.queues.get(name)!)));
    return queue;
  }

  save(): void {
    for (const [name, queue] of this.#edited) this.state.queues.set(name, queue);
  }

  /**
   * Whether a queue may grow by this many bytes. It may take as much as all queues leave free, so
   * one that is flooded leaves half of the limit to the others.
   */
  hasRoom(name: string, bytes: number): boolean {
    const own = this.get(name)?.bytes ?? 0;
    return own + bytes <= this.call.maxBytes - this.heapBytes() && this.call.fits(bytes);
  }

  static bytesOf(data: string, { queue, key, traceparent, rule }: Omit<NewJob, 'number'>): number {
    const ofRule = rule === undefined ? 0 : rule.cron.length + rule.timeZone.length;
    const texts = queue.length + (key?.length ?? 0) + (traceparent?.length ?? 0) + ofRule;
    return JOB_BYTES + 2 * data.length + 4 * texts;
  }

  /** @param given the lane, unless the job is an ordinary waiting one */
  insert(added: NewJob, data: string, given?: Lane): Job {
    const { queue, number, due, key, traceparent, isScheduled, rule, isSuspect } = added;
    const bytes = Queues.bytesOf(data, added);
    const lane = given ?? (isSuspect ? Lane.lost : Lane.waiting);
    // All properties are named: with a spread that adds some, an add took 27 us instead of 14.
    // oxfmt-ignore
    const job = {
      queue, number, due, key, traceparent, isScheduled, bytes,
      lane, at: due, attempt: 0, lost: 0, token: 0, rule, isSuspect,
    };
    this.state.data.set(idOf(job), data);
    this.#replace(undefined, job);
    return job;
  }

  change(job: Job, changes: Partial<Job>): void {
    this.#replace(job, { ...job, ...changes });
  }

  move(job: Job, lane: Lane, due: number): void {
    this.change(job, { lane, at: due, due });
  }

  /** Makes a job wait until `due`. */
  enqueue(job: Job, due: number, changes: Partial<Job> = {}): void {
    const changed = { ...job, ...changes };
    if (changed.isDiscarded) return this.remove(job);
    const lane = changed.lost > 0 || changed.isSuspect ? Lane.lost : Lane.waiting;
    this.#replace(job, { ...changed, lane, at: due, due });
  }

  /** Makes a retry due at a date that is skipped for it, so that no backoff outlasts the period. */
  bringForward(job: Job): void {
    if (job.lane === Lane.waiting && job.due > this.date) this.enqueue(job, this.date);
  }

  /** Begins an attempt in the command's session. */
  claim(job: Job): Job {
    const [at, attempt, token] = [this.call.session, job.attempt + 1, this.nextNumber()];
    // V8 spreads a frozen object slowly, here and in `edit`.
    const running: Job = Object.assign({}, job, { lane: Lane.running, at, attempt, token });
    this.#replace(job, running);
    return running;
  }

  remove(job: Job): void {
    this.state.jobs.delete(idOf(job));
    this.state.data.delete(idOf(job));
    this.#replace(job, undefined);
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
    const { jobs, index, deadKeys } = this.state;
    const job = (after ?? before)!;
    const { queue: name, number, key } = job;
    if (before !== undefined) {
      index.delete([name, before.lane, before.at, number]);
      this.#count(before, -1);
    }
    if (after !== undefined) {
      jobs.set(idOf(job), after);
      index.set([name, after.lane, after.at, number], 0);
      this.#count(after, 1);
    }
    if (key !== undefined) {
      this.#moveKey(job, this.#indexOf(before), this.#indexOf(after));
      if (this.#isInDeadKeys(before)) deadKeys.delete([name, key, number]);
      if (this.#isInDeadKeys(after)) deadKeys.set([name, key, number], 0);
    }
    // Idle workers know when the first job of each lane is due, so only a new first one wakes them.
    // The turn of a schedule's run does not follow from its lane.
    if (after === undefined || !this.state.idle.has(name)) return;
    if (after.lane > Lane.waiting && after.rule === undefined) return;
    if (job.isScheduled || firstIn(this.state, name, after.lane)?.number === number)
      this.wake(name);
  }

  #count(job: Job, sign: 1 | -1): void {
    const queue = this.edit(job.queue);
    const state = STATE_OF_LANE[job.lane];
    const bytes = sign * (job.bytes + 2 * (job.detail?.length ?? 0));
    queue[state] = (queue[state] ?? 0) + sign;
    queue.bytes += bytes;
    if (state === 'done') queue.doneBytes = (queue.doneBytes ?? 0) + bytes;
    if (isOverdue(job)) queue.overdue = (queue.overdue ?? 0) + sign;
  }

  #isInDeadKeys(job: Job | undefined): boolean {
    return job?.lane === Lane.dead && !job.isSuperseded && this.has('supersededJobs');
  }

  #indexOf(job: Job | undefined): KeyIndex | undefined {
    if (job === undefined) return undefined;
    if (job.rule !== undefined) return 'ruleKeys';
    if (job.lane === Lane.blocked) return 'blockedKeys';
    if (job.lane !== Lane.dead && job.lane !== Lane.done) return 'keys';
    return this.has('jobHandles') ? 'endedKeys' : undefined;
  }

  /** A key that becomes free passes to its blocked job. Its rule skips the dates until now. */
  #moveKey(job: Job, from: KeyIndex | undefined, to: KeyIndex | undefined): void {
    if (from === to) return;
    const { state } = this;
    const [name, id] = [`${job.queue}:${job.key}`, idOf(job)];
    if (from !== undefined && state[from].get(name) === id) state[from].delete(name);
    if (to !== undefined) state[to].set(name, id);
    if (to === 'keys') state.endedKeys.delete(name);
    if (from !== 'keys') return;
    const [next, rule] = [withKey(state, 'blockedKeys', job), withKey(state, 'ruleKeys', job)];
    if (next !== undefined) this.enqueue(next, next.due);
    if (rule !== undefined && rule.due < this.date) this.move(rule, Lane.unplanned, this.date);
  }
}
