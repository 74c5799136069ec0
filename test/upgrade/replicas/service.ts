/** A service of replicas under load: its deploys, and the checks between them. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { NEWEST_LEVEL } from '../../../src/base/index.ts';
import { statusOf, type HoldfastClient, type StatusReport } from '../../../src/client/index.ts';
import { entryOf, type Build } from '../builds.ts';
import { ChoreRounds } from '../embedded/chore-rounds.ts';
import { choresOf } from '../embedded/chores.ts';
import type { Release } from '../embedded/jobs.ts';
import { QueueRounds } from '../embedded/queue-rounds.ts';
import { JobWorker } from '../embedded/worker.ts';
import type { Ending } from '../nodes.ts';
import { pause } from '../pace.ts';
import type { Fleet, Placement, Replica } from './fleet.ts';
import { LEVEL_DELAY_MS } from './settings.ts';

/** Three voters and a standby. Two of them run their node in a Worker. */
const ON_THREAD = [false, true, false, true];
/** Each client adds this many jobs after each step, and pauses after each job. */
const JOBS_PER_STEP = 3;
const PAUSE_MS = 80;

const storeOf = ({ settings: { path, isOnThread } }: Replica): Placement => ({ path, isOnThread });

export class Service {
  readonly #fleet: Fleet;
  readonly #clients: HoldfastClient[] = [];
  readonly #workers: JobWorker[] = [];
  #chores: ChoreRounds | undefined = undefined;
  #queues: QueueRounds | undefined = undefined;
  #first: StatusReport | undefined = undefined;
  /** What the clients have counted under one lock, and the last token of that lock. */
  readonly #guarded = { count: 0, token: 0 };

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  async bootstrap(build: Build): Promise<void> {
    const placements = ON_THREAD.map((isOnThread) => ({ isOnThread }));
    await this.#fleet.bootstrap(build, placements);
    this.#first = await this.#leader();
  }

  /** Clients of each build find the replicas by discovery, and outlive all of them. */
  async begin(builds: readonly Build[]): Promise<void> {
    const machines = [];
    for (const [at, build] of builds.entries()) {
      const release = (await import(entryOf(build))) as Release;
      const discover = (): readonly string[] => this.#fleet.addresses;
      const client = await release.connect({ discover, requestTimeout: '60s', sessionTtl: '60s' });
      this.#clients.push(client);
      machines.push(client.machine(choresOf(release)));
      const between = (): Promise<void> => this.#countUnderLock(client).then(() => pause(PAUSE_MS));
      this.#workers.push(await JobWorker.begin(`worker-${at}`, release, client, between));
    }
    this.#chores = new ChoreRounds(machines, this.#fleet.until);
    const jobs = this.#clients.map((client) => client.jobs);
    this.#queues = new QueueRounds(jobs, this.#fleet.until);
    await this.#goOn();
  }

  async #countUnderLock({ registry }: HoldfastClient): Promise<void> {
    const guarded = this.#guarded;
    await registry.withLock('lock', {}, async ({ token }) => {
      assert.ok(token > guarded.token, `token ${token} follows ${guarded.token}`);
      guarded.token = token;
      assert.equal(Number((await registry.get('guarded'))?.text() ?? 0), guarded.count);
      await registry.put('guarded', String(++guarded.count));
    });
  }

  /** Starts a replica on an empty disk. Once it is ready, stops a replica of another build. */
  async surge(build: Build): Promise<void> {
    const old = await this.#nextToReplace(build);
    await this.#fleet.start(build, [{ isOnThread: old.settings.isOnThread }]);
    await this.#fleet.end(old, 'SIGTERM');
    await this.#goOn();
  }

  /** Ends a replica of another build, and starts this build on its store. */
  async restart(build: Build, ending: Ending): Promise<void> {
    const old = await this.#nextToReplace(build);
    await this.#fleet.end(old, ending);
    await this.#fleet.start(build, [storeOf(old)]);
    await this.#goOn();
  }

  /** Kills all replicas, and starts this build on their stores. */
  async recreate(build: Build): Promise<void> {
    const stores = this.#fleet.replicas.map(storeOf);
    await this.#fleet.kill();
    await this.#fleet.start(build, stores);
    await this.#goOn();
  }

  /** The leader if it has another build, since its end disturbs most. Otherwise the oldest. */
  async #nextToReplace(build: Build): Promise<Replica> {
    const others = this.#fleet.replicas.filter((one) => one.build !== build);
    const leader = await this.#leader();
    return others.find(({ id }) => id === leader.id) ?? others[0]!;
  }

  /** Transfers leadership to a voter of this build, and compares all members. */
  async lead(build: Build): Promise<void> {
    const own = this.#fleet.replicas.filter((one) => one.build === build).map(({ id }) => id);
    await this.#fleet.until(`a replica of ${build.name} to lead`, async () => {
      const { id, replica } = await this.#leader();
      if (own.includes(id)) return true;
      const voter = replica?.replicas.find((one) => one.role === 'voter' && own.includes(one.id));
      // The leader rejects a transfer while it changes the members.
      if (voter !== undefined) await this.#clients[0]!.transfer(voter.id).catch(() => undefined);
      return false;
    });
    await this.#goOn();
    await this.#verify();
  }

  async keepsLevel(): Promise<void> {
    await sleep(2 * LEVEL_DELAY_MS);
    assert.equal((await this.#leader()).level?.level, this.#first!.level!.level);
  }

  async raiseLevel(): Promise<void> {
    await this.#clients.at(-1)!.raiseLevel();
    await this.reachesNewestLevel();
  }

  async reachesNewestLevel(): Promise<void> {
    await this.#fleet.until('the newest level', async () => {
      const statuses = await this.#statuses();
      const raised = statuses.filter(({ level }) => level?.level === NEWEST_LEVEL);
      return raised.length === ON_THREAD.length;
    });
    await this.#goOn();
  }

  /** The start of a build that lacks the cluster's level rejects, with and without a thread. */
  async rejectsOnEmptyDisk(build: Build): Promise<void> {
    for (const isOnThread of [false, true]) await this.#rejects(build, { isOnThread });
    await this.#goOn();
  }

  /** The same on the store of a member, which the member's build then uses again. */
  async rejectsOnStore(build: Build): Promise<void> {
    const replica = this.#fleet.replicas[0]!;
    await this.#fleet.end(replica, 'SIGKILL');
    await this.#rejects(build, storeOf(replica));
    await this.#fleet.start(replica.build, [storeOf(replica)]);
    await this.#goOn();
  }

  async #rejects(build: Build, placement: Placement): Promise<void> {
    assert.match(await this.#fleet.lastWordsOf(build, placement), /^failed with wrong-version: /m);
  }

  async check(): Promise<void> {
    for (const worker of this.#workers) await worker.stop();
    for (const worker of this.#workers) {
      await this.#fleet.until('timers, effects and events', () => worker.isSettled());
    }
    await this.#chores!.check();
    await this.#queues?.check();
    await this.#countUnderLock(this.#clients[0]!);
    await this.#verify();
  }

  async #goOn(): Promise<void> {
    await this.#chores!.next();
    await this.#queues?.next();
    await JobWorker.goOn(this.#workers, this.#fleet.until, JOBS_PER_STEP);
  }

  async #verify(): Promise<void> {
    const { members } = await this.#clients.at(-1)!.verify();
    const others = members.filter(({ state }) => state !== 'equal');
    assert.deepEqual(others, []);
    for (const { id, clusterId, machines = [] } of await this.#statuses()) {
      assert.equal(clusterId, this.#first!.clusterId, `the cluster of ${id}`);
      const diverged = machines.filter(({ divergedAt }) => divergedAt !== 0);
      assert.deepEqual(diverged, [], `the results of ${id} differ`);
    }
  }

  async #statuses(): Promise<readonly StatusReport[]> {
    const responses = await statusOf({ endpoints: this.#fleet.addresses, requestTimeout: '5s' });
    return responses.flatMap(({ status }) => status ?? []);
  }

  async #leader(): Promise<StatusReport> {
    let leader: StatusReport | undefined;
    await this.#fleet.until('a leader', async () => {
      leader = (await this.#statuses()).find(({ role }) => role === 'leader');
      return leader !== undefined;
    });
    return leader!;
  }

  async close(): Promise<void> {
    await Promise.all(this.#workers.map((one) => one.close()));
    await this.#fleet.kill();
  }
}
