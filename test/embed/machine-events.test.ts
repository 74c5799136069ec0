/** Clients that follow the events of state machines beside the registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  connect,
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  ofType,
  type HoldfastError,
  type MachineEvent,
} from '../../src/index.ts';
import { SETTINGS } from './support/cluster.ts';
import { startBehindProxies } from './support/losing-proxy.ts';

/** Counts, and emits an event for each count under the topics that a command names. */
const counter = defineStateMachine({
  name: 'counter',
  event: ofType<{ readonly count: number }>(),
  state: () => ({ count: 0 }),
  apply(state, topics: readonly string[], { emit }) {
    state.count += 1;
    for (const topic of topics) {
      if (topic === '') emit({ count: state.count });
      else emit(topic, { count: state.count });
    }
  },
  query: ({ count }) => count,
});
const machines = { counter };
const options = () => ({
  id: 'a',
  listen: '127.0.0.1:0',
  store: new MemoryLogStore(),
  settings: SETTINGS,
  machines,
});

const ALL = 40;

test('[SM-91] a watch from the revision after a read misses and repeats nothing', async () => {
  await using cluster = await startBehindProxies({ machines });
  await using client = await connect({ endpoints: cluster.endpoints });
  const calls = client.machine(counter);
  const follow = async (): Promise<void> => {
    const { answer: response, revision } = await calls.read();
    const seen: number[] = [];
    for await (const { event } of calls.watch({ from: revision + 1 })) {
      seen.push(event.count);
      if (event.count === ALL) break;
    }
    assert.deepEqual(
      seen,
      Array.from({ length: ALL - response }, (_, i) => response + i + 1),
    );
  };
  const followers: Promise<void>[] = [];
  for (let i = 0; i < ALL; i++) {
    if (i % 10 === 5) followers.push(follow());
    if (i % 10 === 9) cluster.loseResponses();
    if (i === 20) await (await cluster.leader()).transfer();
    await calls.propose(['']);
  }
  await Promise.all(followers);
  assert.ok(cluster.lost >= 3);
});

test('[SM-91] a watch follows one topic, or all, and ends beyond history', async () => {
  await using node = await Holdfast.start({ ...options(), limits: { historyRevisions: 10 } });
  const calls = node.machine(counter);
  const { revision } = await calls.read();
  await calls.propose(['', 'b', 'b']);
  await calls.propose(['a']);
  await calls.propose([]);
  await calls.propose(['b']);
  const read = async (count: number, topic?: string): Promise<unknown[]> => {
    const found: MachineEvent<{ readonly count: number }>[] = [];
    const chosen = topic === undefined ? {} : { topic };
    for await (const event of calls.watch({ ...chosen, from: revision + 1 })) {
      if (found.push(event) === count) break;
    }
    return found.map(({ event, topic: of, last, revision: at }) => {
      return [event.count, of, at - revision, last];
    });
  };
  assert.deepEqual(await read(5), [
    [1, '', 1, false],
    [1, 'b', 1, false],
    [1, 'b', 1, true],
    [2, 'a', 2, true],
    [4, 'b', 3, true],
  ]);
  assert.deepEqual(await read(1, ''), [[1, '', 1, true]]);
  assert.deepEqual((await read(3, 'b')).at(-1), [4, 'b', 3, true]);
  for (let i = 0; i < 20; i++) await calls.propose(['']);
  const old = async (): Promise<void> => void (await read(1));
  await assert.rejects(old, (error: HoldfastError) => error.code === 'compacted');
  for (const [wrong, message] of [
    [{ topics: 'a' }, /topics/],
    [{ topic: 5 }, /^topic is 5: it must be text$/],
  ] as const) {
    assert.throws(() => calls.watch(wrong as object), { code: 'invalid-argument', message });
  }
});

test('[SM-99] history shows the records of machines', async () => {
  await using node = await Holdfast.start(options());
  await node.machine(counter).propose(['', 'é']);
  const { revisions } = await node.registry.changes({ limit: 1 });
  assert.deepEqual(
    revisions[0]?.changes.map(({ key, eventsOf, record }) => [key, eventsOf, record?.json()]),
    [
      ['', 'counter', [{ count: 1 }]],
      ['é', 'counter', [{ count: 1 }]],
    ],
  );
  assert.equal(await node.registry.count(), 0, 'they are no keys of clients');
});
