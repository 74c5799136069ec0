/** Upgrades embedded nodes that have state machines, users, a quota and leases, under load. */
import assert from 'node:assert/strict';
import { Guard } from '../../../jepsen-lite/real/guard.ts';
import { NEWEST_LEVEL } from '../../../src/base/index.ts';
import { connect, type HoldfastClient, type Jobs } from '../../../src/client/index.ts';
import * as present from '../../../src/index.ts';
import { entryOf, type Build } from '../builds.ts';
import type { Finding } from '../findings.ts';
import { runSteps, type NamedStep } from '../named-steps.ts';
import type { Ending } from '../nodes.ts';
import { ProgramNodes } from '../program-nodes.ts';
import { ChoreRounds, type ChoreMachine, type Until } from './chore-rounds.ts';
import { choresOf } from './chores.ts';
import { HANDLED, type Release } from './jobs.ts';
import { Leases, USER } from './leases.ts';
import type { Program } from './node-main.ts';
import { QueueRounds, ROUNDS } from './queue-rounds.ts';
import { JobWorker } from './worker.ts';

const MAIN = new URL('./node-main.js', import.meta.url);
const IDS = ['a', 'b', 'c'];
const ADMIN = { user: 'ops', password: 'the password of ops' };
/** Each worker adds this many jobs after each step. */
const JOBS_PER_STEP = 10;
/** A quota allows one key under this prefix, and that key exists. */
const FULL = 'work/full/';

export interface EmbeddedUpgradeOptions {
  readonly from: Build;
  /** The version of `from`. */
  readonly version: string;
  readonly to: Build;
  readonly directory: string;
}

export async function upgradeEmbedded(
  { from, to, directory }: EmbeddedUpgradeOptions,
  report: (finding: Finding) => void,
): Promise<void> {
  const guard = Guard.start(directory);
  const options = { guard, directory, main: MAIN, initialMembers: IDS, later: [] };
  const cluster = new Cluster(await ProgramNodes.prepare<Program>(options));
  try {
    await runSteps(stepsOf(cluster, from, to), report);
  } finally {
    await cluster.close();
    await guard.close();
  }
}

function stepsOf(cluster: Cluster, older: Build, newer: Build): readonly NamedStep[] {
  const restart = (id: string, ending: Ending, build: Build): NamedStep => [
    `${id} gets ${ending}, and starts with ${build.name}`,
    () => cluster.restart(id, ending, build),
  ];
  const lead = (id: string, build: Build): NamedStep => [
    `${id}, ${build.name}, leads, and all nodes hold the same`,
    () => cluster.lead(id),
  ];
  const edited = (id: string, build: Build): NamedStep => [
    `${id}, ${build.name} with edited code, notices that the leader's digests differ`,
    () => cluster.noticesEdit(id, build),
  ];
  return [
    [
      `three nodes of ${older.name} bootstrap a cluster, and enable authentication`,
      () => cluster.bootstrap(older),
    ],
    ['clients of both releases begin', () => cluster.begin([older, newer])],
    restart('a', 'SIGTERM', newer),
    lead('a', newer),
    restart('b', 'SIGKILL', newer),
    lead('c', older),
    edited('b', newer),
    lead('a', newer),
    edited('c', older),
    restart('a', 'SIGKILL', older),
    lead('a', older),
    restart('a', 'SIGTERM', newer),
    restart('c', 'SIGTERM', newer),
    ['the level is raised', () => cluster.raiseLevel()],
    restart('b', 'SIGKILL', newer),
    lead('b', newer),
    ['no job, event, timer, effect or lease was lost or doubled', () => cluster.check()],
  ];
}

async function makeRejectedCalls({ registry }: HoldfastClient, name: string): Promise<void> {
  await assert.rejects(registry.put('other', ''), { code: 'denied' });
  await assert.rejects(registry.put(`${FULL}${name}`, ''), { code: 'state-full' });
}

class Cluster {
  readonly #nodes: ProgramNodes<Program>;
  readonly #endpoints: readonly string[];
  readonly #leases = new Leases();
  readonly #workers: JobWorker[] = [];
  #admin: HoldfastClient | undefined = undefined;
  #chores: ChoreRounds | undefined = undefined;
  #queues: QueueRounds | undefined = undefined;

  constructor(nodes: ProgramNodes<Program>) {
    this.#nodes = nodes;
    this.#endpoints = IDS.map((id) => nodes.addressOf(id));
  }

  async bootstrap(build: Build): Promise<void> {
    for (const id of IDS) this.#nodes.start(id, { entry: entryOf(build) });
    for (const id of IDS) await this.#nodes.ready(id);
    const options = { endpoints: this.#endpoints, requestTimeout: '20s' };
    await using guest = await connect(options);
    const { access } = guest.registry;
    await access.addRole('worker');
    await access.grant('worker', { to: ['read', 'write'], prefix: 'work/' });
    await access.grant('worker', { to: 'read', prefix: HANDLED });
    for (const key of ['jobs', 'chores']) {
      await access.grant('worker', { kind: 'machines', to: ['read', 'write'], key });
    }
    await access.grant('worker', { kind: 'queues', to: ['read', 'write'], prefix: ROUNDS });
    await access.addUser(USER.user, { password: USER.password, roles: ['worker'] });
    await access.addUser(ADMIN.user, { password: ADMIN.password, roles: ['root'] });
    await access.setQuota(FULL, { keys: 1 });
    await guest.registry.put(`${FULL}only`, '');
    this.#admin = await connect({ ...options, ...ADMIN });
    await this.#admin.registry.access.enableAuth();
  }

  async begin(builds: readonly Build[]): Promise<void> {
    const [machines, jobs] = [[] as ChoreMachine[], [] as Jobs[]];
    for (const [at, build] of builds.entries()) {
      const [name, endpoints] = [`worker-${at}`, this.#endpoints];
      const release = (await import(entryOf(build))) as Release;
      const times = { requestTimeout: '20s', sessionTtl: '60s' };
      const client = await release.connect({ endpoints, ...USER, ...times });
      jobs.push(client.jobs);
      const between = (): Promise<void> => makeRejectedCalls(client, name);
      this.#workers.push(await JobWorker.begin(name, release, client, between));
      machines.push(client.machine(choresOf(release)));
    }
    this.#chores = new ChoreRounds(machines, this.#until);
    this.#queues = new QueueRounds(jobs, this.#until);
    await this.#goOnAt('a');
  }

  async restart(id: string, ending: Ending, build: Build): Promise<void> {
    await this.#nodes.restart(id, { entry: entryOf(build) }, ending);
    await this.#goOnAt(id);
  }

  async lead(id: string): Promise<void> {
    const leads = async (): Promise<boolean> => (await this.#nodes.statusOf(id))?.role === 'leader';
    if (!(await leads())) await this.#admin!.transfer(id);
    await this.#nodes.until(`${id} to lead`, leads);
    await this.#goOnAt(id);
    await this.#verify();
  }

  /** Afterwards the follower has the original code again. */
  async noticesEdit(id: string, build: Build): Promise<void> {
    await this.#nodes.restart(id, { entry: entryOf(build), isEdited: true });
    assert.deepEqual(await this.#diverged(), []);
    await this.#chores!.probe();
    // A repair may end the divergence before a second look.
    let diverged: readonly string[] = [];
    await this.#until(
      `${id} to differ`,
      async () => (diverged = await this.#diverged()).length > 0,
    );
    assert.deepEqual(diverged, [id]);
    await this.#admin!.machine(choresOf(present)).accept();
    await this.#until(`${id} to serve again`, async () => (await this.#diverged()).length === 0);
    await this.restart(id, 'SIGTERM', build);
  }

  /** The nodes whose results differ from the digests in the log. */
  async #diverged(): Promise<readonly string[]> {
    const statuses = await Promise.all(IDS.map((id) => this.#nodes.statusOf(id)));
    return IDS.filter((_, at) => statuses[at]?.machines?.some((one) => one.divergedAt));
  }

  readonly #until: Until = (what, holds) => this.#nodes.until(what, holds);

  async raiseLevel(): Promise<void> {
    await this.#admin!.raiseLevel();
    const isRaised = async (): Promise<boolean> =>
      (await this.#nodes.statusOf('a'))?.level?.level === NEWEST_LEVEL;
    await this.#nodes.until('the newest level', isRaised);
    await this.#goOnAt('a');
  }

  async check(): Promise<void> {
    for (const worker of this.#workers) {
      await worker.stop();
      await this.#nodes.until('timers, effects and events', () => worker.isSettled());
    }
    await this.#chores?.check();
    await this.#queues?.check();
    await this.#leases.revokeAt(this.#endpoints[0]!);
    await this.#verify();
  }

  /** Uses the leases through this node, retries dead letters, and waits for more jobs. */
  async #goOnAt(id: string): Promise<void> {
    await this.#leases.useAt(this.#nodes.addressOf(id));
    await this.#chores?.next();
    await this.#queues?.next();
    await JobWorker.goOn(this.#workers, this.#until, JOBS_PER_STEP);
  }

  async #verify(): Promise<void> {
    const { members } = await this.#admin!.verify();
    const others = members.filter(({ state }) => state !== 'equal');
    assert.deepEqual(others, []);
    assert.deepEqual(await this.#diverged(), []);
  }

  async close(): Promise<void> {
    await Promise.all([this.#admin?.close(), ...this.#workers.map((one) => one.close())]);
    await this.#nodes.stop();
  }
}
