/** The writes of one client take effect in the order of their calls. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NEWEST_LEVEL } from '../../src/base/index.ts';
import { op, type HoldfastError } from '../../src/client/index.ts';
import { BARE_HEADER, encodeCommand, type Revision } from '../../src/registry/schema/index.ts';
import type { Fate } from './support/fake-cluster.ts';
import { ADDRESSES, failure, harness } from './support/harness.ts';
import type { Harness, HarnessOptions } from './support/harness.ts';
import { fixedDeadline } from '../../src/client/time/call-deadline.ts';

const SERVED: Fate = { type: 'served' };
const REJECTED: Fate = { type: 'refused', code: 'no-leader' };

/** A client of a cluster at the newest level, with an open session. */
async function ordered(options: HarnessOptions = {}): Promise<Harness> {
  const one = harness(options);
  one.cluster.raise();
  await one.time.until(one.registry.put('first', ''));
  return one;
}

/** Gives the next proposals these fates. Returns their commands, once they have arrived. */
function nextProposals({ cluster }: Harness, ...fates: Fate[]): Uint8Array[] {
  const commands: Uint8Array[] = [];
  cluster.fateOf = (request) => {
    if (request.type !== 'propose' || commands.length === fates.length) return SERVED;
    return fates[commands.push(request.command) - 1]!;
  };
  return commands;
}

/** Loses the next proposal. The client notices that when its connection breaks, after 200 ms. */
function delayNext(one: Harness): void {
  nextProposals(one, { type: 'lost' });
  one.time.setTimer(200, () => one.cluster.node('a:1').cutAll());
}

function assertAscending(revisions: readonly number[], text?: string): void {
  assert.deepEqual(
    revisions,
    [...new Set(revisions)].toSorted((a, b) => a - b),
    text,
  );
}

/** Loses, rejects, repeats and delays proposals at random, and changes the leader. */
function misbehave({ time, cluster }: Harness): void {
  const fates = [
    REJECTED,
    { type: 'cutAfter' },
    { type: 'cutBefore' },
    { type: 'doubted' },
  ] as const;
  cluster.latencyMs = () => 1 + 5 * time.random();
  cluster.fateOf = (request) => {
    if (request.type !== 'propose') return SERVED;
    const draw = Math.floor(time.random() * 40);
    if (draw === fates.length) cluster.elect(ADDRESSES[Math.floor(time.random() * 3)]!);
    if (draw <= fates.length || draw > fates.length + 2) return fates[draw] ?? SERVED;
    // The client gives up this attempt, and it arrives much later.
    time.setTimer(300 * time.random(), () => cluster.apply(request.command));
    return { type: 'cutBefore' };
  };
}

test('[API-970] [API-971] under random faults no write follows a later one', async () => {
  for (let seed = 1; seed <= 15; seed++) {
    const one = await ordered({ seed, requestTimeout: '60s', sessionTtl: '5m' });
    const { time, cluster, registry } = one;
    const limits = { maxWindow: seed % 3 === 0 ? 4 : 100 };
    cluster.apply(encodeCommand(BARE_HEADER, { type: 'changeLimits', limits }));
    const named = [
      await time.until(registry.openSession()),
      await time.until(registry.openSession()),
    ];
    misbehave(one);
    const calls: Promise<'succeeded' | 'unknown' | 'not-applied'>[] = [];
    for (let i = 0; i < 60; i++) {
      const session = named[Math.floor(time.random() * 4)];
      const stop = new AbortController();
      const mayFail = time.random() < 0.2;
      if (mayFail) time.setTimer(30 * time.random(), () => stop.abort());
      const value = 'x'.repeat(time.random() < 0.2 ? 5_000 : 1);
      const put = registry.put(`k${i}`, value, {
        signal: stop.signal,
        ...(session && { session }),
      });
      const failed = (error: HoldfastError) => (mayFail ? error.outcome : assert.fail(error));
      calls.push(put.then(() => 'succeeded', failed));
      if (time.random() < 0.5) await time.advance(10 * time.random());
    }
    const outcomes = await time.until(Promise.all(calls));
    await time.advance(400);
    const { records } = await time.until(registry.list({ prefix: 'k' }));
    let newest = 0;
    for (const [i, outcome] of outcomes.entries()) {
      const record = records.find(({ key }) => key === `k${i}`);
      const text = `seed ${seed}: write ${i}, ${outcome}`;
      if (outcome !== 'unknown') assert.equal(record !== undefined, outcome === 'succeeded', text);
      if (record === undefined) continue;
      assert.equal(record.version, 1, text);
      if (outcome === 'succeeded') assert.ok(record.modRevision > newest, text);
      newest = Math.max(newest, record.modRevision);
    }
  }
});

test('[API-970] all kinds of writes keep their order while the own session opens', async () => {
  const one = await ordered();
  const { time, cluster, registry } = one;
  const session = await time.until(registry.openSession());
  const map = await time.until(registry.map('m', { session }));
  const table = await time.until(registry.table('t', { session }));
  const held = await time.until(registry.lock('the-unlock', { session }));
  await time.until(registry.put('the-delete', ''));
  const own = (await time.until(registry.sessions())).find(({ id }) => id !== session.id)!;
  await time.until(registry.closeSession(own.id));
  await time.advance(6_000);
  const before = cluster.registry.view.revision;
  nextProposals(one, REJECTED, SERVED, REJECTED);
  const calls = [
    registry.lock('the-lock'),
    registry.put('the-put', '', { session }),
    registry.rawMap('m').put('the-raw', new Uint8Array(1)),
    registry.txn().then(op.put('the-txn', '')).commit(),
    map.put('the-map', 1),
    table.store('the-table', ''),
    registry.unlock('the-unlock', held),
    registry.delete('the-delete'),
  ];
  await time.until(Promise.all(calls));
  const since = cluster.registry.feed.eventsSince((before + 1) as Revision, '', undefined, 99);
  assert.ok(since.type !== 'compacted');
  const keys = since.events.flatMap(({ events }) => events.map((event) => JSON.stringify(event)));
  assert.deepEqual(
    keys.flatMap((key) => /the-([a-z]+)/.exec(key)?.[1] ?? []),
    ['lock', 'put', 'raw', 'txn', 'map', 'table', 'unlock', 'delete'],
  );
});

test('[API-970] a lock is released only after the writes that were called before', async () => {
  const one = await ordered();
  const { time, registry, another } = one;
  const lock = await time.until(registry.acquire('job'));
  const next = another();
  const seen = next.withLock('job', {}, async () => (await next.get('result'))?.text());
  await time.advance(100);
  delayNext(one);
  await time.until(Promise.all([registry.put('result', 'done'), lock.unlock()]));
  assert.equal(await time.until(seen), 'done');
});

test('[API-970] writes that move to a new own session keep their order', async () => {
  const one = await ordered();
  const { time, registry, another } = one;
  const [own] = await time.until(registry.sessions());
  await time.until(another().closeSession(own!.id));
  nextProposals(one, SERVED, { type: 'held' });
  const puts = [];
  for (let i = 0; i < 6; i++) {
    puts.push(registry.put(`k${i}`, ''));
    await time.advance(i === 1 ? 20 : 0.1);
  }
  one.cluster.held.pop()!();
  assertAscending((await time.until(Promise.all(puts))).map(({ modRevision }) => modRevision));
});

for (const where of ['the same', 'another'] as const) {
  test(`[API-971] a write that timed out precedes the next in ${where} session`, async () => {
    const one = await ordered();
    const { time, cluster, registry } = one;
    const options =
      where === 'another' ? { session: await time.until(registry.openSession()) } : {};
    const commands = nextProposals(one, { type: 'lost' });
    const old = await time.until(failure(registry.put('k', 'old', { timeout: 50 })));
    assert.deepEqual([old.code, old.outcome], ['timeout', 'unknown']);
    await time.until(registry.put('k', 'new', options));
    cluster.apply(commands[0]!);
    assert.equal((await time.until(registry.get('k')))?.text(), 'new');
  });
}

test('[API-971] the result of an abandoned write does not end its session', async () => {
  const one = await ordered();
  const { time, registry } = one;
  const session = await time.until(registry.openSession());
  const owner = await time.until(registry.openSession());
  await time.until(owner.close());
  nextProposals(one, { type: 'held' });
  const forEnded = registry.txn().then(op.put('k', '', { owner }));
  await time.until(failure(forEnded.commit({ session, timeout: 50 })));
  await time.until(registry.put('k', ''));
  assert.equal(session.signal.aborted, false);
});

test('[API-972] an abandoned write that met a limit does not fail later ones', async () => {
  const one = await ordered();
  const { time, registry } = one;
  const session = await time.until(registry.openSession());
  const table = await time.until(registry.table('t', { session }));
  await time.until(registry.limits.set({ maxTableRecords: 1 }));
  await time.until(table.store('a', ''));
  assert.equal((await time.until(failure(table.store('b', '')))).code, 'overloaded');
  nextProposals(one, { type: 'held' });
  await time.until(failure(table.store('b', '', { timeout: 50 })));
  await time.until(registry.put('k', ''));
});

test('[API-972] a write gets a number that another client of its session frees', async () => {
  const { time, registry, another } = await ordered();
  const [other, session] = [another(), await time.until(registry.openSession())];
  const puts = Array.from({ length: 4_096 }, () => registry.put('k', '', { session }));
  await time.until(Promise.all([...puts, other.put('other', '', { session })]));
});

test('[API-974] writes wait behind one that has met the rate limit', async () => {
  const one = await ordered();
  const { time, cluster, registry } = one;
  nextProposals(one, { type: 'refused', code: 'overloaded', fields: { retryAfterMs: 500 } });
  const first = registry.put('k', '1');
  await time.advance(100);
  const [second, applied] = [registry.put('k', '2'), cluster.applied.length];
  await time.advance(300);
  assert.equal(cluster.applied.length, applied);
  const records = await time.until(Promise.all([first, second]));
  assertAscending(records.map(({ modRevision }) => modRevision));
});

test('[API-972] writes with too little time left do not cancel the tombstones', async () => {
  const one = await ordered();
  const { time, cluster, registry } = one;
  const opening = Array.from({ length: 20 }, () => registry.openSession());
  const sessions = await time.until(Promise.all(opening));
  nextProposals(one, { type: 'lost' });
  const lost = sessions.map((session) => failure(registry.put('k', '', { session, timeout: 50 })));
  await time.until(Promise.all(lost));
  cluster.latencyMs = () => 20;
  await time.until(failure(registry.put('k', 'hurried', { timeout: 10 })));
  await time.advance(50);
  // There is time for one round trip only.
  await time.until(registry.put('k', 'last', { timeout: 60 }));
});

test('[API-972] a write that fails does not keep later ones from succeeding', async () => {
  const one = await ordered();
  const { time, registry } = one;
  for (const fate of [{ type: 'lost' }, { type: 'refused', code: 'state-full' }] as const) {
    nextProposals(one, fate);
    const failed = failure(registry.put('k', 'x'.repeat(5_000), { timeout: 200 }));
    const begunAtMs = time.now();
    await time.until(Promise.all([failed, registry.put('k', '1'), registry.put('k', '2')]));
    assert.ok(time.now() - begunAtMs < 220);
    assert.equal((await time.until(registry.get('k')))?.text(), '2');
  }
});

test('[API-972] a write that waits for its turn ends by its own timeout or signal', async () => {
  const one = await ordered();
  const { time, registry } = one;
  delayNext(one);
  const first = registry.put('slow', '');
  const stop = new AbortController();
  const late = failure(registry.put('late', '', { timeout: 100 }));
  const aborted = failure(registry.put('aborted', '', { signal: stop.signal }));
  time.setTimer(50, () => stop.abort());
  const begunAtMs = time.now();
  const errors = await time.until(Promise.all([late, aborted]));
  assert.equal(time.now() - begunAtMs, 100);
  assert.deepEqual(
    errors.map(({ code, outcome }) => `${code} ${outcome}`),
    ['timeout not-applied', 'aborted not-applied'],
  );
  await time.until(first);
  assert.equal(await time.until(registry.count()), 2);
});

test('[API-972] an aborted lock whose predecessor failed leaves nothing behind', async () => {
  const one = await ordered();
  const { time, registry } = one;
  nextProposals(one, { type: 'lost' }, { type: 'lost' });
  const stop = new AbortController();
  const put = failure(registry.put('k', '', { timeout: 50 }));
  const lock = failure(registry.lock('n', { signal: stop.signal }));
  await time.advance(10);
  stop.abort();
  await time.until(Promise.all([put, lock]));
  await time.advance(1_000);
  assert.deepEqual(await time.until(registry.lockQueue('n')), []);
  await time.until(registry.lock('n', { timeout: 50 }));
});

test('[API-973] writes are sent without waiting for results, also after a fault', async () => {
  const one = await ordered();
  const { time, cluster, registry } = one;
  const session = await time.until(registry.openSession());
  cluster.latencyMs = () => 50;
  const put = (i: number) => registry.put('k', 'x'.repeat(5_000), i % 2 ? { session } : {});
  const roundTrips = async (): Promise<number> => {
    const begunAtMs = time.now();
    const records = await time.until(Promise.all(Array.from({ length: 50 }, (_, i) => put(i))));
    assertAscending(records.map(({ modRevision }) => modRevision));
    return Math.round((time.now() - begunAtMs) / 100);
  };
  assert.equal(await roundTrips(), 1);
  nextProposals(one, REJECTED);
  assert.equal(await roundTrips(), 3);
  assert.equal(await roundTrips(), 1);
});

test('[LEVEL-48] a client sends ordered commands only from level 5 on', async () => {
  const { time, cluster, registry } = harness();
  for (const level of [4, 5]) {
    cluster.raise(level);
    await time.until(registry.put('k', ''));
    assert.equal(cluster.applied.at(-1)!.header.after !== undefined, level === 5);
  }
});

test('[API-970] a client that has lost its connection still knows the level', async () => {
  const { time, cluster, link } = harness();
  cluster.raise();
  const call = { repeatable: true, deadline: fixedDeadline(time, 1_000) };
  await time.until(link.call({ ...call, request: { type: 'status' } }));
  for (const node of cluster.nodes.values()) node.goDown();
  await time.advance(100);
  assert.equal(link.level, NEWEST_LEVEL);
});
