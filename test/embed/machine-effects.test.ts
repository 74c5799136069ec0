/** Effects of state machines beside the registry, on nodes of a small cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  connect,
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  ofType,
  type EffectCall,
} from '../../src/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';

const mails = defineStateMachine({
  name: 'mails',
  effect: ofType<string>(),
  state: () => ({ asked: 0 }),
  apply(state, { to }: { readonly to: readonly string[] }, { effect }) {
    for (const one of to) effect(one);
    if (to.includes('nobody')) throw new Error('nobody has no address');
    state.asked += to.length;
  },
});
const calls = defineStateMachine({
  name: 'calls',
  effect: ofType<string>(),
  state: () => ({}),
  apply(_state, number: string, { effect }) {
    effect(number);
  },
});
const machines = { mails, calls };
/** A busy machine must not change the leader before the test does. */
const settings = { ...SETTINGS, electionTimeoutMs: 400 };

const idsOf = (all: readonly EffectCall<string>[]): string[] => all.map(({ id }) => id).toSorted();

test('[SM-80] the leader hands out the effects of each machine until they succeed', async () => {
  await using cluster = await startCluster(() => ({ machines, settings }));
  const leader = await cluster.leader();
  const done: string[] = [];
  const handling = cluster.nodes.flatMap((node) => [
    node.machine(mails).effects(
      (to, { attempt }) => {
        if (to === 'busy' && attempt < 3) throw new Error('try again');
        done.push(`${node.id} mails ${to}`);
      },
      { onError: () => undefined },
    ),
    node.machine(calls).effects((number) => void done.push(`${node.id} calls ${number}`)),
  ]);
  {
    await using client = await connect({ endpoints: cluster.endpoints });
    await client.machine(mails).propose({ to: ['busy', 'Ann'] });
    await assert.rejects(client.machine(mails).propose({ to: ['Bob', 'nobody'] }), /no address/);
    await client.machine(calls).propose('112');
  }
  await until('all effects', () => done.length === 3);
  const { id } = leader;
  assert.deepEqual(done.toSorted(), [`${id} calls 112`, `${id} mails Ann`, `${id} mails busy`]);
  for (const node of cluster.nodes) {
    const open = async () => await node.machine(mails).pendingEffects();
    await until('the acknowledgement', async () => (await open()).length === 0);
  }
  await Promise.all(cluster.nodes.map((node) => node.stop()));
  await Promise.all(handling);
});

test('[SM-81] the next leader hands out the open effects, also after a restart', async () => {
  const stores = new Map(['a', 'b', 'c'].map((id) => [id, new MemoryLogStore()]));
  const optionsOf = (id: string) => ({ machines, settings, store: stores.get(id)! });
  let addresses: readonly string[];
  const first: EffectCall<string>[] = [];
  const second: EffectCall<string>[] = [];
  {
    await using cluster = await startCluster(optionsOf);
    addresses = cluster.endpoints;
    const leader = await cluster.leader();
    void leader.machine(mails).effects(async (_to, one) => {
      first.push(one);
      await new Promise((_resolve, reject) => {
        one.signal.addEventListener('abort', () => reject(new Error('no longer the leader')));
      });
    });
    await leader.machine(mails).propose({ to: ['Ann', 'Bob'] });
    await until('both at the first leader', () => first.length === 2);
    const next = cluster.nodes.find((node) => node !== leader)!;
    void next.machine(mails).effects(async (to, one) => {
      second.push(one);
      if (to === 'Bob') throw new Error('Bob is away');
    });
    await leader.transfer(next.id);
    await until('both at the second leader', () => new Set(idsOf(second)).size === 2);
    assert.ok(first.every(({ signal }) => signal.aborted));
    assert.deepEqual([...new Set(idsOf(second))], idsOf(first));
    const open = async () => await next.machine(mails).pendingEffects();
    await until('one acknowledgement', async () => (await open()).length === 1);
  }
  const third: EffectCall<string>[] = [];
  await using cluster = await startCluster(optionsOf, addresses);
  for (const node of cluster.nodes) {
    void node.machine(mails).effects((_to, one) => void third.push(one));
  }
  await until('the open one', () => third.length > 0);
  await cluster.nodes[0]!.machine(mails).propose({ to: ['Eve'] });
  await until('a new one', () => third.length > 1);
  const bob = first.find(({ effect }) => effect === 'Bob');
  assert.deepEqual(
    third.map(({ effect }) => effect),
    ['Bob', 'Eve'],
  );
  assert.equal(third[0]?.id, bob?.id);
});

test('[SM-82] a node that was installed anew hands out the effects of its new state', async () => {
  await using cluster = await startCluster(() => ({ machines, settings }));
  const leader = await cluster.leader();
  const node = cluster.nodes.find((one) => one !== leader)!;
  const done: string[] = [];
  void node.machine(mails).effects((to) => void done.push(to));
  await leader.machine(mails).propose({ to: ['Ann'] });
  await leader.reinstall(node.id, { timeout: '20s' });
  await leader.transfer(node.id);
  await until('the open one', () => done.length === 1);
  await leader.machine(mails).propose({ to: ['Bob'] });
  await until('a new one', () => done.length === 2);
  assert.deepEqual(done, ['Ann', 'Bob']);
});

function ignore(): void {}

test('[SM-83] a node has one handler for each machine, and only for its own machines', async () => {
  const options = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore(), settings };
  await using node = await Holdfast.start({ ...options, machines });
  const stop = new AbortController();
  const handling = node.machine(mails).effects(ignore, { signal: stop.signal });
  await assert.rejects(node.machine(mails).effects(ignore), /already has an effect handler/);
  stop.abort();
  await handling;
  const other = defineStateMachine({ name: 'mails', state: () => ({}), apply: () => undefined });
  await assert.rejects(node.machine(other).effects(ignore), /runs a different state machine: give/);
});

test('[SM-84] a node that is stopped first finishes the effects that it has begun', async () => {
  const store = new MemoryLogStore();
  const options = { id: 'a', listen: '127.0.0.1:0', store, settings, machines };
  const handed: string[] = [];
  const handler = async (to: string): Promise<void> => {
    handed.push(to);
    await sleep(20);
  };
  const all = Array.from({ length: 40 }, (_, i) => `${i}`);
  const node = await Holdfast.start(options);
  const handling = node.machine(mails).effects(handler, { concurrency: 4 });
  await node.machine(mails).propose({ to: all });
  await until('some effects', () => handed.length >= 8);
  const before = handed.length;
  await node.stop();
  await handling;
  assert.ok(handed.length <= before + 4, `${before} at the stop, ${handed.length} at the end`);
  await using next = await Holdfast.start({ ...options, listen: node.address });
  void next.machine(mails).effects(handler);
  await until('all effects', () => handed.length >= all.length);
  await sleep(50);
  assert.deepEqual(handed, all);
});
