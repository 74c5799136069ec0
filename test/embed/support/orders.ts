/** A cluster with the machine `orders`, whose nodes may run different code. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import {
  connect,
  defineStateMachine,
  FileLogStore,
  Holdfast,
  ofType,
  StateMap,
  type HoldfastNode,
  type StateMachineDefinition,
} from '../../../src/index.ts';
import { until } from '../../support/until.ts';
import { freeAddresses } from '../../support/ports.ts';
import { SETTINGS } from './cluster.ts';

export type Orders = StateMachineDefinition<number, void, undefined, number[], never>;

export const ordersWith = (fee: (amount: number) => number): Orders =>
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
/** Has the state of `right`, but also emits an event, which takes a revision. */
export const emitting: Orders = defineStateMachine({
  name: 'orders',
  event: ofType<number>(),
  state: () => ({ prices: new StateMap<number, number>(), notes: new StateMap<number, string>() }),
  apply({ prices, notes }, amount: number, { emit }) {
    prices.set(prices.size, amount + 1);
    notes.set(notes.size, 'x'.repeat(1000));
    emit(amount);
  },
  query: ({ prices }) => [...prices.values()],
}) as unknown as Orders;
export const right: Orders = ordersWith(() => 1);
export const edited: Orders = ordersWith(() => 2);
export const random: Orders = ordersWith(Math.random);

const LOCAL = { consistency: 'local' } as const;

/** Nodes with stores on disk, each of which can be restarted with other code. */
export class Cluster implements AsyncDisposable {
  readonly nodes: Map<string, HoldfastNode> = new Map();
  readonly #path = mkdtempSync(join(tmpdir(), 'holdfast-healing-'));
  readonly log: string[] = [];
  readonly #stores = new Map<string, FileLogStore>();
  #peers: Record<string, string> = {};
  #more = {};

  /** `a` leads. With `stopTimeoutMs: 1` a node stops without a snapshot, as if it had crashed. */
  async begin(ids: string, code: (id: string) => Orders, settings: object = {}): Promise<this> {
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
    await until('a to lead', () =>
      this.node('a')
        .transfer('a')
        .then(
          () => true,
          () => false,
        ),
    );
    return this;
  }

  /** Like `begin`, but nodes that diverge stay so: see `withholdState`. */
  async beginStuck(...args: Parameters<Cluster['begin']>): Promise<this> {
    return (await this.begin(...args)).withholdState();
  }

  get endpoints(): string[] {
    return Object.values(this.#peers);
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
    this.#stores.set(id, store);
    const options = {
      id,
      peers: this.#peers,
      store,
      settings,
      http: true,
      etcd: true,
      log: (level: string, line: string) => void this.log.push(`${id} ${level} ${line}`),
    };
    this.nodes.set(id, await Holdfast.start({ ...options, machines: { orders } }));
  }

  async restart(
    id: string,
    orders: Orders,
    { isEmptied = false }: { isEmptied?: boolean } = {},
  ): Promise<void> {
    await this.node(id).stop();
    if (isEmptied) rmSync(join(this.#path, id), { recursive: true });
    await this.start(id, orders);
  }

  /** One snapshot of `a` fails. Until the next, diverged followers cannot fetch its state. */
  async withholdState(): Promise<this> {
    const store = this.#stores.get('a')!;
    await this.node('a').registry.put('unsaved', '');
    const failing = mock.method(store, 'saveSnapshot', () => Promise.reject(new Error('no space')));
    await assert.rejects(this.node('a').saveSnapshot(), /no space/);
    failing.mock.restore();
    return this;
  }

  async order(...amounts: number[]): Promise<void> {
    for (const amount of amounts) await this.node('a').machine(right).propose(amount);
  }

  /** Waits until the node has diverged, and returns the message with which it rejects calls. */
  async messageOf(id: string): Promise<string> {
    const node = this.node(id);
    await until(`${id} to diverge`, () => /diverged/.test(node.status().machineFault ?? ''));
    const response = await fetch(`http://${node.address}/readyz`);
    assert.match(
      await response.text(),
      /\[-\]machines failed: it has a state machine that diverged/,
    );
    assert.deepEqual([response.status, node.status().ready], [503, false]);
    return node.machine(right).query(undefined, LOCAL).then(String, String);
  }

  /** Waits until the node has logged a divergence, and serves these prices by itself. */
  async repaired(id: string, prices: readonly number[]): Promise<void> {
    const isWarning = (line: string) => line.startsWith(`${id} `) && /diverged from/.test(line);
    await until(`${id} to diverge`, () => this.log.some(isWarning));
    const served = () => this.node(id).machine(right).query(undefined, LOCAL).catch(String);
    await until(`the state on ${id}`, async () => isDeepStrictEqual(await served(), prices));
  }

  /** All nodes are ready, serve these prices, take a further command, and have equal states. */
  async isHealthy(prices: readonly number[]): Promise<void> {
    for (const [id, node] of this.nodes) {
      await until(`${id} to be ready`, () => node.status().ready === true);
      assert.deepEqual(await node.machine(right).query(), prices);
    }
    await this.order(100);
    await sleep(400);
    await using client = await connect({ endpoints: this.endpoints });
    const { members } = await client.verify();
    assert.deepEqual(new Set(members.map(({ state }) => state)), new Set(['equal']));
    for (const node of this.nodes.values()) {
      // A node that has just fetched the state reports its comparison for a moment.
      await until('the comparison', () => !node.status().machineFault?.includes('is briefly'));
      assert.equal(node.status().machineFault, undefined);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.nodes.values()].map((node) => node.stop()));
    rmSync(this.#path, { recursive: true, force: true });
  }
}
