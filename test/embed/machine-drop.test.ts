/** What the users of a state machine notice when it is dropped. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  connect,
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  ofType,
  type HoldfastError,
  type MachineWatch,
} from '../../src/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';

const jobs = defineStateMachine({
  name: 'jobs',
  event: ofType<string>(),
  effect: ofType<string>(),
  state: () => ({ last: '' }),
  apply(state, job: string, { emit, effect }) {
    state.last = job;
    emit(job);
    effect(job);
  },
  query: ({ last }) => last,
});

function startNode() {
  const store = new MemoryLogStore();
  const options = { id: 'a', listen: '127.0.0.1:0', store, settings: SETTINGS };
  return Holdfast.start({ ...options, machines: { jobs } });
}

/** The events up to the end of the watch, and then the code of its error. */
async function allOf(watch: MachineWatch<string>): Promise<string[]> {
  const seen: string[] = [];
  try {
    for await (const { event } of watch) seen.push(event);
  } catch (error) {
    const { code, message } = error as HoldfastError;
    seen.push(`${code}: ${message}`);
  }
  return seen;
}

test('[SM-104] a watch ends once it has delivered all events of a dropped machine', async () => {
  await using node = await startNode();
  await using client = await connect({ endpoints: [node.address] });
  const calls = client.machine(jobs);
  const { revision } = await calls.read();
  const watches = [calls.watch(), calls.watch({ topic: 'none' }), node.machine(jobs).watch()];
  await Promise.all(watches.map(({ started }) => started));
  const ended = watches.map(allOf);
  for (const job of ['a', 'b']) await calls.propose(job);
  await using others = client.registry.watch({ prefix: 'key' });
  await client.registry.dropMachine('jobs');
  const end = 'no-such-machine: state machine jobs was dropped';
  assert.deepEqual(await Promise.all(ended), [['a', 'b', end], [end], ['a', 'b', end]]);
  const late = calls.watch({ from: revision + 1 });
  assert.deepEqual(await allOf(late), ['a', 'b', end], 'history still has them');
  await client.registry.put('key', 'value');
  for await (const { key } of others) {
    assert.equal(key, 'key', 'other watches go on');
    break;
  }
});

test('[SM-105] a dropped machine has no effects, and its handler is aborted', async () => {
  await using node = await startNode();
  const signals: AbortSignal[] = [];
  let calls = 0;
  let isOver = false;
  const handling = node.machine(jobs).effects(
    async (job, { signal }) => {
      calls++;
      if (job === 'fails') throw new Error('it is called again');
      signals.push(signal);
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
    },
    { onError: () => undefined },
  );
  void handling.then(() => (isOver = true));
  await node.machine(jobs).propose('waits');
  await node.machine(jobs).propose('fails');
  await until('both handlers', () => calls >= 2);
  await node.registry.dropMachine('jobs');
  await until('the end', () => signals.every(({ aborted }) => aborted));
  const [{ reason }] = signals as [AbortSignal];
  assert.match(String(reason), /the state machine was dropped, and its effects with it/);
  const count = calls;
  await new Promise((resolve) => setTimeout(resolve, 300));
  assert.equal(calls, count, 'nothing is called again');
  assert.equal(isOver, false, 'a program that waits for the end of its node keeps running');
});

test('[SM-101] history names the client that dropped a machine', async () => {
  await using node = await startNode();
  await using client = await connect({ endpoints: [node.address], name: 'operator' });
  await client.machine(jobs).propose('one');
  await client.registry.dropMachine('jobs');
  const { revisions } = await client.registry.changes({ limit: 1 });
  const [revision] = revisions;
  assert.deepEqual(
    revision?.changes.map(({ type, key, droppedMachine }) => [type, key, droppedMachine]),
    [
      ['put', 'machine jobs', 'jobs'],
      ['delete', '', undefined],
    ],
  );
  assert.equal(revision?.session?.client?.name, 'operator');
  await assert.rejects(client.registry.dropMachine('jobs'), { code: 'no-such-machine' });
  await assert.rejects(
    client.registry.dropMachine(jobs as never),
    /takes the name of a state machine, not/,
  );
});
