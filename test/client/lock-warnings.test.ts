/** A client tells nested calls from those that only compete for a lock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pause } from '../../src/client/time/waiting.ts';
import { failure, harness, type Harness } from './support/harness.ts';

function warned(): Harness & { warnings: string[]; work: (ms: number) => Promise<void> } {
  const one = harness();
  const warnings: string[] = [];
  one.time.warn = (text) => void warnings.push(text);
  return { ...one, warnings, work: (ms) => pause(ms, one.time, undefined) };
}

test('[LOCK-122] a call that the function of its lock awaits is rejected', async () => {
  const { time, registry, warnings, work } = warned();
  const inners = [
    () => registry.withLock('k', async () => undefined),
    () => registry.withLock(['a', 'k'], async () => undefined),
    () => registry.withLock('other', () => registry.acquire('k')),
    () => registry.lock('k', { mode: 'shared' }),
    async () => Promise.all([work(1), registry.lock('k')]),
  ];
  for (const inner of inners) {
    const later = async () => (await work(10), await inner());
    for (const body of [inner, later]) {
      const { code, message } = await time.until(failure(registry.withLock<unknown>('k', body)));
      assert.equal(code, 'lock-conflict');
      assert.match(message, /'k' inside the function .* pass \{ session: lock\.session \}$/);
    }
  }
  assert.deepEqual([warnings, await time.until(registry.lockQueue('k'))], [[], []]);
});

test('[LOCK-122] one that it awaits later is rejected after 10 s', async () => {
  const { time, registry, another, warnings, work } = warned();
  const nested = (options = {}) =>
    registry.withLock('k', options, async () => {
      await work(100);
      const inner = registry.withLock('k', options, async () => undefined);
      await work(100);
      await inner;
    });
  const sinceMs = time.now();
  const { code, message } = await time.until(failure(nested()));
  assert.equal(code, 'lock-conflict');
  assert.match(message, /inside the function .* set `wait`$/);
  assert.equal(Math.round((time.now() - sinceMs) / 1_000), 10);
  assert.deepEqual(warnings, []);

  const reader = failure(nested({ mode: 'shared' }));
  await time.advance(50);
  const writer = another().withLock('k', async () => 'written');
  assert.equal((await time.until(reader)).code, 'lock-conflict');
  assert.equal(await time.until(writer), 'written');
});

test('[LOCK-122] with `wait` it waits on, and a semaphore that all nest in is freed', async () => {
  const { time, registry, work } = warned();
  const inner = (options: object) => registry.withLock('k', options, async () => 'ran');
  const [later] = await time.until(
    registry.withLock('k', async () => {
      const begun = inner({ wait: '1m' });
      await work(15_000);
      return [begun];
    }),
  );
  assert.equal(await time.until(later), 'ran');
  const terms = { limit: 2 };
  const nest = () => registry.withLock('k', terms, () => work(100).then(() => inner(terms)));
  const [first] = await time.until(Promise.all([failure(nest()), nest().catch(() => undefined)]));
  assert.equal(first.code, 'lock-conflict');
});

test('[LOCK-122] one that fits beside it is not, nor one that it only begins', async () => {
  const { time, registry, work } = warned();
  for (const terms of [{ mode: 'shared' }, { limit: 2 }] as const) {
    await time.until(
      registry.withLock('k', terms, () => registry.withLock('k', terms, () => work(1))),
    );
  }
  const [later] = await time.until(
    registry.withLock('k', async () => {
      const begun = registry.withLock('k', async () => 'later');
      await work(10);
      return [begun];
    }),
  );
  assert.equal(await time.until(later), 'later');
  const one = { limit: 1 };
  const nested = registry.withLock('k', one, () => registry.withLock('k', one, () => work(1)));
  assert.equal((await time.until(failure(nested))).code, 'lock-conflict');
});

test('[LOCK-122] calls that only compete get no advice to share a session', async () => {
  const { time, registry, warnings, work } = warned();
  const calls = [1, 2].map(() => registry.withLock('k', () => work(6_000)));
  await time.advance(100);
  const { message } = await time.until(failure(registry.acquire('k', { wait: 100 })));
  assert.equal(message, "lock 'k' was not free within 100 ms");
  const tried = await time.until(failure(registry.acquire('k', { try: true })));
  assert.equal(tried.code, 'locked');
  assert.doesNotMatch(tried.message, /pass/);
  await time.until(Promise.all(calls));
  assert.deepEqual(warnings, []);
});

test('[LOCK-122] work that outlasts the function which began it is not nested', async () => {
  const { time, registry, warnings, work } = warned();
  const later = (): Promise<void> => registry.withLock('k', () => work(1));
  const [call] = await time.until(registry.withLock('k', async () => [work(100).then(later)]));
  await time.until(Promise.all([call, registry.withLock('k', () => work(500))]));
  assert.deepEqual(warnings, []);
});

test('[LOCK-323] functions that overlap in one session cause one warning', async () => {
  for (const terms of [{}, { limit: 2 }, { mode: 'shared' }] as const) {
    const { time, registry, warnings, work } = warned();
    const options = { ...terms, session: await time.until(registry.openSession()) };
    const call = (): Promise<void> => registry.withLock('k', options, () => work(100));
    await time.until(registry.withLock('k', options, () => work(10).then(call).then(call)));
    assert.equal(warnings.length, 0, 'nested, and one after another');
    await time.until(Promise.all(Array.from({ length: 10 }, call)));
    assert.equal(warnings.length, 'mode' in terms ? 0 : 1);
    for (const text of warnings) assert.match(text, /at once under lock 'k'.*omit `session`/);
  }
});

test('[LOCK-323] so do functions that begin one after another', async () => {
  const { time, registry, warnings, work } = warned();
  const options = { limit: 2, session: await time.until(registry.openSession()) };
  const call = (): Promise<void> => registry.withLock('k', options, () => work(1_000));
  await time.until(Promise.all([0, 50, 100, 150].map((ms) => work(ms).then(call))));
  assert.equal(warnings.length, 1);
});

test('[LOCK-123] a long wait warns once, and names the lock and its holder', async () => {
  for (const options of [{}, { wait: '1h' }, { limit: 1 }]) {
    const { time, registry, another, warnings } = warned();
    Object.assign(time, { program: { name: 'shop', host: 'web1', pid: 7 } });
    const { session } = await time.until(another().acquire('k', options));
    for (let i = 0; i < 3; i++) void registry.acquire('k', options);
    await time.advance(9_900);
    assert.equal(warnings.length, 0);
    await time.advance(120_000);
    const holder = `session ${session} of shop (pid 7 on web1)`;
    assert.deepEqual(
      warnings.map((text) => text.split('. ')[0]),
      [`a call has waited 10 s for lock 'k', held by ${holder}`],
    );
    void registry.acquire('k', options);
    await time.advance(11_000);
    assert.equal(warnings.length, 2);
  }
});

test('[LOCK-123] long waits for many locks give few lines, which count the others', async () => {
  const { time, registry, another, warnings } = warned();
  const names = Array.from({ length: 15 }, (_, i) => `k${i}`);
  const holder = another();
  await time.until(Promise.all(names.map((name) => holder.acquire(name))));
  for (const name of names) void registry.acquire(name);
  await time.advance(11_000);
  assert.equal(warnings.length, 10);
  assert.match(warnings.join(), /5 more like it suppressed/);
});

test('[LOCK-340] callers of `lock` that overlap in a session cause one warning', async () => {
  const { time, registry, warnings, work } = warned();
  const session = await time.until(registry.openSession());
  const call = async (): Promise<void> => {
    await using _ = await registry.lock('k', { session });
    await work(100);
  };
  await time.until(call().then(call));
  assert.equal(warnings.length, 0);
  await time.until(Promise.all([0, 1, 2].map(call)));
  assert.equal(warnings.length, 1);
  assert.match(warnings[0]!, /hold lock 'k' at once.*omit `session`/);
});

test('[LOCK-340] readers cause none, nor does a caller that names its session', async () => {
  const { time, registry, warnings } = warned();
  await time.until(Promise.all([1, 2].map(() => registry.lock('read', { mode: 'shared' }))));
  const { session } = await time.until(registry.lock('k'));
  await time.until(registry.lock('k', { session }));
  await time.until(registry.unlock('k').then(() => registry.unlock('k')));
  assert.deepEqual(await time.until(registry.lockQueue('k')), []);
  assert.deepEqual(warnings, []);
});
