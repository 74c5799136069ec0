/** A client that makes more calls than its cluster can serve. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { awaitingMember, MIB } from '../../src/base/index.ts';
import { Outage } from '../../src/client/calls/rejections.ts';
import { HoldfastError, op } from '../../src/client/index.ts';
import { WorkedQueue } from '../../src/client/jobs/worked-queue.ts';
import { decodeCommand, encodeCommand, MAX_PART_BYTES } from '../../src/registry/schema/index.ts';
import type { SessionId } from '../../src/registry/schema/index.ts';
import { failure, raisedHarness } from './support/harness.ts';

const many = <T>(length: number, call: (at: number) => T) =>
  Array.from({ length }, (_, at) => call(at));
const VALUE = new Uint8Array(MAX_PART_BYTES);
const nothing = async () => undefined;
const endOf = (call: Promise<unknown>) =>
  call.then(
    () => 'ok',
    ({ code, outcome, message }: HoldfastError) =>
      `${code}, ${outcome}, ${/overloaded/.exec(message)?.[0] ?? message}`,
  );
const kinds = (ends: string[]) => [...new Set(ends)].toSorted();

test('[LOAD-1] [LOAD-3] a flood of writes is rejected unsent, but a release is not', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  const lock = await run(registry.lock('held'));
  const [map, table] = await run(Promise.all([registry.map('map'), registry.table('table')]));
  const pending: Promise<string>[] = [];
  const put = () => endOf(registry.put(`key/${pending.length}`, VALUE));
  // The cluster serves half of the writes, which are too long to be batched.
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
  const respond = () => (cluster.held.shift()?.(), time.setTimer(5, respond));
  respond();
  for (let step = 0; step < 400; step++) {
    many(10, () => pending.push(put()));
    await time.advance(25);
  }
  many(500, () => pending.push(put()));
  const neverEncoded = { toJSON: () => assert.fail('it was encoded') };
  const noKey = 0 as never;
  const unprepared = [
    registry.put('key/last', neverEncoded),
    registry.jobs.queue('mail').add(neverEncoded),
    registry.putIfAbsent('key/last', neverEncoded),
    registry.compareAndSwap('key/last', '', neverEncoded),
    registry.delete(noKey),
    registry.deletePrefix(noKey),
    registry.persist(noKey),
    registry.expire(noKey, '1s'),
    registry.increment(noKey),
    registry
      .txn()
      .then({ ...op.get('key/last'), encode: neverEncoded.toJSON })
      .commit(),
    map.put(noKey, ''),
    map.remove(noKey),
    table.store(noKey, ''),
  ];
  pending.push(...unprepared.map(endOf));
  await run(lock.unlock());
  const ends = await run(Promise.all(pending));
  assert.deepEqual(kinds(ends), ['ok', 'timeout, not-applied, overloaded']);
  const stored = await run(registry.count({ prefix: 'key/' }));
  assert.equal(stored, ends.filter((end) => end === 'ok').length);
});

test('[LOAD-1] a burst of large values sends none twice, and a few MiB at a time', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  const before = cluster.count('put');
  const value = new Uint8Array(MIB / 4);
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
  const burst = many(100, () => registry.put('key', value));
  await time.advance(10);
  assert.equal(cluster.held.length, 32);
  cluster.fateOf = () => ({ type: 'served' });
  for (const respond of cluster.held.splice(0)) respond();
  await run(Promise.all(burst));
  assert.equal(cluster.count('put') - before, burst.length);

  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
  void Promise.all(many(100, () => endOf(registry.put('key', VALUE))));
  await time.advance(10);
  assert.equal(cluster.held.length, 100, 'the window has grown again');
});

test('[LOAD-1] reads and locks beyond their windows wait, and fail unsent', async () => {
  const { registry, cluster, run } = raisedHarness();
  await run(registry.put('key', ''));
  cluster.latencyMs = () => 480;
  const options = { timeout: '1s' };
  const reads = many(4_100, () => endOf(registry.get('key', options)));
  const locks = many(520, (at) => endOf(registry.withLock(`${at}`, options, nothing)));
  assert.deepEqual(kinds(await run(Promise.all(reads))), [
    'ok',
    'overloaded, not-applied, overloaded',
  ]);
  assert.deepEqual(kinds(await run(Promise.all(locks))), [
    'ok',
    'timeout, not-applied, overloaded',
  ]);
  assert.equal(cluster.count('lock'), 512);
});

test('[LOAD-3] a release is exempt from maxInFlight', async () => {
  const { registry, run } = raisedHarness({ maxInFlight: 1 });
  const lock = await run(registry.lock('held'));
  await run(Promise.all([registry.get('key'), lock.unlock()]));
  assert.deepEqual(await run(registry.lockQueue('held')), []);
});

test('[LOAD-3] the cleanup of an abandoned lock ends after the TTL of its session', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  let lastMs = 0;
  cluster.fateOf = ({ type }) => {
    if (type !== 'propose') return { type: 'served' };
    lastMs = time.now();
    return { type: 'lost' };
  };
  assert.equal((await run(failure(registry.acquire('a', { ttl: '10s' })))).outcome, 'unknown');
  await time.advance(60_000);
  assert.ok(lastMs > 15_000 && lastMs < 30_000, `${lastMs}`);
});

test('[LOAD-4] further callers of a busy lock wait in their client, in order', async () => {
  const { registry, another, time, run } = raisedHarness();
  const held = await run(another().acquire('busy'));
  const order: number[] = [];
  const call = (at: number) => registry.withLock('busy', async () => order.push(at));
  const calls = [call(0)];
  await time.advance(100);
  calls.push(...many(150, (at) => call(at + 1)));
  const impatient = await run(endOf(registry.withLock('busy', { wait: '1s' }, nothing)));
  assert.equal(impatient, 'lock-timeout, not-applied, overloaded');
  assert.equal((await run(failure(registry.acquire('busy', { try: true })))).code, 'locked');
  assert.equal((await run(registry.lockQueue('busy'))).length, 1 + 128);
  await run(Promise.all([held.unlock(), ...calls]));
  assert.deepEqual(order, many(151, Number));
});

/** Waits for 40 taken locks, and then also for `names`. Returns the length of the last queue. */
async function lastQueueAfter(names: string[]) {
  const { registry, another, time, run } = raisedHarness();
  const holder = another();
  const holds = await run(Promise.all(many(40, (at) => holder.acquire(`busy/${at}`))));
  const calls = many(40, (at) => registry.withLock(`busy/${at}`, nothing));
  await time.advance(100);
  calls.push(...names.map((name) => registry.withLock(name, nothing)));
  await time.advance(100);
  const { length } = await run(registry.lockQueue('busy/39'));
  await run(Promise.all([...holds.map((hold) => hold.unlock()), ...calls]));
  return length;
}

test('[LOAD-4] each of many busy locks gets few callers', async () => {
  assert.equal(await lastQueueAfter(many(40 * 20, (at) => `busy/${at % 40}`)), 1 + 4);
});

test('[LOAD-4] standing by for other locks costs a busy lock no caller', async () => {
  assert.equal(await lastQueueAfter(many(99, () => 'busy/39')), 1 + 100);
});

test('[LOAD-4] callers keep their order when their lock gets more places', async () => {
  const { registry, another, time, run } = raisedHarness();
  const holder = another();
  const [first, second] = await run(Promise.all([holder.acquire('a'), holder.acquire('b')]));
  const order: number[] = [];
  const call = (at: number) => registry.withLock('b', async () => order.push(at));
  const [others, calls] = [[registry.withLock('a', nothing)], [call(0)]];
  await time.advance(100);
  others.push(...many(10, () => registry.withLock('a', nothing)));
  calls.push(...many(70, (at) => call(at + 1)));
  await time.advance(100);
  assert.equal((await run(registry.lockQueue('b'))).length, 1 + 64);
  await run(Promise.all([first.unlock(), ...others]));
  calls.push(call(71));
  await run(Promise.all([second.unlock(), ...calls]));
  assert.deepEqual(order, many(72, Number));
});

function withJobs() {
  const harness = raisedHarness();
  const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: '' };
  const versions = harness.cluster.registry.machines.known;
  harness.cluster.apply(encodeCommand(header, { type: 'setMachines', versions, mayGrow: true }));
  return harness;
}

test('[LOAD-6] a queue whose job fails in an overload rests until that has ended', async () => {
  const { registry, cluster, time, run } = withJobs();
  const mails = registry.jobs.queue('mails');
  await run(Promise.all(many(20, (at) => mails.add(at))));
  const flood = () =>
    void Promise.all(many(5_000, () => endOf(registry.get('key', { timeout: 200 }))));
  cluster.fateOf = ({ type }) => ({ type: type === 'query' ? 'lost' : 'served' });
  let [runs, isOverloaded] = [0, true];
  const handler = async () => {
    runs++;
    await new Promise<void>((resolve) => time.setTimer(1_000, resolve));
    if (isOverloaded) throw new Error('its call was rejected');
  };
  mails.work(handler, { concurrency: 2, onError: nothing });
  for (let step = 0; step < 6; step++) {
    flood();
    await time.advance(700);
  }
  assert.equal(runs, 2);
  isOverloaded = false;
  await time.advance(15_000);
  assert.equal(runs, 22);
});

test('[LOAD-1] local reads do not wait behind those that need a leader', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', 'value'));
  cluster.fateOf = (request) =>
    request.type === 'query' && request.consistency !== 'local'
      ? { type: 'lost' }
      : { type: 'served' };
  const stuck = many(4_200, () => failure(registry.get('key')));
  await time.advance(100);
  const local = await run(registry.get('key', { consistency: 'local', timeout: '1s' }));
  assert.equal(local?.text(), 'value');
  await run(Promise.all(stuck));
});

test('[LOAD-1] reads of keys do not wait behind lists', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', 'value'));
  cluster.fateOf = () => ({ type: 'lost' });
  const stuck = many(4_200, () => failure(registry.list()));
  await time.advance(100);
  cluster.fateOf = () => ({ type: 'served' });
  assert.equal((await run(registry.get('key', { timeout: '1s' })))?.text(), 'value');
  await run(Promise.allSettled(stuck));
});

test('[LOAD-1] in an outage, a rejection has the code of the sent calls', () => {
  const outage = new Outage();
  const codeNow = () => outage.rejection('timeout', 'write').code;
  outage.note(new HoldfastError('no-quorum', 'two voters are away', { outcome: 'unknown' }));
  outage.note(new HoldfastError('aborted', 'its caller has left'));
  assert.deepEqual(
    [codeNow(), outage.rejection('timeout', 'write').outcome],
    ['no-quorum', 'not-applied'],
  );
  outage.end();
  assert.equal(codeNow(), 'timeout');
});

test('[LOAD-2] one pause of the cluster fails no update that still has time', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  cluster.fateOf = ({ type }) => ({ type: type === 'query' ? 'held' : 'served' });
  const updated = registry.update('key', () => 'new');
  await time.advance(4_000);
  cluster.fateOf = () => ({ type: 'served' });
  for (const respond of cluster.held.splice(0)) respond();
  assert.equal((await run(updated))?.text(), 'new');
});

test('[LEVEL-53] a write that waits for an absent member gives way to a later one', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  const fields = awaitingMember({ retryAfterMs: 200 });
  cluster.fateOf = (request) =>
    request.type === 'propose' && Buffer.from(request.command).includes('first use')
      ? { type: 'refused', code: 'overloaded', fields }
      : { type: 'served' };
  const first = failure(registry.put('key', 'first use')).then(() => time.now());
  await time.advance(2_000);
  await run(registry.put('other', '', { timeout: '300ms' }));
  assert.ok((await first) >= 2_000, 'alone, it waits');
});

test('[LOAD-2] slow responses alone cause no rejection', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  cluster.fateOf = ({ type }) => {
    if (type !== 'propose') return { type: 'served' };
    time.setTimer(2_400, () => cluster.held.shift()!());
    return { type: 'held' };
  };
  const pending: Promise<string>[] = [];
  for (let step = 0; step < 30; step++) {
    pending.push(...many(120, () => endOf(registry.put('key', ''))));
    await time.advance(600);
  }
  assert.deepEqual(kinds(await run(Promise.all(pending))), ['ok']);
});

test('[LOAD-3] a release outlasts a long batch, and follows it', async () => {
  const { registry, cluster, run } = raisedHarness();
  const lock = await run(registry.lock('held'));
  cluster.fateOf = ({ type }) => {
    if (type !== 'propose') return { type: 'served' };
    cluster.time.setTimer(2_800, () => cluster.held.shift()!());
    return { type: 'held' };
  };
  const batch = many(9_000, () => registry.put('key', '', { timeout: '1m' }));
  await run(lock.unlock());
  assert.equal((await run(registry.get('key')))?.version, batch.length);
});

test('[LOAD-2] slow holders at first cost no later caller its lock', async () => {
  const { registry, time, run } = raisedHarness();
  const call = (holdMs: number) =>
    registry.withLock(
      'a',
      { wait: '10s' },
      () => new Promise<void>((end) => time.setTimer(holdMs, end)),
    );
  const calls = [call(100), call(100)];
  await time.advance(50);
  calls.push(...many(200, (at) => call(at < 40 ? 100 : 0)));
  assert.deepEqual(kinds(await run(Promise.all(calls.map(endOf)))), ['ok']);
});

test('[LOAD-2] a burst of locks completes, although releases delay its later calls', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
  // The requests alone take 4.8 s, and their releases as long again.
  const respond = () => {
    for (const send of cluster.held.splice(0, 10)) send();
    time.setTimer(40, respond);
  };
  respond();
  const burst = many(1_200, (at) => endOf(registry.withLock(`${at}`, nothing)));
  assert.deepEqual(kinds(await run(Promise.all(burst))), ['ok']);
});

test('[LOAD-1] in an outage, a burst of locks ends at its timeout', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'lost' : 'served' });
  const beganMs = time.now();
  const burst = many(600, (at) => endOf(registry.withLock(`${at}`, nothing)));
  const ends = await run(Promise.all(burst.slice(512)));
  assert.deepEqual(kinds(ends), ['timeout, not-applied, overloaded']);
  assert.ok(time.now() - beganMs < 6_000, `${time.now() - beganMs}`);
});

test('[LOAD-5] sessions beyond their window wait for a backlog of writes', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  await run(registry.put('key', ''));
  cluster.fateOf = (request) => {
    const isPut =
      request.type === 'propose' && decodeCommand(request.command).command.type === 'put';
    return { type: isPut ? 'held' : 'served' };
  };
  const respond = () => (cluster.held.shift()?.(), time.setTimer(10, respond));
  respond();
  for (let step = 0; step < 40; step++) {
    void Promise.all(many(20, () => endOf(registry.put('key', VALUE))));
    await time.advance(100);
  }
  const before = cluster.count('openSession');
  const sessions = many(520, () => endOf(registry.openSession()));
  await time.advance(50);
  assert.equal(cluster.count('openSession') - before, 512);
  assert.deepEqual(kinds(await run(Promise.all(sessions))), ['ok']);
});

test('[LOAD-6] a queue rests for 30 s at most, although calls are still rejected', async () => {
  const { time } = raisedHarness();
  const host = { environment: time, rejections: () => time.now() };
  let wakes = 0;
  new WorkedQueue(host as never, {} as never, () => wakes++).rest();
  await time.advance(29_900);
  assert.equal(wakes, 0);
  await time.advance(200);
  assert.equal(wakes, 1);
});

for (const kind of ['put', 'update'] as const) {
  test(`[LOAD-1] a flood of short ${kind}s is rejected before its rate is known`, async () => {
    const { registry, cluster, time, run } = raisedHarness();
    await run(registry.put('first', ''));
    cluster.fateOf = () => ({ type: 'held' });
    const options = { timeout: 300 };
    const call = (at: number) =>
      kind === 'put'
        ? registry.put(`key/${at}`, '', options)
        : registry.update(`key/${at}`, () => '', options);
    await run(Promise.all(many(5_000, call).map(endOf)));
    const ends: string[] = [];
    const calls = many(5_000, call).map(async (one) => ends.push(await endOf(one)));
    await time.advance(100);
    assert.deepEqual(kinds(ends), ['timeout, not-applied, overloaded']);
    await run(Promise.all(calls));
  });
}

const BACKLOGS = [
  { of: 'many', jobs: 4_000, concurrency: 1_000, result: undefined },
  { of: 'large', jobs: 200, concurrency: 20, result: 'x'.repeat(60_000) },
];
for (const { of, jobs, concurrency, result } of BACKLOGS) {
  test(`[LOAD-7] a worker claims no more jobs while ${of} results wait`, async () => {
    const { registry, cluster, time, run } = withJobs();
    const queue = registry.jobs.queue('mails');
    await run(Promise.all(many(jobs, (at) => queue.add(at))));
    let [runs, mostRunning] = [0, 0];
    const handler = () => {
      runs++;
      mostRunning = Math.max(mostRunning, cluster.registry.view.jobs!.queues()[0]!.running);
      return result;
    };
    queue.work(handler, { concurrency, keep: { done: '1h' } });
    await time.advance(2_000);
    assert.deepEqual([runs, mostRunning], [jobs, concurrency]);
  });
}

test('[LOAD-1] a flood of locks is rejected early, but not a lock in a given session', async () => {
  const { registry, cluster, time, run } = raisedHarness();
  const session = await run(registry.openSession());
  cluster.fateOf = () => ({ type: 'held' });
  const options = { timeout: 300 };
  const flood = () => many(5_000, (at) => endOf(registry.withLock(`lock/${at}`, options, nothing)));
  await run(Promise.all(flood()));
  const waiting = flood();
  const ends: string[] = [];
  const note = (call: Promise<unknown>) => endOf(call).then((end) => ends.push(end));
  const later = [
    note(registry.withLock('other', options, nothing)),
    note(registry.acquire('another', options)),
    note(registry.withLock('in a session', { ...options, session }, nothing)),
  ];
  await time.advance(100);
  assert.deepEqual(ends, ['timeout, not-applied, overloaded', 'timeout, not-applied, overloaded']);
  await run(Promise.all([...waiting, ...later]));
});
