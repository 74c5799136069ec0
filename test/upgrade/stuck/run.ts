/** Clusters of release 0.3.0 stop at an entry of their log, and this build starts on their data. */
import assert from 'node:assert/strict';
import { setMaxListeners } from 'node:events';
import { Guard } from '../../../jepsen-lite/real/guard.ts';
import * as present from '../../../src/index.ts';
import { entryOf, type Build } from '../builds.ts';
import type { Release } from '../embedded/jobs.ts';
import type { EmbeddedUpgradeOptions } from '../embedded/run.ts';
import type { Finding } from '../findings.ts';
import { runSteps, type NamedStep } from '../named-steps.ts';
import { ProgramNodes } from '../program-nodes.ts';
import { BURST, type Cause } from './causes.ts';
import { documentsOf, type DocumentCommand, type Documents } from './documents.ts';

export const STUCK_RELEASE = '0.3.0';

const MAIN = new URL('./node-main.js', import.meta.url);
const IDS = ['a', 'b', 'c'];
const ADMIN = { user: 'ops', password: 'the password of ops' };
/** The same for both releases. */
const HEAP_MIB = 96;
/** Three nodes apply, save and restore 150 MB each. */
const PATIENCE_MS = 120_000;
const TEMPLATE = 'x'.repeat(150_000);
/** The documents that are made before the entry. Those of the burst have lower ids. */
const EARLIER = [BURST, BURST + 1];
const LATER = BURST + 2;
/** Documents per query. */
const QUERIED = 20;

export async function startStuck(
  cause: Cause,
  { from, to, directory }: EmbeddedUpgradeOptions,
  report: (finding: Finding) => void,
): Promise<void> {
  const guard = Guard.start(directory);
  const execArgv = [`--max-old-space-size=${HEAP_MIB}`];
  const options = { guard, directory, main: MAIN, initialMembers: IDS, later: [], execArgv };
  const nodes = await ProgramNodes.prepare<string>({ ...options, patienceMs: PATIENCE_MS });
  const cluster = new StuckCluster(nodes, cause);
  const beyondLimit: readonly NamedStep[] = [
    ['the full state rejects growth', () => cluster.rejectsGrowth()],
    ['a node restores its snapshot of that state', () => cluster.restartFromSnapshot(to)],
  ];
  const steps: readonly NamedStep[] = [
    [`nodes of ${from.name} end at it`, () => cluster.getStuck(from)],
    ['they end again after a restart', () => cluster.staysStuck(from)],
    [`${to.name} starts on their data`, () => cluster.start(to)],
    ['each acknowledged write is there, and all nodes hold the same', () => cluster.check()],
    ...(cause.fillsState ? beyondLimit : []),
    ['documents are removed and made, at the new level', () => cluster.goesOn()],
  ];
  try {
    await runSteps(steps, report);
  } finally {
    await cluster.close();
    await guard.close();
  }
}

class StuckCluster {
  readonly #nodes: ProgramNodes<string>;
  readonly #cause: Cause;
  readonly #options: present.ConnectOptions;
  /** The ids of the documents whose commands were acknowledged. */
  #acknowledged: number[] = [];
  #client: present.HoldfastClient | undefined = undefined;

  constructor(nodes: ProgramNodes<string>, cause: Cause) {
    this.#nodes = nodes;
    this.#cause = cause;
    const endpoints = IDS.map((id) => nodes.addressOf(id));
    this.#options = { endpoints, requestTimeout: '30s', ...ADMIN };
  }

  async getStuck(build: Build): Promise<void> {
    await this.#startAll(build);
    const release = (await import(entryOf(build))) as Release;
    const guest = await release.connect({ endpoints: this.#options.endpoints });
    const { access } = guest.registry;
    await access.addUser(ADMIN.user, { roles: ['root'], password: ADMIN.password });
    await guest.close();
    const client = (this.#client = await release.connect(this.#options));
    // The transaction stops a node only where its permissions are checked.
    await client.registry.access.close();
    const stop = new AbortController();
    const { signal } = stop;
    setMaxListeners(0, signal);
    const documents = client.machine(documentsOf(release));
    const propose = async (command: DocumentCommand): Promise<void> => {
      await documents.propose(command, { signal });
      if ('id' in command) this.#acknowledged.push(command.id);
    };
    await client.registry.put('template', TEMPLATE);
    await client.registry.put('words', 'out of memory');
    for (const id of EARLIER) await propose({ type: 'copy', id, from: 'template' });
    const calls = Promise.allSettled(this.#cause.send({ release, client, signal, propose }));
    await this.#majorityEnds().finally(() => stop.abort());
    await calls;
    await client.close();
  }

  async staysStuck(build: Build): Promise<void> {
    for (const id of IDS) this.#nodes.start(id, entryOf(build));
    await this.#majorityEnds();
  }

  async start(build: Build): Promise<void> {
    await this.#startAll(build);
    this.#client = await present.connect(this.#options);
  }

  async check(): Promise<void> {
    const { registry } = this.#client!;
    assert.equal((await registry.get('template'))?.text(), TEMPLATE);
    assert.equal((await registry.get('words'))?.text(), 'out of memory');
    for (let from = 0; from <= LATER; from += QUERIED) {
      const ids = Array.from({ length: QUERIED }, (_, i) => from + i);
      const lengths = await this.#documents.query(ids);
      for (const [at, id] of ids.entries()) {
        if (lengths[at] === 0 && !this.#acknowledged.includes(id)) continue;
        const document = id % 2 === 0 ? TEMPLATE : { text: TEMPLATE };
        assert.equal(lengths[at], JSON.stringify(document).length, `document ${id}`);
      }
    }
    const { members } = await this.#client!.verify({ timeout: 2 * PATIENCE_MS });
    assert.deepEqual(
      members.map(({ state, note }) => (state === 'equal' ? state : `${state}: ${note}`)),
      IDS.map(() => 'equal'),
    );
  }

  async rejectsGrowth(): Promise<void> {
    await assert.rejects(this.#makeOne(), { code: 'state-full' });
  }

  async restartFromSnapshot(build: Build): Promise<void> {
    const { appliedIndex } = (await this.#nodes.statusOf('a'))!;
    this.#nodes.signal('a', 'SIGUSR2');
    await this.#nodes.until('a snapshot', async () => {
      return ((await this.#nodes.statusOf('a'))?.snapshotIndex ?? 0) >= appliedIndex;
    });
    await this.#nodes.restart('a', entryOf(build), 'SIGKILL');
    await this.check();
  }

  async goesOn(): Promise<void> {
    await this.#client!.raiseLevel();
    await this.#documents.propose({ type: 'remove', below: BURST });
    await this.#nodes.until('a new document', () =>
      this.#makeOne().then(
        () => true,
        (error: present.HoldfastError) => error.code !== 'state-full' && Promise.reject(error),
      ),
    );
    this.#acknowledged = [...EARLIER, LATER];
    await this.check();
  }

  async close(): Promise<void> {
    await this.#client?.close();
    await this.#nodes.stop();
  }

  get #documents(): Documents {
    return this.#client!.machine(documentsOf(present));
  }

  #makeOne(): Promise<unknown> {
    return this.#documents.propose({ type: 'copy', id: LATER, from: 'template' });
  }

  async #startAll(build: Build): Promise<void> {
    for (const id of IDS) this.#nodes.start(id, entryOf(build));
    for (const id of IDS) await this.#nodes.ready(id);
  }

  /** The last node may never learn that the entry is committed, and is killed. */
  async #majorityEnds(): Promise<void> {
    const isStopped = (id: string): boolean =>
      this.#cause.lastWords.test(this.#nodes.outputIfEnded(id) ?? '');
    await this.#nodes.until('most nodes to end', () => IDS.filter(isStopped).length >= 2);
    for (const id of IDS) await this.#nodes.end(id, 'SIGKILL');
  }
}
