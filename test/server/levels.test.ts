/** What connected clients see when the level of a cluster rises. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { decodeEvents, encodeCommand, UNFILTERED } from '../../src/protocol/index.ts';
import { decodeResult, EXCLUSIVE, queueKey, type SessionId } from '../../src/registry/index.ts';
import { put } from './support/registry.ts';
import { delivered, TestService, type TestChannel } from './support/service.ts';

const NONE = new Uint8Array(0);

interface Held {
  readonly session: SessionId;
  /** Breaks the holder's lock. */
  break(): void;
}

/** A lock that a session holds at the first level. */
function lockIn({ node }: TestService): Held {
  const opening = { ttlMs: 60_000, label: '', metadata: NONE, trapExits: false } as const;
  const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a' };
  const opened = decodeResult(
    node.apply(encodeCommand(header, { type: 'openSession', ...opening })),
  );
  assert.ok(opened.type === 'session');
  const { session } = opened;
  const lock = { type: 'lock', name: 'jobs/nightly', wait: false } as const;
  const command = { ...lock, metadata: NONE, terms: EXCLUSIVE };
  const held = decodeResult(node.apply(encodeCommand({ ...header, session }, command)));
  assert.ok(held.type === 'lock');
  const { token } = held;
  const breaking = { type: 'breakLock', name: 'jobs/nightly', token, reason: '' } as const;
  return { session, break: () => void node.apply(encodeCommand(header, breaking)) };
}

/** Dispatches the events of everything that was applied so far. */
async function settled({ node, schedule }: TestService): Promise<void> {
  node.onApplied();
  schedule.drain();
  await delivered();
}

function raise({ node }: TestService): void {
  node.registry.levelRaised(2, { index: node.appliedIndex, term: 1, time: 0 });
  node.onApplied();
}

/** The keys of the events that one watch was sent. */
function keysOf(client: TestChannel, id: number): string[] {
  return client.of(id).flatMap((response) => {
    if (response.type !== 'watchEvents') return [];
    return decodeEvents(response.payload).flatMap(({ events }) =>
      events.map(({ record }) => record.key),
    );
  });
}

test('[LEVEL-26] a lost lock is reported at every level', async () => {
  const service = new TestService();
  const held = lockIn(service);
  const place = queueKey('jobs/nightly', held.session);
  const client = service.open();
  const byName = { type: 'watch', start: place, end: `${place}\0`, from: 1 } as const;
  const watch = { ...byName, filter: UNFILTERED, isPlace: true };
  client.send({ ...watch, id: 1 });
  await settled(service);
  raise(service);
  await settled(service);
  const ended = client.of(1).at(-1);
  assert.ok(ended?.type === 'watchEnded' && ended.code === 'stopped', 'it is placed anew');
  client.send({ ...watch, id: 2, from: ended.resumeFrom });
  await settled(service);
  held.break();
  await settled(service);
  assert.equal(keysOf(client, 2).length, 1, 'the end of the place');
});

test('[LEVEL-26] broken locks are reported by name on request, at every level', async () => {
  const service = new TestService();
  const filter = { ...UNFILTERED, causes: ['broken', 'expired'] } as const;
  const watch = { type: 'watch', end: undefined, filter } as const;
  for (const level of [1, 2]) {
    if (level === 2) raise(service);
    const held = lockIn(service);
    const client = service.open();
    const from = service.node.registry.view.revision + 1;
    client.send({ ...watch, id: 1, start: 'jobs/', from }, { ...watch, id: 2, start: 'k', from });
    client.send({ ...watch, id: 3, start: 'a', from, filter: UNFILTERED });
    held.break();
    service.node.apply(put('jobs/other', 'an ordinary change'));
    await settled(service);
    const place = queueKey('jobs/nightly', held.session);
    assert.deepEqual(keysOf(client, 1), [place], `at level ${level}`);
    assert.deepEqual(keysOf(client, 2), [], 'not in this range');
    const all = level === 1 ? [place, 'jobs/other'] : ['jobs/other'];
    assert.deepEqual(keysOf(client, 3), all, 'an ordinary watch shows keys of clients');
  }
});

test('[LEVEL-27] clients learn the level, and their watches stay when it rises again', async () => {
  const service = new TestService();
  const early = service.open();
  service.node.setLeader({ id: 'b', address: 'b:1' });
  await settled(service);
  raise(service);
  early.send({ type: 'watch', id: 1, start: 'k', end: undefined, from: 1, filter: UNFILTERED });
  await settled(service);
  service.node.registry.levelRaised(3, { index: service.node.appliedIndex, term: 1, time: 0 });
  service.node.onApplied();
  const late = service.open();
  await settled(service);
  const reported = { type: 'leader', id: 0, address: 'b:1' } as const;
  assert.deepEqual(early.of(0), [reported, { ...reported, level: 2 }, { ...reported, level: 3 }]);
  assert.deepEqual(late.of(0), [{ ...reported, level: 3 }]);
  assert.ok(early.of(1).every(({ type }) => type !== 'watchEnded'));
});

test('[LEVEL-26] a lock broken in the batch in which the level rises is reported', async () => {
  const service = new TestService();
  const held = lockIn(service);
  await settled(service);
  const client = service.open();
  const filter = { ...UNFILTERED, causes: ['broken'] } as const;
  const watch = { type: 'watch', start: 'jobs/', end: undefined, filter } as const;
  client.send({ ...watch, id: 1, from: service.node.registry.view.revision + 1 });
  await settled(service);
  service.node.registry.levelRaised(2, { index: service.node.appliedIndex, term: 1, time: 0 });
  held.break();
  await settled(service);
  const ended = client.of(1).at(-1);
  assert.ok(ended?.type === 'watchEnded');
  client.send({ ...watch, id: 2, from: ended.resumeFrom });
  await settled(service);
  assert.deepEqual(keysOf(client, 2), [queueKey('jobs/nightly', held.session)]);
});

test('[LEVEL-26] a lock lost before the level rose is reported after it', async () => {
  const service = new TestService();
  const held = lockIn(service);
  const from = service.node.registry.view.revision + 1;
  held.break();
  raise(service);
  await settled(service);
  const place = queueKey('jobs/nightly', held.session);
  const client = service.open();
  const watch = { type: 'watch', start: place, end: `${place}\0`, from } as const;
  client.send({ ...watch, id: 1, filter: UNFILTERED, isPlace: true });
  await settled(service);
  assert.deepEqual(keysOf(client, 1), [place]);
});

test('[LEVEL-6] a command of a level that was not reached does not get into the log', async () => {
  const service = new TestService();
  const client = service.open();
  const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a' };
  const command = encodeCommand(header, { type: 'changeLimits', limits: { maxKeyBytes: 9 } });
  client.send({ type: 'propose', id: 1, timeoutMs: 0, command });
  service.node.turn();
  await delivered();
  const rejected = client.single(1);
  assert.ok(rejected?.type === 'error');
  assert.match(rejected.message, /needs cluster level 2, but it is at 1; `holdfast level` shows/);
  // The cluster has reached the level, but this node learns that only after the request.
  client.send({ type: 'propose', id: 2, timeoutMs: 0, command });
  raise(service);
  service.node.turn();
  service.node.turn();
  await delivered();
  assert.equal(client.single(2)?.type, 'ok');
  assert.equal(service.node.registry.view.limits.maxKeyBytes, 9);
});

test('[LOCK-204] a follower that lags sends the level before it opens a session', async (t) => {
  const service = new TestService();
  const { node } = service;
  const status = node.status();
  t.mock.method(node, 'status', () => ({ ...status, role: 'follower' }));
  const client = service.open();
  const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a' };
  const opening = { ttlMs: 60_000, label: '', metadata: NONE, trapExits: false } as const;
  const command = encodeCommand(header, { type: 'openSession', ...opening });
  client.send({ type: 'propose', id: 1, timeoutMs: 0, command });
  await delivered();
  assert.deepEqual([node.barriers, node.patience], [['linearizable'], []], 'nothing is proposed');

  node.registry.levelRaised(NEWEST_LEVEL, { index: node.appliedIndex, term: 1, time: 0 });
  node.turn();
  node.turn();
  await delivered();
  const seen = client.responses.map((one) => (one.type === 'leader' ? one.level : one.type));
  assert.deepEqual(seen, [NEWEST_LEVEL, 'ok']);
});
