/** Sessions, locks and elections: of a node's own registry and of a client's. */
import { check, deepEqual, equal, has, ok, refused, take, until } from '../checks.mjs';
import { end, only, registries } from './registries.mjs';

for (const [where, registry] of registries) {
  const p = `${where}/`;

  await check(`${where}: sessions with every option`, async () => {
    const session = await registry.openSession({
      ttl: '10s',
      label: `${p}label`,
      metadata: { any: 1 },
      keepAlive: false,
      trapExits: true,
      ...only,
    });
    equal(session.ttlMs, 10_000);
    equal(session.signal.aborted, false);
    await registry.put(`${p}s`, '1', { session, ephemeral: true });
    await session.keepAlive(only);
    const details = (await registry.sessions({ consistency: 'lease', ...only })).find(
      ({ id }) => id === session.id,
    );
    deepEqual(
      [details.ttlMs, details.label, details.trapExits, details.keys],
      [10_000, `${p}label`, true, 1],
    );
    ok(details.sinceClusterTime >= 0);
    await session.close(only);
    await session.close();
    equal(session.signal.aborted, true);
    await refused('session-expired', () => session.keepAlive());
    const other = await registry.openSession({ ttl: '10s' });
    await registry.closeSession(other.id, only);
    await refused('session-expired', () => registry.closeSession(other.id));
    await other[Symbol.asyncDispose]();
  });

  await check(`${where}: exclusive locks, queue, try, wait, unlock, break`, async () => {
    const name = `${p}jobs/nightly`;
    const [one, two] = await Promise.all([1, 2].map(() => registry.openSession({ ttl: '10s' })));
    const lock = await registry.lock(name, {
      session: one,
      metadata: 'why',
      lockDelay: '1s',
      wait: '5s',
      ...only,
    });
    deepEqual([lock.name, lock.session, lock.mode], [name, one.id, 'exclusive']);
    equal((await registry.lock(name, { session: one, lockDelay: '1s' })).token, lock.token);
    await refused('locked', () => registry.lock(name, { session: two, try: true }));
    await refused('lock-timeout', () => registry.lock(name, { session: two, wait: '50ms' }));
    const waiting = registry.lock(name, { session: two });
    const queue = await until('two in the queue', async () => {
      const places = await registry.lockQueue(name, { consistency: 'linearizable' });
      return places.length === 2 && places;
    });
    has(queue[0], 'session token mode permits held delayed metadata ageMs remainingMs');
    deepEqual(
      queue.map(({ held }) => held),
      [true, false],
    );
    equal(Buffer.from(queue[0].metadata).toString(), 'why');
    ok(queue[0].remainingMs > 0);
    const page = await registry.locks({ prefix: p, limit: 10, after: p, ...only });
    const [details] = page.locks;
    has(details, 'name nameBytes mode limit permits holders held waiting');
    deepEqual(
      [details.name, details.held, details.waiting, details.holders[0].token],
      [name, 1, 1, lock.token],
    );
    deepEqual([page.more, page.revision > 0], [false, true]);
    await refused('not-held', () => registry.unlock(name, { session: two.id, token: lock.token }));
    await registry.unlock(name, { session: one.id, token: lock.token }, only);
    const next = await waiting;
    ok(next.token > lock.token);
    const events = registry.watch({ causes: ['broken'] });
    await events.started;
    await registry.breakLock(name, next.token, 'it hangs', only);
    equal((await take(events, 1))[0].cause, 'broken');
    await next.unlock(only).catch(() => undefined);
    const own = await registry.lock(name);
    await own[Symbol.asyncDispose]();
    equal((await registry.lockQueue(name)).length, 0);
    await Promise.all([one.close(), two.close()]);
  });

  await check(`${where}: a list of locks`, async () => {
    await registry.withLock([`${p}to`, `${p}from`], { wait: '5s' }, async ({ tokens, signal }) => {
      deepEqual([tokens.length, signal.aborted], [2, false]);
    });
  });

  await check(`${where}: shared locks and semaphores`, async () => {
    const sessions = await Promise.all([1, 2, 3].map(() => registry.openSession({ ttl: '10s' })));
    const [a, b, c] = sessions;
    equal((await registry.lock(`${p}rw`, { session: a, mode: 'shared' })).mode, 'shared');
    await registry.lock(`${p}rw`, { session: b, mode: 'shared', try: true });
    await refused('locked', () =>
      registry.lock(`${p}rw`, { session: c, mode: 'exclusive', try: true }),
    );
    const permit = await registry.lock(`${p}sem`, { session: a, limit: 3, permits: 2 });
    equal(permit.mode, 'semaphore');
    await registry.lock(`${p}sem`, { session: b, limit: 3 });
    await refused('locked', () => registry.lock(`${p}sem`, { session: c, limit: 3, try: true }));
    await refused('lock-conflict', () =>
      registry.lock(`${p}sem`, { session: b, limit: 4, try: true }),
    );
    const { locks } = await registry.locks({ prefix: `${p}sem` });
    deepEqual(
      [locks[0].limit, locks[0].permits, locks[0].held, locks[0].mode],
      [3, 3, 2, 'semaphore'],
    );
    await Promise.all(sessions.map((session) => session.close()));
  });

  await check(`${where}: withLock`, async () => {
    const result = await registry.withLock(`${p}with`, { ttl: '8s', wait: '5s' }, async (held) => {
      has(held, 'name session token signal');
      equal(held.signal.aborted, false);
      equal((await registry.lockQueue(held.name))[0].token, held.token);
      return 42;
    });
    equal(result, 42);
    await refused('not-held', () =>
      registry.withLock(`${p}with`, {}, async ({ name, token, signal }) => {
        const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
        await registry.breakLock(name, token, 'test');
        await aborted;
      }),
    );
  });

  await check(`${where}: elections`, async () => {
    const election = registry.election(`${p}leader`);
    const ending = new AbortController();
    const events = election.observe({ signal: ending.signal })[Symbol.asyncIterator]();
    const first = events.next();
    const leadership = await election.campaign('one', {
      ttl: '8s',
      wait: '5s',
      metadata: 'm',
      lockDelay: '1s',
    });
    has(leadership, 'name session token signal proclaim resign');
    await refused('locked', () => election.campaign('two', { try: true }));
    const { value: elected } = await first;
    deepEqual(
      [elected.type, elected.leader.text(), elected.leader.token],
      ['elected', 'one', leadership.token],
    );
    has(elected.leader, 'value revision session');
    await leadership.proclaim('changed', only);
    const { value: proclaimed } = await events.next();
    deepEqual([proclaimed.type, proclaimed.leader.text()], ['proclaimed', 'changed']);
    equal((await election.leader({ consistency: 'linearizable' })).text(), 'changed');
    await leadership.resign(only);
    const { value: vacant } = await events.next();
    deepEqual([vacant.type, vacant.revision > 0], ['vacant', true]);
    equal(await election.leader(), undefined);
    const again = await election.campaign('three');
    await again[Symbol.asyncDispose]();
    const last = events.next();
    ending.abort();
    await last;
  });
}

await end();
