import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import { decodeCommand, encodeCommand } from '../../src/registry/index.ts';
import { NO_SESSION } from '../../src/registry/schema/basics.ts';
import type { FakeCluster } from './support/fake-cluster.ts';
import { failure, harness, type Harness, type HarnessOptions } from './support/harness.ts';
import { fixedDeadline } from '../../src/client/time/call-deadline.ts';

/** A level at which a write can succeed while an earlier one has no result. */
const UNORDERED = 4;

/** A client of a cluster that batches writes, with an open session. */
async function batching(options: HarnessOptions = {}, level?: number): Promise<Harness> {
  const one = harness(options);
  one.cluster.raise(level);
  await one.time.until(one.registry.put('first', 'v'));
  sentTo(one.cluster).length = 0;
  return one;
}

function sentTo(cluster: FakeCluster): { readonly type: string }[] {
  return [...cluster.node('a:1').channels][0]!.received;
}

/** The commands that arrived at the leader, each as its type or as the types in its batch. */
function commandsAt(cluster: FakeCluster): (string | string[])[] {
  return sentTo(cluster).flatMap((request) => {
    if (request.type !== 'propose') return [];
    const { command } = decodeCommand((request as unknown as { command: Uint8Array }).command);
    if (command.type !== 'joined') return [command.type];
    return [command.commands.map((part) => decodeCommand(part).command.type)];
  });
}

test('[API-523] writes of one tick are one request, and each has its own result', async () => {
  const { time, cluster, registry } = await batching();
  const calls = [
    registry.put('a', '1'),
    registry.put('', '2').catch((error: unknown) => error),
    registry.delete('first'),
    registry.put('a', '3'),
  ];
  const [first, rejected, removed, last] = await time.until(Promise.all(calls));
  assert.deepEqual(commandsAt(cluster), [['put', 'delete', 'put']]);
  assert.equal((rejected as { code: string }).code, 'invalid-key');
  assert.equal((removed as { key: string }).key, 'first');
  assert.deepEqual(
    [first, last].map((record) => (record as { version: number }).version),
    [1, 2],
  );
});

test('[API-523] a write alone, and one that opens a session, is sent as before', async () => {
  const { time, cluster, registry } = await batching();
  await time.until(registry.put('a', '1'));
  const session = registry.openSession();
  await time.until(Promise.all([registry.put('b', '1'), registry.put('c', '1')]));
  await time.until(session);
  assert.deepEqual(commandsAt(cluster), ['put', 'openSession', ['put', 'put']]);
});

test('[API-19] a signal ends the wait of one write, whatever else is in its request', async () => {
  const { time, cluster, registry } = await batching();
  const [early, late] = [new AbortController(), new AbortController()];
  const never = failure(registry.put('a', '1', { signal: early.signal }));
  early.abort();
  const unknown = failure(registry.put('b', '1', { signal: late.signal }));
  const others = [registry.put('c', '1'), registry.put('d', '1')];
  await time.advance(0.5);
  late.abort();
  assert.deepEqual([(await never).outcome, (await unknown).outcome], ['not-applied', 'unknown']);
  await time.until(Promise.all(others));
  assert.deepEqual(commandsAt(cluster), [['put', 'put', 'put']]);
  assert.equal(await time.until(registry.get('a')), undefined);
});

test('[API-19] a write that was given up is not sent again with the others', async () => {
  const { time, cluster, registry } = await batching({}, UNORDERED);
  cluster.fateOf = (request) =>
    request.type === 'propose' && decodeCommand(request.command).command.type === 'joined'
      ? { type: 'refused', code: 'no-leader' }
      : { type: 'served' };
  const given = new AbortController();
  const others = [registry.put('a', '1'), registry.put('b', '1')];
  const old = failure(registry.put('k', 'old', { signal: given.signal }));
  await time.advance(100);
  given.abort();
  assert.equal((await old).outcome, 'not-applied');
  await time.until(registry.put('k', 'new'));
  cluster.fateOf = () => ({ type: 'served' });
  await time.until(Promise.all(others));
  assert.equal((await time.until(registry.get('k')))?.text(), 'new');
});

test('[API-523] writes arrive in the order in which they were made', async () => {
  const { time, cluster, registry } = await batching();
  const long = 'x'.repeat(10_000);
  await time.until(
    Promise.all([
      registry.put('k', '1'),
      registry.put('k', '2'),
      registry.put('k', long),
      registry.put('k', '4'),
      registry.put('k', '5', { timeout: '9s' }),
    ]),
  );
  assert.deepEqual(commandsAt(cluster), [['put', 'put'], 'put', 'put', 'put']);
  const record = await time.until(registry.get('k'));
  assert.deepEqual([record?.text(), record?.version], ['5', 5]);
});

test('[API-523] if a node rejects the request, each write asks by itself', async () => {
  const { time, cluster, registry } = await batching();
  cluster.fateOf = (request) =>
    request.type === 'propose' && decodeCommand(request.command).command.type === 'joined'
      ? { type: 'refused', code: 'state-full' }
      : { type: 'served' };
  await time.until(Promise.all([registry.put('a', '1'), registry.delete('first')]));
  assert.deepEqual(commandsAt(cluster), [['put', 'delete'], 'put', 'delete']);
});

test('[API-524] results that are too long together arrive one by one', async () => {
  const { time, cluster, registry } = await batching();
  const value = new Uint8Array(1_000_000).fill(7);
  const keys = Array.from({ length: 12 }, (_, i) => `k${i}`);
  for (const key of keys) await time.until(registry.put(key, value));
  sentTo(cluster).length = 0;
  const deleted = await time.until(Promise.all(keys.map((key) => registry.delete(key))));
  assert.deepEqual(
    deleted.map((record) => [record?.key, record?.value.length]),
    keys.map((key) => [key, value.length]),
  );
  const [together, ...again] = commandsAt(cluster);
  assert.equal(together!.length, keys.length);
  assert.deepEqual(again, ['delete', 'delete', 'delete']);
});

test('[API-524] a write whose result never arrives may have been applied', async () => {
  const { time, cluster, registry } = await batching({ requestTimeout: '1s' });
  const value = new Uint8Array(1_000_000).fill(7);
  const keys = Array.from({ length: 12 }, (_, i) => `k${i}`);
  for (const key of keys) await time.until(registry.put(key, value));
  cluster.fateOf = (request) =>
    request.type === 'propose' && decodeCommand(request.command).command.type === 'delete'
      ? { type: 'refused', code: 'overloaded' }
      : { type: 'served' };
  const results = await time.until(Promise.allSettled(keys.map((key) => registry.delete(key))));
  const outcomes = results.flatMap((one) =>
    one.status === 'rejected' ? [(one.reason as { outcome: string }).outcome] : [],
  );
  assert.deepEqual(outcomes, ['unknown', 'unknown', 'unknown']);
});

test('[API-523] a lost connection leaves each write with an outcome of its own', async () => {
  const { time, cluster, registry } = await batching({ requestTimeout: '1s' });
  cluster.fateOf = () => ({ type: 'lost' });
  const calls = [registry.put('a', '1'), registry.put('b', '1')];
  const [one, other] = await time.until(Promise.all(calls.map(failure)));
  assert.deepEqual([one!.outcome, other!.outcome], ['unknown', 'unknown']);
  assert.notEqual(one, other);
});

test('[API-18] each write counts for maxInFlight, also when it shares a request', async () => {
  const { time, registry } = await batching({ maxInFlight: 3 });
  const write = (i: number): Promise<unknown> => registry.put(`k${i}`, 'v');
  const results = await time.until(Promise.allSettled([0, 1, 2, 3, 4].map(write)));
  assert.equal(results.filter(({ status }) => status === 'fulfilled').length, 3);
  const later = await time.until(Promise.allSettled([0, 1, 2].map(write)));
  assert.ok(later.every(({ status }) => status === 'fulfilled'));
});

test('[API-20] writes that still wait to be sent fail with the client', async () => {
  const { time, registry, link } = await batching();
  const writes = [registry.put('a', '1'), registry.put('b', '1')];
  link.close();
  const errors = await time.until(Promise.all(writes.map(failure)));
  assert.deepEqual(
    errors.map(({ code, outcome }) => [code, outcome]),
    [
      ['closed', 'not-applied'],
      ['closed', 'not-applied'],
    ],
  );
});

test('[API-540] a write keeps its result when an earlier one aborts its signal', async () => {
  const { time, registry, another } = await batching({}, UNORDERED);
  const session = await time.until(registry.openSession({ ttl: '60s' }));
  await time.until(another().closeSession(session.id));
  const rejected = failure(registry.put('progress', 'paying', { session }));
  const sum = registry.increment('balance', 40, { signal: session.signal });
  assert.equal(await time.until(sum), 40);
  assert.equal((await rejected).code, 'session-expired');
  assert.ok(session.signal.aborted);
});

test('[API-540] a result that aborts a signal does not hide that a write was sent', async () => {
  const { time, cluster, link } = await batching();
  cluster.fateOf = () => ({ type: 'held' });
  const controller = new AbortController();
  const outcomes: string[] = [];
  const header = { session: NO_SESSION, sequence: 0, acknowledged: 0, node: '' };
  const request = { type: 'propose', command: encodeCommand(header, { type: 'tick' }) } as const;
  for (const signal of [undefined, controller.signal]) {
    link.begin(
      { request, repeatable: true, joins: true, deadline: fixedDeadline(time, 100, signal) },
      {
        onResponse: () => assert.fail('the response is held back'),
        failed: ({ outcome }) => {
          outcomes.push(outcome);
          controller.abort();
        },
      },
    );
  }
  await time.advance(200);
  assert.deepEqual(outcomes, ['unknown', 'unknown']);
});

test('[API-19] a write of a batch leaves no listener on its signal', async () => {
  const { time, registry } = await batching();
  const { signal } = new AbortController();
  await time.until(Promise.all(['a', 'b'].map((key) => registry.put(key, '1', { signal }))));
  assert.deepEqual(getEventListeners(signal, 'abort'), []);
});
