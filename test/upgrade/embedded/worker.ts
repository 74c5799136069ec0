/** A client of one release that adds jobs, and follows their events. */
import assert from 'node:assert/strict';
import type { HoldfastClient, TypedMachine } from '../../../src/index.ts';
import { pause } from '../pace.ts';
import type { Until } from './chore-rounds.ts';
import { HANDLED, jobsOf, type Counts, type JobCommand, type Release } from './jobs.ts';

const PAUSE_MS = 20;

type Jobs = TypedMachine<JobCommand, number, string, Counts, number>;

interface Start {
  /** The revision of the first event. */
  readonly from: number;
  readonly between: () => Promise<void>;
}

export class JobWorker {
  readonly #name: string;
  readonly #client: HoldfastClient;
  readonly #jobs: Jobs;
  readonly #running: Promise<unknown>;
  #added = 0;
  #events = 0;
  #failure: unknown = undefined;
  #isStopped = false;

  private constructor(name: string, client: HoldfastClient, jobs: Jobs, start: Start) {
    this.#name = name;
    this.#client = client;
    this.#jobs = jobs;
    const fail = (error: unknown): void => void (this.#failure ??= error);
    this.#running = this.#work(start.between).catch(fail);
    this.#watch(start.from).catch(fail);
  }

  /** Calls `between` after each job. `close` also closes the client. */
  static async begin(
    name: string,
    release: Release,
    client: HoldfastClient,
    between: () => Promise<void>,
  ): Promise<JobWorker> {
    const jobs = client.machine(jobsOf(release));
    const { revision } = await jobs.read(name);
    return new JobWorker(name, client, jobs, { from: revision + 1, between });
  }

  /** Waits until each worker has added `count` more jobs. */
  static async goOn(workers: readonly JobWorker[], until: Until, count: number): Promise<void> {
    const goals = workers.map(({ added }) => added + count);
    await until('jobs', () => workers.every((one, at) => one.added >= goals[at]!));
  }

  /** How many jobs were added. @throws the first failure of a call */
  get added(): number {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#added;
  }

  async #work(between: () => Promise<void>): Promise<void> {
    const worker = this.#name;
    while (!this.#isStopped) {
      const { result } = await this.#jobs.propose({ type: 'add', worker });
      assert.equal(result, ++this.#added, `the job of ${worker}`);
      const rolledBack = this.#jobs.propose({ type: 'throw', worker });
      await assert.rejects(rolledBack, { code: 'invalid-command' });
      await between();
      await pause(PAUSE_MS);
    }
  }

  async #watch(from: number): Promise<void> {
    for await (const { event } of this.#jobs.watch({ topic: this.#name, from })) {
      assert.equal(event, ++this.#events, `the event of ${this.#name}`);
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
  }

  /** Whether each job has had exactly one event and one timer, and its effect was handled. */
  async isSettled(): Promise<boolean> {
    const { added, fired } = await this.#jobs.query(this.#name);
    assert.equal(added, this.added);
    assert.ok(fired <= added, `${fired} timers fired for ${added} jobs`);
    const handled = await this.#client.registry.count({ prefix: `${HANDLED}${this.#name}/` });
    return [fired, handled, this.#events].every((count) => count === added);
  }

  async close(): Promise<void> {
    this.#isStopped = true;
    await this.#client.close();
  }
}
