/** The stores for Express, on virtual time. `test/adapters` runs them in the real packages. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { LocalCounters } from '../../adapters/express/local-counters.ts';
import { rateLimitStore } from '../../adapters/express/rate-limit.ts';
import { SessionBound } from '../../adapters/express/session-bound.ts';
import { sessionStore } from '../../adapters/express/session.ts';
import { Holdfast, MemoryLogStore, testService, type Registry } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';

type Done<Result = void> = (error: unknown, result: Result) => void;
type Data = Record<string, unknown>;

abstract class Store {
  abstract get(id: string, done: Done<Data | null>): void;
  abstract set(id: string, data: Data, done: Done): void;
  abstract touch(id: string, data: Data, done: Done): void;
  abstract destroy(id: string, done: Done): void;
  abstract length(done: Done<number>): void;
  abstract clear(done: Done): void;
}

function sessionsOf(registry: Registry, maxKeys = 100) {
  const store: Store = sessionStore({ Store }, registry, { maxKeys });
  return {
    get: promisify(store.get.bind(store)),
    set: promisify(store.set.bind(store)),
    touch: promisify(store.touch.bind(store)),
    destroy: promisify(store.destroy.bind(store)),
    length: promisify(store.length.bind(store)),
    clear: promisify(store.clear.bind(store)),
  };
}

/** Lasts 100 s. As in a session that was loaded after many touches, `expires` has passed. */
const cookie = { originalMaxAge: 100_000, expires: new Date(0).toJSON() };
const login = (user = 'ada'): Data => ({ cookie, user });
const times = <T>(length: number, call: (at: number) => T): T[] =>
  Array.from({ length }, (_, at) => call(at));

test('[FRAMEWORK-7] limiters share counters by name, and each ends with its window', async () => {
  await using node = testService();
  const stores = times(2, () => rateLimitStore(node.registry, 'login', { maxKeys: 5 }));
  for (const store of stores) store.init({ windowMs: 10_000 });
  const hits = await Promise.all(times(50, (at) => stores[at % 2]!.increment('ada')));
  assert.deepEqual(
    new Set(hits.map(({ totalHits }) => totalHits)),
    new Set(times(50, (at) => at + 1)),
  );
  assert.equal((await node.registry.get('rate-limits/login/ada'))?.version, 2);
  assert.equal(await rateLimitStore(node.registry, 'search').get('ada'), undefined);
  await node.advance('6s');
  const { totalHits, resetTime } = await stores[0]!.increment('ada');
  assert.equal(totalHits, 51);
  assert.ok(resetTime.getTime() > Date.now() && resetTime.getTime() <= Date.now() + 4_000);
  await node.advance('5s');
  await stores[0]!.decrement('ada');
  assert.equal(await node.registry.count(), 0);
});

test('[FRAMEWORK-8] beyond a quota, callers are counted in the process', async () => {
  await using node = testService();
  await node.registry.access.setQuota('rate-limits/', { keys: 5 });
  const store = rateLimitStore(node.registry, 'login');
  const ids = times(20, (at) => `${'/'.repeat(10_000)}${at}`);
  const allCount = async (expected: number) => {
    for (const hits of await Promise.all(ids.map((id) => store.increment(id)))) {
      assert.equal(hits.totalHits, expected);
    }
  };
  await allCount(1);
  await allCount(2);
  assert.equal(await node.registry.count(), 5);
  await Promise.all(ids.flatMap((id) => times(3, () => store.decrement(id))));
  await allCount(1);
  await Promise.all(ids.map((id) => store.resetKey(id)));
  await allCount(1);
  await store.resetAll();
  await allCount(1);
});

test('[FRAMEWORK-8] a flood takes twice maxKeys, and its callers are spread', async () => {
  await using node = testService();
  const store = rateLimitStore(node.registry, 'login', { maxKeys: 20 });
  const hits = await Promise.all(times(220, (at) => store.increment(`caller-${at}`)));
  assert.equal(await node.registry.count(), 40);
  assert.equal(hits.filter(({ totalHits }) => totalHits === 1).length, 40);
  await node.advance('61s');
  assert.equal(await node.registry.count(), 0);
});

test('[FRAMEWORK-8] a caller stays in its group, and its reset frees no other', async () => {
  await using node = testService();
  const store = rateLimitStore(node.registry, 'login', { maxKeys: 1 });
  const hitsOf = async (id: string) => (await store.increment(id)).totalHits;
  await hitsOf('first');
  assert.deepEqual([await hitsOf('ada'), await hitsOf('bob'), await hitsOf('first')], [1, 2, 2]);
  await store.decrement('bob');
  assert.equal((await store.get('ada'))?.totalHits, 1);
  await store.resetKey('bob');
  await store.decrement('bob');
  assert.deepEqual([await hitsOf('bob'), await hitsOf('ada')], [1, 2]);
});

test('[FRAMEWORK-8] room that comes free gives no caller a second limit', async () => {
  await using node = testService();
  const store = rateLimitStore(node.registry, 'login', { maxKeys: 3 });
  for (const id of ['a', 'b', 'c']) await store.increment(id);
  await node.advance('40s');
  await store.increment('ada');
  await node.advance('30s');
  assert.equal((await store.increment('ada')).totalHits, 2);
});

test('[FRAMEWORK-8] a counter that can no longer be written goes on from its count', async () => {
  await using node = testService();
  const store = rateLimitStore(node.registry, 'login');
  await Promise.all(times(9, () => store.increment('ada')));
  await node.registry.access.setQuota('rate-limits/', { bytes: 1 });
  for (const hits of [10, 11]) assert.equal((await store.increment('ada')).totalHits, hits);
});

test('[FRAMEWORK-8] a flood frees no busy caller, and local counters stay bounded', (t) => {
  const counters = new LocalCounters();
  const flood = (name: string) => times(25_000, (at) => counters.increment(name + at, 1, 60_000));
  flood('a');
  times(3, () => counters.increment('ada', 1, 60_000));
  flood('b');
  assert.equal(counters.get('ada')?.hits, 3);
  assert.ok(times(25_000, (at) => counters.get(`b${at}`)).filter(Boolean).length <= 20_000);
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 60_000 });
  assert.equal(counters.increment('ada', 1, 60_000).hits, 1);
});

test('[FRAMEWORK-9] a touch extends a whole session, and leaves a fresh one alone', async () => {
  await using node = testService();
  const sessions = sessionsOf(node.registry);
  const large = login('€'.repeat(170_000));
  await sessionsOf(node.registry, 1_000).set('a', large);
  await node.advance('70s');
  await sessions.touch('a', login('stale'));
  const revision = await node.registry.revision();
  await sessions.touch('a', { cookie: { originalMaxAge: 90_000 } });
  assert.equal(await node.registry.revision(), revision);
  await node.advance('70s');
  assert.deepEqual(await sessions.get('a'), large);
  await node.advance('31s');
  assert.equal(await node.registry.count(), 0);
});

test('[FRAMEWORK-9] a touch works in a full state, also beside writes that fail', async () => {
  const peers = { a: (await freeAddresses(1))[0]! };
  const options = { settings: { maxStateBytes: 2e6 }, log: () => undefined };
  await using node = await Holdfast.start({
    id: 'a',
    peers,
    store: new MemoryLogStore(),
    ...options,
  });
  const { registry } = node;
  const sessions = sessionsOf(registry);
  await sessions.set('a', login('x'.repeat(30_000)));
  let keys = 0;
  const add = () => registry.put(`filler/${keys++}`, 'x'.repeat(3_000));
  await assert.rejects(
    async () => {
      for (;;) await add();
    },
    { code: 'state-full' },
  );
  await sessions.touch('a', { cookie: { originalMaxAge: 900_000 } });
  const { records } = await registry.list({ prefix: 'express-sessions/' });
  assert.equal(records.filter(({ ttlMs }) => ttlMs! > 800_000).length, 30);
  const [, isSet] = await Promise.all([
    Promise.allSettled(times(5, add)),
    registry.expire('filler/0', '1h'),
  ]);
  assert.ok(isSet);
});

test('[FRAMEWORK-9] neither a touch nor a save undoes a logout', async () => {
  await using node = testService();
  const [here, there] = [sessionsOf(node.registry), sessionsOf(node.registry)];
  const created = login();
  await here.set('a', created);
  const loaded = (await here.get('a'))!;
  await node.advance('10s');
  await Promise.all([here.touch('a', loaded), there.destroy('a')]);
  for (const data of [created, loaded]) await here.set('a', data);
  await Promise.all([here.set('b', login()), here.destroy('b')]);
  assert.equal(await node.registry.count(), 0);
  await there.set('a', login('bob'));
  await here.set('a', loaded);
  assert.deepEqual(await here.get('a'), login('bob'));
});

test('[FRAMEWORK-9] a shorter maxAge ends a login sooner, also beside slow requests', async () => {
  await using node = testService();
  const sessions = sessionsOf(node.registry);
  await sessions.set('a', login());
  await sessions.touch('a', login());
  const [shortened, touched, saved] = await Promise.all(times(3, () => sessions.get('a')));
  const short = { ...cookie, originalMaxAge: 10_000 };
  await sessions.touch('a', Object.assign(shortened!, { cookie: short }));
  await sessions.touch('a', touched!);
  const renewed = { originalMaxAge: cookie.originalMaxAge - 1, expires: new Date(1).toJSON() };
  await sessions.set('a', Object.assign(saved!, { cookie: renewed, theme: 'dark' }));
  assert.deepEqual(await sessions.get('a'), { cookie: short, user: 'ada', theme: 'dark' });
  await node.advance('11s');
  assert.equal(await sessions.get('a'), null);
});

test('[FRAMEWORK-9] a save writes only what its request has changed', async () => {
  await using node = testService();
  const stores = times(3, () => sessionsOf(node.registry));
  await stores[0]!.set('a', { ...login(), cart: [] });
  const loaded = (await Promise.all(stores.map((store) => store.get('a')))) as Data[];
  delete loaded[0]!['user'];
  (loaded[1]!['cart'] as string[]).push('tea');
  Object.assign(loaded[2]!, { theme: 'dark', user: 'ada, with a new token' });
  await Promise.all(stores.map((store, at) => store.set('a', loaded[at]!)));
  assert.deepEqual(await stores[0]!.get('a'), { cookie, cart: ['tea'], theme: 'dark' });
});

test('[FRAMEWORK-10] a flood displaces its own oldest sessions, and no login', async () => {
  await using node = testService();
  const sessions = sessionsOf(node.registry, 20);
  const flood = async (name: string, count: number) => {
    for (let at = 0; at < count; at++) await sessions.set(name + at, login('x'.repeat(1_500)));
  };
  await flood('early', 30);
  await sessions.set('ada', login());
  await flood('next', 8);
  await sessions.touch('ada', login());
  await flood('late', 30);
  assert.deepEqual(await sessions.get('ada'), login());
  assert.equal(await node.registry.count(), 19);
});

test('[FRAMEWORK-10] logins share a recent count only while room is ample', async (t) => {
  await using node = testService();
  let nowMs = performance.now();
  t.mock.method(performance, 'now', () => nowMs);
  const { mock } = t.mock.method(node.registry, 'count');
  const countsOf = async (store: ReturnType<typeof sessionsOf>, name: string) => {
    mock.resetCalls();
    for (const id of times(5, (at) => `${name}${at}`)) await store.set(id, login());
    return mock.callCount();
  };
  const large = sessionsOf(node.registry, 10_000);
  assert.equal(await countsOf(large, 'first'), 1);
  nowMs += 101;
  assert.equal(await countsOf(large, 'later'), 1);
  assert.equal(await countsOf(sessionsOf(node.registry, 2_500), 'tight'), 5);
});

test('[FRAMEWORK-10] a store that is full of used sessions ends the idlest', async () => {
  await using node = testService();
  const sessions = sessionsOf(node.registry, 20);
  const ada = login();
  await sessions.set('ada', ada);
  await sessions.touch('ada', ada);
  await Promise.allSettled(times(50, (at) => sessions.set(`flood${at}`, login())));
  await Promise.all(times(50, (at) => sessions.touch(`flood${at}`, login())));
  assert.equal(await sessions.length(), 20);
  await sessions.set('ada', ada);
  for (const id of ['bob', 'anonymous']) await sessions.set(id, login());
  for (const id of ['ada', 'bob']) assert.deepEqual(await sessions.get(id), login());
  assert.equal(await sessions.length(), 20);
  await sessions.set('empty', { cookie });
  const resize = (bytes: number) =>
    sessions.set('ada', Object.assign(ada, login('x'.repeat(bytes))));
  await assert.rejects(resize(8_000), { code: 'state-full', message: /maxKeys/ });
  await assert.rejects(resize(600_000), { code: 'too-large' });
  for (const bytes of [3_000, 3]) {
    await resize(bytes);
    assert.deepEqual(await sessions.get('ada'), ada);
  }
  await node.advance('101s');
  await sessions.set('bob', login());
  await sessions.clear();
  await Promise.allSettled(times(20, (at) => sessions.set(`large${at}`, login('x'.repeat(5_000)))));
  assert.equal(await sessions.length(), 4);
});

test('[FRAMEWORK-8] above a lowered maxKeys, a login waits for one round only', async () => {
  await using node = testService();
  const former = sessionsOf(node.registry, 1_000);
  await Promise.all(times(600, (at) => former.set(`old${at}`, login())));
  const sessions = sessionsOf(node.registry, 400);
  await sessions.set('ada', login());
  assert.deepEqual([await sessions.get('ada'), await sessions.length()], [login(), 599]);
  await Promise.all(times(300, (at) => sessions.set(`new${at}`, login())));
  assert.ok((await sessions.length()) < 599);
});

test('creating a store starts nothing, and names a wrong argument', async () => {
  await using node = Holdfast.service('express-stores');
  const { registry } = node;
  sessionsOf(registry);
  rateLimitStore(registry, 'login').init({ windowMs: 1_000 });
  assert.throws(() => rateLimitStore(registry, undefined as never), /its own name/);
  assert.throws(() => rateLimitStore(node as never, 'a'), /give node.registry/);
  assert.throws(() => rateLimitStore(registry, 'a', { maxKey: 1 } as never), /maxKeys/);
  assert.throws(() => sessionsOf(registry, NaN), /positive integer/);
  assert.throws(() => sessionStore({ Store }, registry, { prefix: '' }), /non-empty/);
  assert.throws(() => sessionStore(registry as never, registry), /express-session first/);
  await new Promise(setImmediate);
  assert.equal(node.status().phase, 'idle');
});

test('[FRAMEWORK-11] each call follows the saves that began before it', async () => {
  await using node = testService();
  const store = sessionStore({ Store }, node.registry);
  void store.set('a', login());
  const loaded = (await store.get('a'))!;
  void store.set('a', Object.assign(loaded, { flash: 'saved' }));
  assert.deepEqual(await store.get('a'), { ...login(), flash: 'saved' });
  void store.destroy('a');
  assert.equal(await store.get('a'), null);
  void store.set('b', login());
  assert.equal(await store.length(), 1);
  void store.set('c', login());
  void store.clear();
  void store.set('d', login());
  assert.deepEqual(await store.ids(), ['d']);
});

test('[FRAMEWORK-11] `all` and `ids` list large sessions, and those with hashed ids', async () => {
  await using node = testService();
  const store = sessionStore({ Store }, node.registry);
  const sessions = { 'odd/id': login('eve'), a: login('€'.repeat(2_000)), b: login() };
  for (const [id, data] of Object.entries(sessions)) await store.set(id, data);
  await store.touch('odd/id', login());
  assert.deepEqual(await store.get('odd/id'), login('eve'));
  assert.deepEqual(await store.ids(), Object.keys(sessions));
  const all = Object.entries(sessions).map(([id, data]) => Object.assign({ id }, data));
  assert.deepEqual(await store.all(), all);
});

test('[FRAMEWORK-9] a touch moves the date of the cookie, which may last a century', async () => {
  await using node = testService();
  const store = sessionStore({ Store }, node.registry);
  const lasting = { ...cookie, originalMaxAge: 100 * 365 * 86_400_000 };
  await store.set('a', { cookie: lasting });
  const expires = new Date(Date.now() + lasting.originalMaxAge);
  await store.touch('a', { cookie: { ...lasting, expires } });
  assert.deepEqual(await store.get('a'), { cookie: { ...lasting, expires: expires.toJSON() } });
});

test("[FRAMEWORK-12] the default bound follows the state's limit, and spares jobs", async () => {
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: { maxStateBytes: 12_000 * 4_096 },
    log: () => undefined,
  });
  const store = sessionStore({ Store }, node.registry);
  const of500Keys = 'x'.repeat(499.5 * 1_024);
  const counts: number[] = [];
  for (let at = 0; at < 26; at++) {
    await store.set(`s${at}`, login(of500Keys));
    await node.jobs.queue('mails').add(at);
    counts.push(await node.registry.count({ prefix: 'express-sessions/' }));
  }
  assert.equal(Math.max(...counts), 12_000);
});

test('[FRAMEWORK-12] sessions leave room for jobs beside much other data', async () => {
  const state = { usedBytes: 640_000 * 1_024, limitBytes: 1_000_000 * 1_024 };
  const bound = new SessionBound({ stateUse: async () => state } as unknown as Registry, undefined);
  await bound.refresh(7_500);
  assert.equal(bound.maxKeys, 7_500 + 100_000);
});

test('[FRAMEWORK-12] a store that starts under a lowered limit keeps the logins', async (t) => {
  const registry = {
    stateUse: () => Promise.resolve({ usedBytes: 0, limitBytes: 4_096 }),
  } as unknown as Registry;
  const boundAt = async (keys: number, maxKeys?: number): Promise<SessionBound> => {
    const bound = new SessionBound(registry, maxKeys);
    await bound.refresh(keys);
    return bound;
  };
  assert.equal((await boundAt(40_000)).maxKeys, 40_000);
  assert.equal((await boundAt(40_000, 100)).maxKeys, 100);
  // A flood raises it neither at the start nor later.
  const flooded = await boundAt(12_500);
  t.mock.method(performance, 'now', () => Number.MAX_SAFE_INTEGER);
  await flooded.refresh(13_000);
  assert.equal(flooded.maxKeys, 10_000);
});

test('[FRAMEWORK-13] failed calls that nobody awaits end no process', async () => {
  const node = testService();
  const sessions = sessionStore({ Store }, node.registry);
  const limiter = rateLimitStore(node.registry, 'login');
  await node.stop();
  await limiter.decrement('ada');
  const unawaited = [limiter.resetKey('ada'), limiter.resetAll(), sessions.destroy('a')];
  await new Promise(setImmediate);
  for (const call of unawaited) await assert.rejects(call, { code: 'stopped' });
});
