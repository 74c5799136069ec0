/** State machines of users beside the registry, on nodes and from clients. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  connect,
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  restoreBackup,
  saveBackup,
  StateMap,
  type HoldfastError,
} from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';
import { failure as errorOf } from './support/failure.ts';
import { startBehindProxies } from './support/losing-proxy.ts';

async function failure(call: Promise<unknown>, code: string): Promise<HoldfastError> {
  const error = await errorOf(call);
  assert.equal(error.code, code, error.message);
  return error;
}

const counters = defineStateMachine({
  name: 'counters',
  state: () => ({ sums: new StateMap<string, number>() }),
  apply({ sums }, { name, by }: { readonly name: string; readonly by: number }) {
    if (by === 0) throw new Error('by nothing');
    const sum = (sums.get(name) ?? 0) + by;
    sums.set(name, sum);
    return sum;
  },
  query: ({ sums }, name: string) => sums.get(name) ?? 0,
});
const last = defineStateMachine({
  name: 'last',
  state: () => ({ text: '' }),
  apply(state, text: string) {
    state.text = text;
  },
  query: ({ text }) => text,
});
const machines = { counters, last };

test('[SM-56] every node and every client reaches the machines beside the registry', async () => {
  await using cluster = await startCluster(() => ({ machines }));
  await using client = await connect({ endpoints: cluster.endpoints });
  const callers = [...cluster.nodes, client];
  for (const [at, caller] of callers.entries()) {
    const { result, index } = await caller.machine(counters).propose({ name: 'a', by: 1 });
    assert.equal(result, at + 1);
    assert.ok(index > 0);
    await caller.machine(last).propose(`caller ${at}`);
  }
  for (const caller of callers) {
    assert.equal(await caller.machine(counters).query('a'), callers.length);
    assert.equal(await caller.machine(last).query(), 'caller 3');
  }
  const { modRevision } = await client.registry.put('key', 'value');
  const { answer: response, revision } = await client.machine(counters).read('a');
  assert.deepEqual([response, revision], [callers.length, modRevision]);
  const thrown = await failure(
    client.machine(counters).propose({ name: 'a', by: 0 }),
    'invalid-command',
  );
  assert.match(thrown.message, /"counters" threw: by nothing/);
  const unknown = defineStateMachine({
    name: 'unknown',
    state: () => ({}),
    apply: (_, by: number) => by,
  });
  await failure(client.machine(unknown).propose(1), 'no-such-machine');
});

test('[SM-57] a command counts once, though results are lost and the leader changes', async () => {
  await using cluster = await startBehindProxies({ machines });
  await using client = await connect({ endpoints: cluster.endpoints });
  const machine = client.machine(counters);
  const results: number[] = [];
  const one = async (): Promise<void> => {
    for (let i = 0; i < 20; i++) {
      if (i % 5 === 2) cluster.loseResponses();
      results.push((await machine.propose({ name: 'a', by: 1 })).result);
    }
  };
  const work = Promise.all(Array.from({ length: 10 }, one));
  await until('half of the work', () => results.length >= 100);
  const leader = await cluster.leader();
  // The response to the transfer must not be lost, so it bypasses the proxies.
  await leader.transfer(cluster.nodes.find((node) => node !== leader)!.id);
  await work;
  assert.ok(cluster.lost > 3);
  assert.equal(await machine.query('a'), 200);
  assert.deepEqual(
    results.toSorted((a, b) => a - b),
    Array.from({ length: 200 }, (_, i) => i + 1),
  );
});

test('[SM-58] a backup has the states of machines, and needs no code of theirs', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'holdfast-machines-'));
  try {
    const file = join(directory, 'backup');
    const [listen = ''] = await freeAddresses(1);
    const options = { id: 'a', listen, settings: SETTINGS };
    {
      await using node = await Holdfast.start({
        ...options,
        machines,
        store: new MemoryLogStore(),
      });
      await node.machine(counters).propose({ name: 'a', by: 7 });
      await node.registry.put('key', 'value');
      await saveBackup(node.backup(), file);
    }
    const store = new MemoryLogStore();
    await restoreBackup({ file, store, id: 'a', peers: { a: listen } });
    await using node = await Holdfast.start({ ...options, machines, store });
    assert.equal(await node.machine(counters).query('a'), 7);
    assert.equal((await node.registry.get('key'))?.text(), 'value');
    assert.equal((await node.machine(counters).propose({ name: 'a', by: 1 })).result, 8);
  } finally {
    await rm(directory, { recursive: true });
  }
});

test('[SM-59] definitions without a name, or under another one, are rejected', async () => {
  const nameless = defineStateMachine({ state: () => ({}), apply: () => 0 });
  const options = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() };
  const rejected: [object, RegExp][] = [
    [{ machines: { nameless } }, /machines\.nameless: .*defineStateMachine\(\{ name: 'nameless'/],
    [{ machines: { other: counters } }, /machines\.other: .*has the name counters/],
    [{ machines: 5 }, /^machines takes an object/],
    [{ machines: [counters] }, /^machines takes an object/],
    [
      { machines: { counters: {} } },
      /machines\.counters: the value must be what defineStateMachine/,
    ],
    [{ machines, stateMachine: counters.create() }, /machines and stateMachine/],
  ];
  for (const [wrong, message] of rejected) {
    const error = await failure(Holdfast.start({ ...options, ...wrong }), 'invalid-argument');
    assert.match(error.message, message);
  }
  await using node = await Holdfast.start(options);
  assert.throws(() => node.machine(nameless), { code: 'invalid-argument', message: /has no name/ });
  assert.throws(() => defineStateMachine({ name: 'a b', state: () => ({}), apply: () => 0 }), {
    code: 'invalid-argument',
    message: /name "a b": it must have 1 to 64 letters/,
  });
});
