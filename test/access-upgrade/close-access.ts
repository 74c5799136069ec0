/**
 * Closes access in a cluster that was upgraded from an earlier release. Clients of that release
 * keep working: first as guests with all rights, then as the user that their certificate names.
 */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { type connect, type HoldfastClient, type HoldfastError } from '../../src/client/index.ts';
import { SecuredCluster } from '../cli/secured-cluster.ts';
import { AccessWork, PREFIX } from './counting.ts';
import { cliOf, clientEntryOf, type Build } from '../upgrade/builds.ts';
import type { Finding } from '../upgrade/findings.ts';
import { runSteps, type NamedStep } from '../upgrade/named-steps.ts';

const IDS = ['a', 'b', 'c'];
/** Client certificates: an admin, a user with few rights, and one that matches no login. */
const [ADMIN, ADA, OUTSIDER] = ['me', 'ada', 'stranger'] as const;
/** Clients have certificates for the same host as nodes, so only the names differ. */
const NEW_NODES = ['--peer-certificates', 'id', '--hold-level'];
/** Code and message. */
const REJECTIONS = [
  [ADA, /denied: user "ada" may not write key "other\/1"/],
  [OUTSIDER, /not-logged-in: .*log in/],
] as const;
const PATIENCE_MS = 30_000;
const POLL_MS = 50;

export async function closeAccess(from: Build, report: (finding: Finding) => void): Promise<void> {
  await using cluster = new SecuredCluster(undefined);
  const clients = new AccessClients(cluster, from);
  await runSteps(stepsOf(cluster, clients), report);
  await clients.end();
}

function stepsOf(cluster: SecuredCluster, clients: AccessClients): readonly NamedStep[] {
  const { older } = clients;
  return [
    [`three nodes of ${older.name} found a cluster with certificates`, () => found(cluster, older)],
    ['clients of both releases begin', () => clients.begin()],
    ['the nodes are replaced one by one', () => replace(cluster)],
    ['clients go on', () => clients.goOn()],
    ['the level is raised under load', () => command(cluster, 'level', '--raise')],
    ['clients go on as guests, who may do everything', () => clients.goOn()],
    ['their certificate stands for a user', () => addUsers(cluster)],
    ['clients begin anew, and access is closed', () => clients.closeAccess()],
    ['clients of both releases go on as that user', () => clients.goOn()],
    [`clients of ${older.name} can read why they are refused`, () => clients.readRejections()],
    ['nothing was lost or counted twice', () => clients.check()],
  ];
}

async function found(cluster: SecuredCluster, older: Build): Promise<void> {
  cluster.authority('ca');
  cluster.trust('ca');
  for (const id of IDS) await cluster.move(id);
  for (const name of [...IDS, ADMIN, ADA, OUTSIDER]) cluster.certify(name);
  cluster.program = cliOf(older);
  for (const id of IDS) cluster.serve(id, IDS);
  await cluster.votes(...IDS);
}

async function replace(cluster: SecuredCluster): Promise<void> {
  cluster.program = undefined;
  for (const id of IDS) {
    await cluster.kill(id);
    cluster.serve(id, IDS, ...NEW_NODES);
    await catchesUp(cluster, id);
  }
}

/** Clients write all the time, so the node need not have every entry that its peers have. */
async function catchesUp(cluster: SecuredCluster, id: string): Promise<void> {
  await using client = await cluster.connect();
  const endAt = performance.now() + PATIENCE_MS;
  let wanted = Infinity;
  for (;;) {
    const statuses = (await client.status()).flatMap(({ status }) => status ?? []);
    wanted = Math.min(wanted, Math.max(...statuses.map(({ commitIndex }) => commitIndex)));
    const own = statuses.find((status) => status.id === id);
    if (own !== undefined && own.appliedIndex >= wanted) return;
    if (performance.now() > endAt) throw new Error(`${id} did not catch up`);
    await sleep(POLL_MS);
  }
}

async function command(cluster: SecuredCluster, ...words: readonly string[]): Promise<void> {
  const { code, stderr } = await cluster.command(...words);
  if (code !== 0) throw new Error(`holdfast ${words.join(' ')}: ${stderr}`);
}

async function addUsers(cluster: SecuredCluster): Promise<void> {
  await command(cluster, 'role', 'add', 'worker');
  for (const right of ['read', 'write']) {
    await command(cluster, 'role', 'grant', 'worker', right, PREFIX);
  }
  await command(cluster, 'user', 'add', 'ops', '--role', 'root', '--certificate', ADMIN);
  await command(cluster, 'user', 'add', 'ada', '--role', 'worker', '--certificate', ADA);
}

class AccessClients {
  readonly older: Build;
  readonly #cluster: SecuredCluster;
  readonly #works: readonly AccessWork[];

  constructor(cluster: SecuredCluster, older: Build) {
    this.older = older;
    this.#cluster = cluster;
    this.#works = [
      new AccessWork('older', () => this.#connectOlder(ADA)),
      new AccessWork('newer', () => cluster.connect(ADA)),
    ];
  }

  async #connectOlder(name: string): Promise<HoldfastClient> {
    const release = (await import(clientEntryOf(this.older))) as { connect: typeof connect };
    const [ca = '', cert = '', key = ''] = ['trusted', `${name}.pem`, `${name}.key`].map((file) =>
      readFileSync(this.#cluster.path(file), 'utf8'),
    );
    const { endpoints } = this.#cluster;
    return await release.connect({ endpoints, tls: { ca, cert, key }, requestTimeout: '20s' });
  }

  async begin(): Promise<void> {
    await Promise.all(this.#works.map((work) => work.begin()));
    await this.goOn();
  }

  async goOn(): Promise<void> {
    await Promise.all(this.#works.map((work) => work.goesOn()));
  }

  async end(): Promise<void> {
    await Promise.all(this.#works.map((work) => work.end()));
  }

  /** A session belongs to the user that opened it, so the sessions of guests would end. */
  async closeAccess(): Promise<void> {
    await this.end();
    await this.begin();
    await command(this.#cluster, 'auth', 'enable', '--yes');
  }

  async readRejections(): Promise<void> {
    for (const [name, readable] of REJECTIONS) {
      await using client = await this.#connectOlder(name);
      const rejection = await client.registry.put('other/1', 'x').then(
        () => 'nothing was refused',
        ({ code, message }: HoldfastError) => `${code}: ${message}`,
      );
      if (!readable.test(rejection)) throw new Error(`${name} was told: ${rejection}`);
    }
  }

  async check(): Promise<void> {
    await this.end();
    await using client = await this.#cluster.connect(ADA);
    for (const work of this.#works) await work.check(client);
  }
}
