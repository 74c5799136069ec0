/** Leaves jobs in every state before each step of an upgrade, and finishes them after it. */
import assert from 'node:assert/strict';
import type { JobDetails, JobRun, Jobs } from '../../../src/index.ts';
import type { Until } from './chore-rounds.ts';

/** Earlier releases have no queues and schedules of their own. */
/** The names of the queue and the schedule begin with this. */
export const ROUNDS = 'rounds/';

const [QUEUE, SCHEDULE] = [`${ROUNDS}queue`, `${ROUNDS}schedule`];
const TRACE = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01';
const EVERY_MS = 1_000;
const STATES = ['waiting', 'running', 'dead'] as const;

export class QueueRounds {
  readonly #clients: readonly Jobs[];
  readonly #until: Until;
  /** The ids of all jobs that were added, and of all runs that have succeeded. */
  readonly #added: string[] = [];
  readonly #done: string[] = [];
  readonly #dates: number[] = [];
  #round = 0;
  #left: readonly JobDetails[] = [];
  /** Ends the running job of this round. Undefined once it was called. */
  #release: (() => void) | undefined = undefined;
  #released: Promise<void> = Promise.resolve();

  /** `clients` has the jobs of one client of each release. All work, and they take turns to add. */
  constructor(clients: readonly Jobs[], until: Until) {
    this.#clients = clients;
    this.#until = until;
    const rule = { cron: '* * * * * *', timeZone: 'Europe/Berlin', missed: 'all' } as const;
    const options = { limit: 5, attempts: 1, drain: 0, onError: () => undefined };
    for (const jobs of clients) {
      jobs.queue<string>(QUEUE).work((state, run) => this.#work(state, run), options);
      jobs.cron(SCHEDULE, { ...rule, overlap: 'allow' }, ({ due }) => this.#dates.push(+due));
    }
  }

  get #jobs(): Jobs {
    return this.#clients[this.#round % this.#clients.length]!;
  }

  async #work(state: string, { id, signal, traceparent }: JobRun): Promise<void> {
    if (state === 'dead' && this.#release !== undefined) throw new Error('not in this round');
    if (state === 'running') await this.#released;
    signal.throwIfAborted();
    assert.equal(traceparent, TRACE);
    this.#done.push(id);
  }

  /** Finishes the jobs of the last round, and leaves those of the next. */
  async next(): Promise<void> {
    await this.#finish();
    this.#released = new Promise((resolve) => (this.#release = resolve));
    for (const state of STATES) {
      const options = { key: state, traceparent: TRACE, delay: state === 'waiting' ? '1d' : 0 };
      this.#added.push((await this.#jobs.queue(QUEUE).add(state, options)).id);
    }
    await this.#until('a job in each state', async () => {
      this.#left = await this.#jobs.list({ queue: QUEUE });
      return this.#left.map(({ state }) => state).join() === STATES.join();
    });
    this.#round++;
  }

  async #finish(): Promise<void> {
    const jobs = this.#jobs;
    assert.deepEqual(await jobs.list({ queue: QUEUE }), this.#left);
    this.#release?.();
    this.#release = undefined;
    for (const { id, state } of this.#left) if (state !== 'running') await jobs.retry(id);
    const isEmpty = async (): Promise<boolean> => (await jobs.list({ queue: QUEUE })).length === 0;
    await this.#until(`the jobs of round ${this.#round}`, isEmpty);
    assert.deepEqual(this.#done.toSorted(), this.#added.toSorted());
  }

  /** The schedule still runs, and has run once for each second since it was declared. */
  async check(): Promise<void> {
    await this.#finish();
    const now = Date.now();
    await this.#until('the schedule of jobs', () => this.#dates.some((date) => date >= now));
    await Promise.all(this.#clients.map((jobs) => jobs.stop()));
    const dates = this.#dates.filter((date) => date < now).toSorted((a, b) => a - b);
    const expected = dates.map((_, i) => dates[0]! + i * EVERY_MS);
    assert.deepEqual(dates, expected, 'the dates of the schedule');
  }
}
