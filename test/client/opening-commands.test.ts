/** The first write or lock of a session opens it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { levelFor } from '../../src/base/index.ts';
import {
  BARE_HEADER,
  decodeCommand,
  encodeCommand,
  GUEST,
  openedIn,
  TICKET_ID_BYTES,
  type SessionId,
} from '../../src/registry/index.ts';
import { TICKETS_PER_GENERATION } from '../../src/registry/store/tickets.ts';
import type { FakeCluster, Fate } from './support/fake-cluster.ts';
import { failure, harness, type Harness } from './support/harness.ts';

const LEVEL = levelFor('openingCommands');

/** A client that knows the cluster's level and revision. */
async function connected(level = LEVEL): Promise<Harness> {
  const harnessed = harness();
  harnessed.cluster.raise(level);
  await harnessed.time.until(harnessed.registry.revision());
  return harnessed;
}

/** Gives the next write a fate. Returns a function that applies that write (again). */
function nextWrite(cluster: FakeCluster, fate: Fate): () => void {
  let command: Uint8Array | undefined;
  cluster.fateOf = (request) => {
    if (request.type !== 'propose' || command !== undefined) return { type: 'served' };
    command = Uint8Array.from(request.command);
    return fate;
  };
  return () => void cluster.apply(command!);
}

function forgetTickets(cluster: FakeCluster, isForLock: boolean): void {
  const request = { ttlMs: 10_000, label: '', metadata: new Uint8Array(0), trapExits: false };
  for (let i = 0; i < 2 * TICKETS_PER_GENERATION; i++) {
    const { revision } = cluster.registry.view;
    const ticket = { id: String(i).padStart(TICKET_ID_BYTES), revision, isForLock };
    const header = { ...BARE_HEADER, opening: { ticket, request } };
    const session = openedIn(cluster.apply(encodeCommand(header, { type: 'delete', key: 'x' })))!;
    cluster.apply(encodeCommand(BARE_HEADER, { type: 'closeSession', session }));
  }
}

for (const [level, opens] of [
  [LEVEL, 0],
  [LEVEL - 1, 2],
] as const) {
  test(`[SESS-520] at level ${level}, a lock and a write send ${opens} openSession`, async () => {
    const { time, cluster, registry } = await connected(level);
    const lock = await time.until(registry.acquire('n'));
    await time.until(registry.put('k', 'v'));
    await time.advance(30_000);
    assert.equal((await time.until(registry.put('k', 'w'))).version, 2);
    assert.equal(lock.signal.aborted, false);
    const counts = (['openSession', 'lock', 'put'] as const).map((type) => cluster.count(type));
    assert.deepEqual([...counts, cluster.registry.view.sessions.ownedBy(GUEST)], [opens, 1, 2, 2]);
    await time.until(registry.close());
    assert.equal(cluster.registry.view.sessions.ownedBy(GUEST), 0);
  });
}

for (const type of ['cutAfter', 'cutBefore', 'doubted'] as const) {
  test(`[SESS-521] first writes and locks are applied once and in order: ${type}`, async () => {
    const { time, cluster, registry, another } = await connected();
    const putAgain = nextWrite(cluster, { type });
    const puts = await time.until(Promise.all(['a', 'b', 'c'].map((v) => registry.put('k', v))));
    assert.deepEqual(
      puts.map(({ version }) => version),
      [1, 2, 3],
    );
    const lockAgain = nextWrite(cluster, { type });
    assert.equal(
      (await time.until(registry.withLock('n', () => registry.lockQueue('n')))).length,
      1,
    );
    await time.until(registry.close());
    putAgain();
    lockAgain();
    assert.equal((await time.until(another().get('k')))?.text(), 'c');
    assert.equal(cluster.registry.view.sessions.ownedBy(GUEST), 0);
  });
}

for (const type of ['lost', 'held'] as const) {
  test(`[SESS-522] an abandoned first write does not overtake the next: ${type}`, async () => {
    const { time, cluster, registry } = await connected();
    const arrive = nextWrite(cluster, { type });
    const first = failure(registry.put('k', 'old', { timeout: '50ms' }));
    await time.until(registry.put('k', 'new'));
    assert.equal((await first).outcome, 'unknown');
    arrive();
    assert.equal((await time.until(registry.get('k')))?.text(), 'new');
    assert.equal(cluster.registry.view.sessions.ownedBy(GUEST), 1);
  });

  test(`[SESS-522] an abandoned lock leaves neither an entry nor a session: ${type}`, async () => {
    const { time, cluster, registry } = await connected();
    const arrive = nextWrite(cluster, { type });
    const stop = new AbortController();
    time.setTimer(20, () => stop.abort());
    const error = await time.until(failure(registry.acquire('n', { signal: stop.signal })));
    assert.equal(error.code, 'aborted');
    await time.advance(20);
    arrive();
    assert.equal((await time.until(registry.lockQueue('n'))).length, 0);
    assert.equal(cluster.registry.view.sessions.ownedBy(GUEST), 0);
  });
}

test('[SESS-522] a lock that has failed in a long outage is removed after it', async () => {
  const { time, cluster, registry } = await connected();
  nextWrite(cluster, { type: 'held' });
  const call = failure(registry.acquire('n', { ttl: '5m' }));
  await time.advance(10);
  assert.equal(cluster.registry.view.sessions.ownedBy(GUEST), 1);
  for (const node of cluster.nodes.values()) node.goDown();
  assert.equal((await time.until(call)).outcome, 'unknown');
  await time.advance(30_000);
  for (const node of cluster.nodes.values()) node.state = 'up';
  await time.advance(5_000);
  assert.equal((await time.until(registry.lockQueue('n'))).length, 0);
});

test('[SESS-520] without a leader, a first write or lock waits for its session', async () => {
  for (const call of [
    (one: Harness['registry']) => one.put('k', 'v'),
    (one: Harness['registry']) => one.acquire('n'),
  ]) {
    const { time, cluster, registry } = await connected();
    cluster.elect('');
    await time.advance(10);
    const sent = new Set();
    cluster.fateOf = (request) => {
      if (request.type === 'propose') sent.add(decodeCommand(request.command).command.type);
      return { type: 'lost' };
    };
    await time.until(failure(call(registry)));
    assert.deepEqual([...sent], ['openSession']);
  }
});

test('[SESS-520] a client whose revision is too old sends its command again', async () => {
  const { time, cluster, registry } = await connected();
  forgetTickets(cluster, true);
  forgetTickets(cluster, false);
  const [put] = await time.until(Promise.all([registry.put('k', 'v'), registry.acquire('n')]));
  assert.equal(put.version, 1);
  const counts = (['openSession', 'lock', 'put'] as const).map((type) => cluster.count(type));
  assert.deepEqual([...counts, cluster.registry.view.sessions.ownedBy(GUEST)], [0, 2, 2, 2]);
});

for (const isForgotten of [false, true]) {
  test(`[SESS-521] a write whose session ends first is in doubt: ${isForgotten}`, async () => {
    const { time, cluster, registry } = await connected();
    nextWrite(cluster, { type: 'held' });
    const put = failure(registry.put('k', 'v'));
    await time.advance(10);
    const [open] = await time.until(registry.sessions());
    cluster.apply(
      encodeCommand(BARE_HEADER, { type: 'closeSession', session: open!.id as SessionId }),
    );
    if (isForgotten) forgetTickets(cluster, false);
    cluster.node('a:1').cutAll();
    assert.equal((await time.until(put)).outcome, 'unknown');
    assert.equal((await time.until(registry.get('k')))?.version, 1);
  });
}

test("[SESS-521] a retried lock's deadline counts from its first attempt", async () => {
  const { time, cluster, registry } = await connected();
  nextWrite(cluster, { type: 'held' });
  const begunAtMs = time.now();
  time.setTimer(400, () => cluster.node('a:1').cutAll());
  const lock = await time.until(registry.acquire('n', { ttl: '3s' }));
  cluster.fateOf = () => ({ type: 'lost' });
  await time.advance(begunAtMs + 3_000 - time.now());
  assert.equal(lock.signal.aborted, true);
  await time.advance(1_000);
  assert.equal(cluster.registry.view.sessions.ownedBy(GUEST), 0);
});

test('[SESS-521] a grant that arrives after its session has expired is not used', async () => {
  const { time, cluster, registry, another } = await connected();
  nextWrite(cluster, { type: 'held' });
  const late = registry.acquire('n', { ttl: '1s', timeout: '1m' });
  await time.advance(10);
  const other = await time.until(another().acquire('n'));
  for (const respond of cluster.held) respond();
  await time.advance(100);
  await time.until(other.unlock());
  assert.ok((await time.until(late)).token > other.token);
});
