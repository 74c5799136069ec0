/**
 * Lock handles: exclusion within a process, notification of a loss, and releases that fail once.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HoldfastError } from '../../src/client/index.ts';
import { failure, harness } from './support/harness.ts';

test('[LOCK-111] acquire excludes other calls of the same client, one after another', async () => {
  const { time, registry } = harness();
  let inside = 0;
  const tokens: number[] = [];
  const request = async (): Promise<void> => {
    await using lock = await registry.acquire('pay/7');
    assert.equal(++inside, 1);
    tokens.push(lock.token);
    await new Promise<void>((resolve) => time.setTimer(200, resolve));
    inside--;
  };
  await time.until(Promise.all([request(), request(), request()]));
  assert.equal(tokens.length, 3);
  assert.ok(tokens[0]! < tokens[1]! && tokens[1]! < tokens[2]!);
  assert.equal((await time.until(registry.lockQueue('pay/7'))).length, 0);
  await using held = await time.until(registry.acquire('pay/7'));
  const rejected = await failure(time.until(registry.acquire('pay/7', { try: true })));
  assert.equal(rejected.code, 'locked');
  // A campaign or a wait that failed leaves no session behind.
  const sessions = await time.until(registry.sessions());
  assert.deepEqual(
    sessions.filter(({ label }) => label === 'lock pay/7').map(({ id }) => id),
    [held.session],
  );
  await time.until(held.unlock());
});

test('[LOCK-112] handles of lock and acquire learn that the lock was broken', async () => {
  const { time, registry, another } = harness();
  const operator = another();
  for (const take of ['lock', 'acquire'] as const) {
    const lock = await time.until(registry[take]('job'));
    await time.until(operator.breakLock('job', lock.token, 'test'));
    await time.advance(300);
    assert.equal(lock.signal.aborted, true, take);
    assert.equal((lock.signal.reason as HoldfastError).code, 'not-held');
  }
});

test('[LOCK-112] releasing a lock does not abort the signal of its handle', async () => {
  const { time, registry } = harness();
  for (const take of ['lock', 'acquire'] as const) {
    const lock = await time.until(registry[take]('job'));
    await time.advance(500);
    await time.until(lock.unlock());
    await time.advance(500);
    assert.equal(lock.signal.aborted, false, take);
  }
});

test('[LOCK-113] a release that failed can be made again', async () => {
  const { time, cluster, registry } = harness();
  for (const take of ['lock', 'acquire'] as const) {
    const lock = await time.until(registry[take]('job'));
    cluster.fateOf = () => ({ type: 'lost' });
    await failure(time.until(lock.unlock({ timeout: 100 })));
    cluster.fateOf = () => ({ type: 'served' });
    await time.until(lock.unlock());
    assert.deepEqual(await time.until(registry.lockQueue('job')), [], take);
  }
  const session = await time.until(registry.openSession());
  cluster.fateOf = () => ({ type: 'lost' });
  await failure(time.until(session.close({ timeout: 100 })));
  cluster.fateOf = () => ({ type: 'served' });
  await time.until(session.close());
  const left = await time.until(registry.sessions());
  assert.ok(!left.some(({ id }) => id === session.id));
});

test('[LOCK-113] a resignation that failed is made again, also in the background', async () => {
  const { time, cluster, registry } = harness();
  const session = await time.until(registry.openSession({ ttl: '600s' }));
  const election = registry.election('office');
  for (const end of ['resign', 'dispose'] as const) {
    const leadership = await time.until(election.campaign('me', { session }));
    cluster.fateOf = () => ({ type: 'lost' });
    if (end === 'resign') await failure(time.until(leadership.resign({ timeout: 100 })));
    else await time.until(Promise.resolve(leadership[Symbol.asyncDispose]()));
    cluster.fateOf = () => ({ type: 'served' });
    if (end === 'resign') await time.until(leadership.resign());
    else await time.advance(10_000);
    assert.deepEqual(await time.until(registry.lockQueue('office')), [], end);
    assert.equal(await time.until(registry.get('office')), undefined, end);
  }
  assert.equal(session.signal.aborted, false);
});

test('[LOCK-91] breaking the lock of a leader with its own session removes its value', async () => {
  const { time, registry } = harness();
  const session = await time.until(registry.openSession());
  const leadership = await time.until(registry.election('office').campaign('me', { session }));
  await time.until(registry.breakLock('office', leadership.token, 'test'));
  await time.advance(1_000);
  assert.equal(leadership.signal.aborted, true);
  assert.equal(await time.until(registry.get('office')), undefined);
  assert.equal(session.signal.aborted, false);
});

test('[LOCK-114] a write under a lock of the same client says which session to pass', async () => {
  const { time, cluster, registry } = harness();
  const lock = await time.until(registry.acquire('pay/7'));
  const rejected = await failure(time.until(registry.put('pay/7', 'v')));
  assert.equal(rejected.code, 'locked');
  assert.match(rejected.message, new RegExp(`pass \\{ session: ${lock.session} \\}$`));
  // The write is numbered, so it is retried after its response was lost.
  let lost = 0;
  cluster.fateOf = (request) =>
    request.type === 'propose' && lost++ === 0 ? { type: 'cutAfter' } : { type: 'served' };
  await time.until(registry.put('pay/7', 'v', { session: lock.session }));
  assert.ok(lost > 1);
  assert.equal((await time.until(registry.get('pay/7')))?.version, 1);
});

test('[API-162] keys and values that begin with U+FEFF keep it', async () => {
  const { time, registry } = harness();
  await time.until(registry.put('\ufeffk', '\ufeffv'));
  const { records } = await time.until(registry.list());
  assert.deepEqual([records[0]?.key, records[0]?.text()], ['\ufeffk', '\ufeffv']);
});

test('[API-163] a limit of 0 returns no records, in a page and one by one', async () => {
  const { time, registry } = harness();
  await time.until(registry.put('k', 'v'));
  const page = await time.until(registry.list({ limit: 0 }));
  assert.deepEqual([page.records, page.more], [[], true]);
  const each = registry.records({ limit: 0 })[Symbol.asyncIterator]();
  assert.equal((await time.until(each.next())).done, true);
  const { id } = await time.until(registry.openSession());
  await time.until(registry.put('e', 'v', { session: id, ephemeral: true }));
  // Release 0.4.0 documented 0 as "all" for these two, so programs may rely on it.
  assert.notDeepEqual(await time.until(registry.sessions({ limit: 0 })), []);
  assert.deepEqual((await time.until(registry.session(id, { limit: 0 })))!.keyNames, ['e']);
});

test('[LOCK-115] a campaign with a value that cannot be stored never waits', async () => {
  const { time, registry } = harness();
  const leader = await time.until(registry.election('office').campaign('me'));
  const rejected = await failure(time.until(registry.election('office').campaign(Number.NaN)));
  assert.equal(rejected.code, 'invalid-argument');
  await time.until(leader.resign());
});

test('[API-164] a map without rules rejects what JSON would leave out', async () => {
  const { time, registry } = harness();
  const map = await time.until(registry.map<unknown>('m'));
  for (const value of [{ a: [undefined] }, { a: () => 1 }]) {
    const rejected = await failure(time.until(map.put('k', value as never)));
    assert.equal(rejected.code, 'invalid-value');
  }
});

test('[LOCK-123] each lock with a long wait is named, but no election', async () => {
  const { time, registry, another } = harness();
  const named: string[] = [];
  time.warn = (text) => void named.push(text.split("'")[1]!);
  const other = await time.until(another().acquire('n'));
  const waiting = [registry.acquire('n'), registry.acquire('n')];
  const own = await time.until(registry.acquire('m'));
  const late = failure(registry.acquire('m', { wait: '20s' }));
  const leader = await time.until(registry.election('office').campaign('me'));
  const next = registry.election('office').campaign('you');
  await time.advance(60_000);
  assert.equal((await late).code, 'lock-timeout');
  await time.until(Promise.all([other.unlock(), own.unlock(), leader.resign()]));
  await time.until((await time.until(waiting[0]!)).unlock());
  await time.until((await time.until(waiting[1]!)).unlock());
  await time.until((await time.until(next)).resign());
  assert.deepEqual(named.toSorted(), ['m', 'n']);
});

test('[LOCK-62] withLock without a function is rejected before the lock is taken', async () => {
  const { time, cluster, registry } = harness();
  const { withLock } = registry as unknown as { withLock: (...given: unknown[]) => Promise<void> };
  for (const given of [[{}], [failure, {}]]) {
    const call = withLock.call(registry, 'n', ...given);
    const { code, message } = await failure(time.until(call));
    assert.equal(code, 'invalid-argument');
    assert.match(message, /withLock\('jobs/);
  }
  assert.equal(cluster.count('lock'), 0);
});
