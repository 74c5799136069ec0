/** A client of one release that is logged in, adds jobs, and makes calls that must be rejected. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HoldfastClient, TypedMachine } from '../../../src/index.ts';
import { HANDLED, jobsOf, type Counts, type JobCommand, type Release } from './jobs.ts';

export const USER = { user: 'ada', password: 'the password of ada' };
/** A quota allows one key under this prefix, and that key exists. */
export const FULL = 'work/full/';
const PAUSE_MS = 20;

export class JobWorker {
  readonly #name: string;
  readonly #client: HoldfastClient;
  readonly #jobs: TypedMachine<JobCommand, number, string, Counts, number>;
  readonly #running: Promise<unknown>;
  #added = 0;
  #events = 0;
  #failure: unknown = undefined;
  #isStopped = false;

  private constructor(name: string, release: Release, client: HoldfastClient, from: number) {
    this.#name = name;
    this.#client = client;
    this.#jobs = client.machine(jobsOf(release));
    const fail = (error: unknown): void => void (this.#failure ??= error);
    this.#running = this.#work().catch(fail);
    this.#watch(from).catch(fail);
  }

  static async begin(
    name: string,
    entry: string,
    endpoints: readonly string[],
  ): Promise<JobWorker> {
    const release = (await import(entry)) as Release;
    const client = await release.connect({ endpoints, ...USER, requestTimeout: '20s' });
    const { revision } = await client.machine(jobsOf(release)).read(name);
    return new JobWorker(name, release, client, revision + 1);
  }

  /** How many jobs were added. @throws the first failure of a call */
  get added(): number {
    if (this.#failure !== undefined) throw this.#failure;
    return this.#added;
  }

  async #work(): Promise<void> {
    const { registry } = this.#client;
    const worker = this.#name;
    while (!this.#isStopped) {
      const { result } = await this.#jobs.propose({ type: 'add', worker });
      assert.equal(result, ++this.#added, `the job of ${worker}`);
      const rolledBack = this.#jobs.propose({ type: 'throw', worker });
      await assert.rejects(rolledBack, { code: 'invalid-command' });
      await assert.rejects(registry.put('other', ''), { code: 'denied' });
      await assert.rejects(registry.put(`${FULL}${worker}`, ''), { code: 'state-full' });
      await sleep(PAUSE_MS);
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
