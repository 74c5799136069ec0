/**
 * Starts this build on the stores of clusters in which every node of release 0.3.0 has crashed at
 * one entry of the log, and again after a restart.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { Guard } from '../../../jepsen-lite/real/guard.ts';
import * as present from '../../../src/index.ts';
import { entryOf, run, type Build } from '../builds.ts';
import type { Finding } from '../findings.ts';
import { runSteps, type NamedStep } from '../named-steps.ts';
import { ProgramNodes } from '../program-nodes.ts';
import { documentsOf, type Documents } from './documents.ts';

interface Cause {
  readonly name: string;
  /** In `stores/`. It has each node's store, and the ids of the acknowledged documents. */
  readonly archive: string;
  /** Whether the state is beyond its limit afterwards. */
  readonly fillsState: boolean;
}

export const CAUSES: readonly Cause[] = [
  {
    name: 'a nested transaction of 150,000 deletes',
    archive: 'nested-transaction.tar.gz',
    fillsState: false,
  },
  {
    name: 'the words "out of memory" in a key',
    archive: 'out-of-memory-text.tar.gz',
    fillsState: false,
  },
  { name: 'a burst of commands that outgrows the heap', archive: 'burst.tar.gz', fillsState: true },
];

const MAIN = new URL('./node-main.js', import.meta.url);
const IDS = ['a', 'b', 'c'];
const ADMIN = { user: 'ops', password: 'the password of ops' };
/** The heap with which the nodes have crashed. */
const HEAP_MIB = 96;
/** Three nodes apply, save and restore 150 MB each. */
const PATIENCE_MS = 120_000;
const TEMPLATE = 'x'.repeat(150_000);
const BURST = 1000;
/** The documents that were made before the entry. Those of the burst have lower ids. */
const EARLIER = [BURST, BURST + 1];
const LATER = BURST + 2;
/** Documents per query. */
const QUERIED = 20;

export async function startStuck(
  cause: Cause,
  { to, directory }: { readonly to: Build; readonly directory: string },
  report: (finding: Finding) => void,
): Promise<void> {
  const guard = Guard.start(directory);
  const execArgv = [`--max-old-space-size=${HEAP_MIB}`];
  const options = { guard, directory, main: MAIN, initialMembers: IDS, later: [], execArgv };
  const nodes = await ProgramNodes.prepare<string>({ ...options, patienceMs: PATIENCE_MS });
  run('tar', ['-xzf', resolve('test/upgrade/stuck/stores', cause.archive)], directory);
  const acknowledged = readFileSync(join(directory, 'acknowledged.json'), 'utf8');
  const cluster = new StuckCluster(nodes, JSON.parse(acknowledged) as number[]);
  const beyondLimit: readonly NamedStep[] = [
    ['the full state rejects growth', () => cluster.rejectsGrowth()],
    ['a node restores its snapshot of that state', () => cluster.restartFromSnapshot(to)],
  ];
  const steps: readonly NamedStep[] = [
    [`${to.name} starts on the stores of 0.3.0`, () => cluster.start(to)],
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
  readonly #options: present.ConnectOptions;
  /** The ids of the documents whose commands were acknowledged. */
  #acknowledged: readonly number[];
  #client: present.HoldfastClient | undefined = undefined;

  constructor(nodes: ProgramNodes<string>, acknowledged: readonly number[]) {
    this.#nodes = nodes;
    this.#acknowledged = acknowledged;
    const endpoints = IDS.map((id) => nodes.addressOf(id));
    this.#options = { endpoints, requestTimeout: '30s', ...ADMIN };
  }

  async start(build: Build): Promise<void> {
    for (const id of IDS) this.#nodes.start(id, entryOf(build));
    for (const id of IDS) await this.#nodes.ready(id);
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
}
