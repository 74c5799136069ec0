/** Upgrades embedded nodes that have a state machine, users, a quota and leases, under load. */
import assert from 'node:assert/strict';
import { Guard } from '../../../jepsen-lite/real/guard.ts';
import { NEWEST_LEVEL } from '../../../src/base/index.ts';
import { connect, type HoldfastClient } from '../../../src/client/index.ts';
import { entryOf, type Build } from '../builds.ts';
import type { Finding } from '../findings.ts';
import { runSteps, type NamedStep } from '../named-steps.ts';
import type { Ending } from '../nodes.ts';
import { ProgramNodes } from '../program-nodes.ts';
import { HANDLED } from './jobs.ts';
import { Leases } from './leases.ts';
import { FULL, JobWorker, USER } from './worker.ts';

/** Earlier releases have no machines beside the registry, no users and no leases. */
export const FIRST_WITH_MACHINES = '0.3.0';

const MAIN = new URL('./node-main.js', import.meta.url);
const IDS = ['a', 'b', 'c'];
const ADMIN = { user: 'ops', password: 'the password of ops' };
/** Each worker adds this many jobs after each step. */
const JOBS_PER_STEP = 10;

export interface EmbeddedUpgradeOptions {
  readonly from: Build;
  readonly to: Build;
  readonly directory: string;
}

export async function upgradeEmbedded(
  { from, to, directory }: EmbeddedUpgradeOptions,
  report: (finding: Finding) => void,
): Promise<void> {
  const guard = Guard.start(directory);
  const options = { guard, directory, main: MAIN, initialMembers: IDS, later: [] };
  const cluster = new Cluster(await ProgramNodes.prepare<string>(options));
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
  return [
    [
      `three nodes of ${older.name} found a cluster, and close access`,
      () => cluster.bootstrap(older),
    ],
    ['clients of both releases begin', () => cluster.begin([older, newer])],
    restart('a', 'SIGTERM', newer),
    lead('a', newer),
    restart('b', 'SIGKILL', newer),
    lead('c', older),
    lead('a', newer),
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

class Cluster {
  readonly #nodes: ProgramNodes<string>;
  readonly #endpoints: readonly string[];
  readonly #leases = new Leases();
  readonly #workers: JobWorker[] = [];
  #admin: HoldfastClient | undefined = undefined;

  constructor(nodes: ProgramNodes<string>) {
    this.#nodes = nodes;
    this.#endpoints = IDS.map((id) => nodes.addressOf(id));
  }

  async bootstrap(build: Build): Promise<void> {
    for (const id of IDS) this.#nodes.start(id, entryOf(build));
    for (const id of IDS) await this.#nodes.ready(id);
    const options = { endpoints: this.#endpoints, requestTimeout: '20s' };
    await using guest = await connect(options);
    const { access } = guest.registry;
    await access.addRole('worker');
    await access.grant('worker', { to: ['read', 'write'], prefix: 'work/' });
    await access.grant('worker', { to: 'read', prefix: HANDLED });
    await access.grant('worker', { kind: 'machines', to: ['read', 'write'], key: 'jobs' });
    await access.addUser(USER.user, { password: USER.password, roles: ['worker'] });
    await access.addUser(ADMIN.user, { password: ADMIN.password, roles: ['root'] });
    await access.setQuota(FULL, { keys: 1 });
    await guest.registry.put(`${FULL}only`, '');
    this.#admin = await connect({ ...options, ...ADMIN });
    await this.#admin.registry.access.close();
  }

  async begin(builds: readonly Build[]): Promise<void> {
    for (const [at, build] of builds.entries()) {
      this.#workers.push(await JobWorker.begin(`worker-${at}`, entryOf(build), this.#endpoints));
    }
    await this.#goOnAt('a');
  }

  async restart(id: string, ending: Ending, build: Build): Promise<void> {
    await this.#nodes.restart(id, entryOf(build), ending);
    await this.#goOnAt(id);
  }

  async lead(id: string): Promise<void> {
    const leads = async (): Promise<boolean> => (await this.#nodes.statusOf(id))?.role === 'leader';
    if (!(await leads())) await this.#admin!.transfer(id);
    await this.#nodes.until(`${id} to lead`, leads);
    await this.#goOnAt(id);
    await this.#verify();
  }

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
    await this.#leases.revokeAt(this.#endpoints[0]!);
    await this.#verify();
  }

  /** Uses the leases through this node, and waits until both workers have added more jobs. */
  async #goOnAt(id: string): Promise<void> {
    await this.#leases.useAt(this.#nodes.addressOf(id));
    const goals = this.#workers.map(({ added }) => added + JOBS_PER_STEP);
    await this.#nodes.until('jobs', () =>
      this.#workers.every((one, at) => one.added >= goals[at]!),
    );
  }

  async #verify(): Promise<void> {
    const { members } = await this.#admin!.verify();
    const others = members.filter(({ state }) => state !== 'equal');
    assert.deepEqual(others, []);
  }

  async close(): Promise<void> {
    await Promise.all([this.#admin?.close(), ...this.#workers.map((one) => one.close())]);
    await this.#nodes.stop();
  }
}
