/** The calls that set or keep a TTL, `update`, and ranges with an end. */
import { codecs, op } from 'holdfast';
import { check, collect, deepEqual, equal } from '../checks.mjs';
import { end, only, registries } from './registries.mjs';

const HOUR_MS = 3_600_000;

const append = (record) => `${record?.text() ?? ''}x`;

for (const [where, registry] of registries) {
  /** Checks the text of a key, and the hours until it expires. */
  const holds = async (key, text, hours) => {
    const record = await registry.get(key);
    deepEqual([record.text(), record.ttlMs && Math.round(record.ttlMs / HOUR_MS)], [text, hours]);
  };
  const commit = (operation) => registry.txn().then(operation).commit();

  await check(`${where}: expire, keepTtl, and the TTL of an increment`, async () => {
    const key = `${where}/calls`;
    equal(await registry.expire(key, '1h', only), false);
    equal(await registry.increment(key, 1, { ttl: '1h', ...only }), 1);
    equal(await registry.increment(key, 1, { ttl: '9h' }), 2);
    await holds(key, '2', 1);
    equal(await registry.expire(key, '2h'), true);
    await registry.put(key, '3', { keepTtl: true });
    await registry.compareAndSwap(key, '3', '4', { keepTtl: true });
    await holds(key, '4', 2);
  });

  await check(`${where}: TTLs in transactions`, async () => {
    const key = `${where}/operations`;
    await commit(op.increment(key, 1, { ttl: '1h' }));
    await holds(key, '1', 1);
    await commit(op.expire(key, '2h'));
    await commit(op.put(key, '2', { keepTtl: true }));
    await holds(key, '2', 2);
  });

  await check(`${where}: update`, async () => {
    const key = `${where}/updated`;
    equal(await registry.update(key, () => undefined), undefined);
    equal((await registry.update(key, append, { ttl: '1h', ...only })).text(), 'x');
    await registry.update(key, append);
    await holds(key, 'xx', 1);
    await registry.update(`${key}/kept`, append, { persist: true });
    await holds(`${key}/kept`, 'x', undefined);
  });

  await check(`${where}: increment, expire, update and persist of a typed registry`, async () => {
    const key = `${where}/typed`;
    const typed = registry.as(codecs.text);
    equal(await typed.increment(key, 2, { ttl: '1h' }), 2);
    equal(await typed.expire(key, '2h', only), true);
    equal((await typed.update(key, (text) => `${text}0`, only)).data, '20');
    await holds(key, '20', 2);
    await typed.persist(key, only);
    await holds(key, '20', undefined);
  });

  await check(`${where}: ranges with an end, and backwards`, async () => {
    const prefix = `${where}/range/`;
    for (const name of 'abc') await registry.put(prefix + name, name);
    const range = { prefix, end: `${prefix}c` };
    const namesOf = (records) => records.map(({ key }) => key.slice(prefix.length)).join('');
    equal(await registry.count(range), 2);
    equal(namesOf((await registry.list(range)).records), 'ab');
    equal(namesOf((await registry.as(codecs.text).list(range)).records), 'ab');
    equal(namesOf((await commit(op.list(range))).results[0].records), 'ab');
    equal(namesOf(await collect(registry.records({ ...range, descending: true }))), 'ba');
  });
}
await end();
