/** The runbook "An entry stops every node", followed on three processes. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { fileURLToPath } from 'node:url';
import { connect, defineStateMachine } from '../../src/index.ts';
import { runCli, startCli, type RunningCli } from '../cli/run-cli.ts';
import { freePorts } from '../support/ports.ts';
import type { ExitingNodeOptions } from './exiting-node.ts';

const IDS = ['a', 'b', 'c'];
const EXITING_NODE = fileURLToPath(new URL('exiting-node.js', import.meta.url));

/** Three processes, of which `start` starts one. */
class Processes {
  readonly #start: (id: string, args: readonly string[]) => RunningCli;
  nodes: RunningCli[] = [];

  constructor(t: TestContext, start: (id: string, args: readonly string[]) => RunningCli) {
    this.#start = start;
    t.after(() => this.stop());
  }

  /** Returns what each has printed. */
  async stop(): Promise<string[]> {
    for (const node of this.nodes) node.kill('SIGKILL');
    return await Promise.all(this.nodes.map(async ({ result }) => (await result).stdout));
  }

  async restart(...args: readonly string[]): Promise<void> {
    await this.stop();
    this.nodes = IDS.map((id) => this.#start(id, args));
  }

  async printed(line: RegExp): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.printed(line)));
  }
}

async function prepare(t: TestContext): Promise<{ root: string; peers: Record<string, string> }> {
  const root = await mkdtemp(join(tmpdir(), 'holdfast-runbook-'));
  t.after(() => rm(root, { recursive: true, maxRetries: 10 }));
  const ports = await freePorts(IDS.length);
  return { root, peers: Object.fromEntries(IDS.map((id, i) => [id, `127.0.0.1:${ports[i]}`])) };
}

function lastToken(log: string, throughIndex = Infinity): string {
  const tokens = Array.from(log.matchAll(/debug applies (\S+)/g), ([, token]) => token!);
  return tokens.findLast((token) => Number.parseInt(token, 10) <= throughIndex) ?? assert.fail(log);
}

test('[SKIP-10] the last debug line names an entry that ends the process', async (t) => {
  const { root, peers } = await prepare(t);
  let more: Partial<ExitingNodeOptions> = {};
  const cluster = new Processes(t, (id) => {
    const options: ExitingNodeOptions = { id, peers, path: join(root, id), ...more };
    return startCli([JSON.stringify(options)], '', EXITING_NODE);
  });
  const firstEnd = (): RunningCli['result'] => Promise.race(cluster.nodes.map((n) => n.result));
  await cluster.restart();
  await cluster.printed(/ [abc] is the leader in term/);
  await using client = await connect({ endpoints: Object.values(peers) });
  const words = client.machine(
    defineStateMachine({
      name: 'words',
      state: () => ({ all: [] as readonly string[] }),
      apply: (_state, _word: string) => undefined,
      query: ({ all }) => all,
    }),
  );
  await words.propose('first');
  const batch = ['before', 'exit', 'after'].map((word) => words.propose(word, { timeout: '90s' }));
  const results = Promise.allSettled(batch);
  assert.equal((await firstEnd()).code, 9);

  more = { logLevel: 'debug' };
  await cluster.restart();
  more = { skipEntries: [lastToken((await firstEnd()).stdout)] };
  await cluster.restart();
  await cluster.printed(/no longer needs skipEntries/);
  more = {};
  await cluster.restart();
  await cluster.printed(/ [abc] is the leader in term/);
  const statuses = (await results).map(({ status }) => status);
  assert.deepEqual(statuses, ['fulfilled', 'rejected', 'fulfilled']);
  assert.deepEqual(await words.query(undefined, { timeout: '30s' }), ['first', 'before', 'after']);
});

test('[SKIP-1] [SKIP-9] serve and recover take --skip-entry', async (t) => {
  const { root, peers } = await prepare(t);
  const list = IDS.map((id) => `${id}=${peers[id]}`).join(',');
  const cluster = new Processes(t, (id, args) => {
    const nodeFlags = ['--listen', peers[id]!, '--store', 'file', '--data', join(root, id)];
    return startCli(['serve', '--id', id, '--peers', list, ...nodeFlags, ...args]);
  });
  const holdfast = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await runCli([
      ...args,
      '--endpoints',
      Object.values(peers).join(','),
    ]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  await cluster.restart();
  await cluster.printed(/ serves /);
  await holdfast('status', '--wait', '30s');
  // The registry has no known poison, so an ordinary put stands in for it.
  const client = await connect({ endpoints: Object.values(peers) });
  await client.registry.put('poison', 'x');
  const commitIndex = Math.max(...(await client.status()).map((one) => one.status!.commitIndex));
  await client.close();
  await holdfast('put', 'kept', 'y');
  await holdfast('status', '--wait', '30s');
  await cluster.stop();

  const recover = ['recover', '--data', join(root, 'a')];
  const traced = (await runCli([...recover, '--verbose'])).stderr;
  const token = lastToken(traced, commitIndex);
  const recovered = await runCli([...recover, '--skip-entry', token]);
  assert.deepEqual([recovered.code, recovered.stderr.includes(`error skips ${token}`)], [0, true]);

  await cluster.restart('--skip-entry', token);
  await cluster.printed(/no longer needs skipEntries/);
  await cluster.restart();
  await cluster.printed(/ serves /);
  const statuses = JSON.parse(await holdfast('status', '--wait', '30s', '-w', 'json')) as {
    skippedEntries: string[];
  }[];
  assert.deepEqual(
    statuses.map(({ skippedEntries }) => skippedEntries),
    IDS.map(() => [token]),
  );
  const changes = await holdfast('changes');
  assert.match(changes, new RegExp(`skipped entry ${token}`));
  assert.deepEqual([changes.includes('kept'), changes.includes('poison')], [true, false]);
  await holdfast('verify');
});
