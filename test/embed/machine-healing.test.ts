/** Follows the words of each message about a diverged machine, and ends with a healthy cluster. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  connect,
  defineStateMachine,
  FileLogStore,
  Holdfast,
  StateMap,
  type HoldfastNode,
} from '../../src/index.ts';
import { formatMetrics } from '../../src/metrics/index.ts';
import { freeAddresses, SETTINGS, until } from './support/cluster.ts';
import { Service } from './support/replicas.ts';

const ordersWith = (fee: (amount: number) => number) =>
  defineStateMachine({
    name: 'orders',
    state: () => ({
      prices: new StateMap<number, number>(),
      notes: new StateMap<number, string>(),
    }),
    apply({ prices, notes }, amount: number) {
      prices.set(prices.size, amount + fee(amount));
      notes.set(notes.size, 'x'.repeat(1000));
    },
    query: ({ prices }) => [...prices.values()],
  });
const [right, edited, random] = [ordersWith(() => 1), ordersWith(() => 2), ordersWith(Math.random)];
type Orders = typeof right;

const LOCAL = { consistency: 'local' } as const;
const RESTART = /give all nodes the same deterministic code and the same Node\.js, then restart/;

/** Nodes with stores on disk, each of which can be restarted with other code. */
class Cluster implements AsyncDisposable {
  readonly nodes = new Map<string, HoldfastNode>();
  readonly #path = mkdtempSync(join(tmpdir(), 'holdfast-healing-'));
  #peers: Record<string, string> = {};
  #more = {};

  /** `a` leads. With `stopTimeoutMs: 1` a node stops without a snapshot, as if it had crashed. */
  async begin(ids: string, code: (id: string) => Orders, settings = {}): Promise<this> {
    const addresses = await freeAddresses(ids.length);
    this.#peers = Object.fromEntries(addresses.map((address, i) => [ids[i]!, address]));
    this.#more = settings;
    await Promise.all(Object.keys(this.#peers).map((id) => this.start(id, code(id))));
    await until('the machine', () =>
      this.node('a')
        .machine(right)
        .query()
        .then(Boolean, () => false),
    );
    await this.node('a').transfer('a');
    return this;
  }

  node(id: string): HoldfastNode {
    return this.nodes.get(id)!;
  }

  async start(id: string, orders: Orders): Promise<void> {
    const settings = {
      ...SETTINGS,
      electionTimeoutMs: 1000,
      snapshotChunkBytes: 1024,
      ...this.#more,
    };
    const store = new FileLogStore({ path: join(this.#path, id) });
    const options = { id, peers: this.#peers, store, settings, http: true, log: () => undefined };
    this.nodes.set(id, await Holdfast.start({ ...options, machines: { orders } }));
  }

  async restart(id: string, orders: Orders, { isEmptied = false } = {}): Promise<void> {
    await this.node(id).stop();
    if (isEmptied) rmSync(join(this.#path, id), { recursive: true });
    await this.start(id, orders);
  }

  async order(...amounts: number[]): Promise<void> {
    for (const amount of amounts) await this.node('a').machine(right).propose(amount);
  }

  /** Waits until the node has diverged, and returns the message with which it rejects calls. */
  async messageOf(id: string): Promise<string> {
    const node = this.node(id);
    await until(`${id} to diverge`, () => /diverged/.test(node.status().machineFault ?? ''));
    const response = await fetch(`http://${node.address}/readyz`);
    assert.match(await response.text(), /\[-\]machines failed: it has a machine that diverged/);
    assert.deepEqual([response.status, node.status().ready], [503, false]);
    return node.machine(right).query(undefined, LOCAL).then(String, String);
  }

  /** All nodes are ready, serve these prices, take a further command, and have equal states. */
  async isHealthy(prices: readonly number[]): Promise<void> {
    for (const [id, node] of this.nodes) {
      await until(`${id} to be ready`, () => node.status().ready === true);
      assert.deepEqual(await node.machine(right).query(), prices);
    }
    await this.order(100);
    await sleep(400);
    await using client = await connect({ endpoints: Object.values(this.#peers) });
    const { members } = await client.verify();
    assert.deepEqual(new Set(members.map(({ state }) => state)), new Set(['equal']));
    for (const node of this.nodes.values()) assert.equal(node.status().machineFault, undefined);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.stop()));
    rmSync(this.#path, { recursive: true, force: true });
  }
}

const commandsOf = (node: HoldfastNode): number =>
  Number(
    /machine_commands_total\{machine="orders"\} (\d+)/.exec(formatMetrics(node.metrics()))![1],
  );

describe('with a leader that serves the machine', { concurrency: 2 }, () => {
  test('[SM-853] [SM-855] an edit stops a deploy at once, and is rolled back', async () => {
    await using cluster = await new Cluster().begin('abc', () => right);
    await cluster.order(10);
    assert.deepEqual(await cluster.node('b').machine(right).query(), [11]);
    await cluster.restart('b', edited);
    await cluster.order(20);
    assert.match(await cluster.messageOf('b'), RESTART);
    await sleep(2000);
    assert.equal(cluster.node('b').status().ready, false);
    await cluster.restart('b', right);
    await cluster.isHealthy([11, 21]);
  });

  test("[SM-852] [SM-855] after randomness, restarted nodes get the leader's state", async () => {
    await using cluster = await new Cluster().begin('abc', () => random);
    await cluster.order(10, 20, 30);
    const prices = await cluster.node('a').machine(right).query();
    for (const id of 'bc') assert.match(await cluster.messageOf(id), RESTART);
    for (const id of 'abc') await cluster.restart(id, right);
    await cluster.isHealthy(prices);
  });

  test('[SM-855] all nodes get the results of a leader with edited code', async () => {
    await using cluster = await new Cluster().begin('abc', (id) => (id === 'a' ? edited : right));
    await cluster.order(10);
    for (const id of 'bc') assert.match(await cluster.messageOf(id), RESTART);
    for (const id of 'abc') await cluster.restart(id, right);
    await cluster.isHealthy([12]);
  });

  test('[SM-852] after crashes, both followers get the state while writes continue', async () => {
    await using cluster = await new Cluster().begin('abc', () => right, { stopTimeoutMs: 1 });
    await cluster.order(10, 20, 30);
    const done = new AbortController();
    const writing = (async () => {
      while (!done.signal.aborted) await cluster.node('a').registry.put('key', 'value');
    })();
    // Only the old commands have other results.
    const forgetful = ordersWith((amount) => (amount < 100 ? 0 : 1));
    for (const id of 'bc') await cluster.restart(id, forgetful);
    await cluster.isHealthy([11, 21, 31]).finally(() => done.abort());
    await writing;
    for (const id of 'bc') assert.ok(commandsOf(cluster.node(id)) > 1, 'it replayed its log');
  });

  test('[SM-852] an empty node applies no old command', async () => {
    await using cluster = await new Cluster().begin('abc', () => right);
    await cluster.order(10, 20);
    await cluster.restart('b', right, { isEmptied: true });
    await cluster.isHealthy([11, 21]);
    assert.equal(commandsOf(cluster.node('b')), 1);
  });

  test('[SM-855] an empty data directory helps, as the message of level 4 says', async () => {
    await using cluster = await new Cluster().begin('abc', () => random);
    await cluster.order(10);
    const prices = await cluster.node('a').machine(right).query();
    for (const id of 'bc') await cluster.messageOf(id);
    await cluster.restart('a', right);
    for (const id of 'bc') {
      await until('a to lead', () => cluster.node('a').status().role === 'leader');
      await cluster.restart(id, right, { isEmptied: true });
      await until(`${id} to be ready`, () => cluster.node(id).status().ready === true);
    }
    await cluster.isHealthy(prices);
  });
});

describe('without one', { concurrency: 2 }, () => {
  for (const remedy of ['the earlier code', 'accept']) {
    test(`[SM-855] if no node serves the machine, ${remedy} helps`, async () => {
      await using cluster = await new Cluster().begin('abc', () => right, { stopTimeoutMs: 1 });
      await cluster.order(10);
      await sleep(500);
      await cluster.node('a').registry.put('key', 'value');
      await Promise.all([...cluster.nodes.values()].map((node) => node.stop()));
      await Promise.all(['a', 'b', 'c'].map((id) => cluster.start(id, edited)));
      for (const id of 'abc') {
        const words = /If none does, restart with the earlier code.* machine accept orders`/;
        assert.match(await cluster.messageOf(id), words);
      }
      if (remedy === 'accept') await cluster.node('b').machine(right).accept();
      else for (const id of 'abc') await cluster.restart(id, right);
      await cluster.isHealthy([remedy === 'accept' ? 12 : 11]);
    });
  }
});

describe('replicas', { concurrency: 2 }, () => {
  test('[SM-851] [SM-852] a new replica with edited code gets the state', async () => {
    await using service = new Service({ machines: { orders: right } });
    const old = await service.startMany(3);
    await old[0]!.machine(right).propose(10);
    for (const node of old) {
      await service.start({ machines: { orders: edited } });
      await service.stop([node]);
    }
    for (const node of service.running) assert.deepEqual(await node.machine(right).query(), [11]);
  });

  test('[SM-853] a new replica with other rules does not become ready', async () => {
    await using service = new Service({ machines: { orders: right } });
    const [first] = await service.startMany(3);
    let isStarted = false;
    void service.start({ machines: { orders: edited } }).then(
      () => (isStarted = true),
      () => undefined,
    );
    const hasDiverged = () => service.log.some((line) => /did something else/.test(line));
    for (; !hasDiverged(); await sleep(20)) await first!.machine(right).propose(10);
    await sleep(2000);
    assert.equal(isStarted, false);
  });

  test('[SM-855] a sole replica that has diverged starts, so that it can accept', async (t) => {
    const path = mkdtempSync(join(tmpdir(), 'holdfast-healing-'));
    t.after(() => rmSync(path, { recursive: true, force: true }));
    const [listen] = await freeAddresses(1);
    await using service = new Service({
      voters: 1,
      settings: { stopTimeoutMs: 1 },
    });
    const start = (orders: Orders) =>
      service.start({ listen: listen!, machines: { orders }, store: new FileLogStore({ path }) });
    const first = await start(right);
    await first.machine(right).propose(10);
    await sleep(500);
    await service.stop([first], { handOver: 0 });
    const second = await start(edited);
    await assert.rejects(second.machine(right).query(), { code: 'wrong-version' });
    await second.machine(right).accept();
    assert.deepEqual(await second.machine(right).query(), [12]);
  });
});

const pretend = (value: string) => Object.defineProperty(process.versions, 'node', { value });

test('[SM-855] the message names another version of Node.js', async () => {
  await using cluster = await new Cluster().begin('abc', () => right);
  const { node: version } = process.versions;
  const own = Number.parseInt(version, 10);
  pretend('99.0.0');
  await cluster.restart('b', edited).finally(() => pretend(version));
  await cluster.order(10);
  const words = `that node ran Node.js ${own} and this one runs Node.js 99`;
  assert.match(await cluster.messageOf('b'), new RegExp(words));
  await cluster.restart('b', right);
  await cluster.isHealthy([11]);
});
