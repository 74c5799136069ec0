/** Nested holds, fenced keys, the order of writes, and what a client's `close` releases. */
import { connect } from 'holdfast';
import { check, deepEqual, equal, refused, until } from '../checks.mjs';
import { end, listen, only, registries } from './registries.mjs';

for (const [where, registry] of registries) {
  const tokens = async (name) => (await registry.lockQueue(name)).map(({ token }) => token);

  await check(`${where}: the last of the nested holds releases the lock`, async () => {
    const name = `${where}/nested`;
    await registry.withLock(name, {}, async ({ session, token }) => {
      equal(await registry.withLock(name, { session }, (inner) => inner.token), token);
      deepEqual(await tokens(name), [token]);
    });
    const session = await registry.openSession();
    const outer = await session.lock(name, { wait: '5s', metadata: 'why', ...only });
    const inner = await session.lock(name, { try: true });
    await outer.unlock();
    deepEqual([await tokens(name), inner.signal.aborted], [[outer.token], false]);
    await registry.unlock(name, inner);
    deepEqual(await tokens(name), []);
    await session.close();
  });

  await check(`${where}: all puts with a lock are one hold`, async () => {
    const name = `${where}/put`;
    const { session } = (await registry.put(name, '1', { lock: true })).lock;
    await registry.unlock(name, (await registry.put(name, '2', { session, lock: true })).lock);
    deepEqual(await tokens(name), []);
  });

  await check(`${where}: a lost lock fences its key until it is unlocked`, async () => {
    const name = `${where}/fenced`;
    const session = await registry.openSession();
    const lock = await session.lock(name);
    await registry.put(name, 'held', { session });
    await registry.breakLock(name, lock.token, 'it hangs');
    await refused('not-held', () => registry.put(name, 'stale', { session }));
    await refused('not-held', () => registry.delete(name, { session }));
    await registry.put(`${name}/other`, 'free', { session });
    await lock.unlock().catch(() => undefined);
    equal((await registry.put(name, 'free', { session })).version, 2);
    await session.close();
  });

  await check(`${where}: only a break ends a lock-delay`, async () => {
    const name = `${where}/delayed`;
    const session = await registry.openSession({ ttl: '2s', keepAlive: false });
    const { token } = await session.lock(name, { lockDelay: '1m' });
    await until('the delay', async () => (await registry.lockQueue(name))[0].delayed);
    const [, other] = registries.find(([one]) => one !== where);
    await refused('not-held', () => other.unlock(name, { session: session.id, token }));
    await registry.breakLock(name, token, 'its holder has stopped');
    deepEqual(await tokens(name), []);
  });

  await check(`${where}: writes take effect in the order of their calls`, async () => {
    const values = ['x'.repeat(200_000), 'a', 'b', 'c'];
    const records = await Promise.all(values.map((one) => registry.put(`${where}/order`, one)));
    deepEqual(
      records.map(({ version }) => version),
      [1, 2, 3, 4],
    );
  });

  await check(`${where}: removeTtl, limit: 0, and options of the wrong type`, async () => {
    const key = `${where}/ttl`;
    await registry.put(key, 'v', { ttl: '1h' });
    equal((await registry.removeTtl(key, only)).ttlMs, undefined);
    const lock = await registry.acquire(key);
    deepEqual((await registry.locks({ limit: 0 })).locks, []);
    await lock.unlock();
    await refused('invalid-argument', () => registry.acquire(key, { try: 'true' }));
  });

  await check(`${where}: the close of another client releases its locks`, async () => {
    const other = await connect({ endpoints: [listen] });
    const lock = await other.registry.acquire(`${where}/closed`, { ttl: '1h' });
    await other.close();
    deepEqual([lock.signal.aborted, await tokens(lock.name)], [true, []]);
  });
}

await end();
