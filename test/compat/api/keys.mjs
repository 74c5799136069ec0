/** Keys, lists, counters, codecs: of a node's own registry and of a client's. */
import { codecs } from 'holdfast';
import { z } from 'zod';
import { check, collect, deepEqual, equal, has, ok, refused, take } from '../checks.mjs';
import { end, only, registries } from './registries.mjs';

const RECORD =
  'key keyBytes value createRevision modRevision version session untilClusterTime ttlMs lock ' +
  'node clusterTime text json as';

for (const [where, registry] of registries) {
  const p = `${where}/`;

  await check(`${where}: put, get, delete, persist`, async () => {
    const put = await registry.put(`${p}k`, 'text', { ttl: '10m', ...only });
    has(put, RECORD);
    equal(put.key, `${p}k`);
    deepEqual(Buffer.from(put.keyBytes).toString(), `${p}k`);
    equal(put.text(), 'text');
    equal(put.version, 1);
    equal(put.createRevision, put.modRevision);
    equal(put.session, undefined);
    equal(put.node, 'a');
    ok(put.untilClusterTime >= put.clusterTime + 600_000);
    const read = await registry.get(`${p}k`, { consistency: 'lease', ...only });
    ok(read.ttlMs > 590_000 && read.ttlMs <= 600_000);
    equal(read.lock, undefined);
    const persisted = await registry.persist(`${p}k`, only);
    equal(persisted.untilClusterTime, undefined);
    equal(persisted.version, 2);
    await registry.put(`${p}k`, { name: 'Ada', roles: ['x', 1, null, true] }, { persist: true });
    const json = await registry.get(`${p}k`, { consistency: 'linearizable' });
    deepEqual(json.json(), { name: 'Ada', roles: ['x', 1, null, true] });
    deepEqual(json.as(codecs.json), json.json());
    const old = await registry.get(`${p}k`, { revision: put.modRevision });
    equal(old.text(), 'text');
    const removed = await registry.delete(`${p}k`, only);
    equal(removed.version, 3);
    equal(await registry.get(`${p}k`, { consistency: 'local' }), undefined);
    equal(await registry.delete(`${p}k`), undefined);
    equal(await registry.persist(`${p}k`), undefined);
  });

  await check(`${where}: keys and values of bytes, numbers, empty text`, async () => {
    const key = new Uint8Array([...Buffer.from(`${p}bin/`), 0xff, 0, 0xfe]);
    const value = Uint8Array.from({ length: 256 }, (_, byte) => byte);
    await registry.put(key, value);
    const read = await registry.get(key);
    deepEqual([...read.keyBytes], [...key]);
    deepEqual([...read.value], [...value]);
    for (const [given, stored] of [
      [7, '7'],
      [false, 'false'],
      [null, 'null'],
      ['', ''],
      [[1], '[1]'],
    ]) {
      equal((await registry.put(`${p}v`, given)).text(), stored);
    }
  });

  await check(`${where}: put with session, ephemeral, lock`, async () => {
    const session = await registry.openSession({ ttl: '10s' });
    const put = await registry.put(`${p}owned`, '1', { session, ephemeral: true, lock: true });
    equal(put.session, session.id);
    const read = await registry.get(`${p}owned`);
    equal(read.lock.session, session.id);
    ok(read.lock.token > 0);
    await refused('locked', () => registry.put(`${p}owned`, '2'), 'not-applied');
    await refused('locked', () => registry.delete(`${p}owned`));
    await registry.put(`${p}owned`, '3', { session: session.id });
    await registry.persist(`${p}owned`, { session });
    await registry.delete(`${p}owned`, { session });
    await registry.put(`${p}owned`, '4', { session, ephemeral: true });
    await session.close();
    equal(await registry.get(`${p}owned`), undefined);
  });

  await check(`${where}: list, records, count with every option`, async () => {
    const l = `${p}list/`;
    const revisions = [];
    for (const [key, value] of [
      ['a', '3'],
      ['b', '1'],
      ['c', '2'],
      ['d', '2'],
    ]) {
      revisions.push((await registry.put(l + key, value)).modRevision);
    }
    await registry.put(`${l}a`, '3');
    const keys = (page) => page.records.map(({ key }) => key.slice(l.length)).join('');
    const all = await registry.list({ prefix: l, ...only, consistency: 'linearizable' });
    equal(keys(all), 'abcd');
    equal(all.more, false);
    ok(all.revision > revisions[3]);
    const page = await registry.list({ prefix: l, limit: 2 });
    equal(keys(page), 'ab');
    equal(page.more, true);
    const next = await registry.list({ prefix: l, after: `${l}b`, revision: page.revision });
    equal(keys(next), 'cd');
    const bare = await registry.list({ prefix: l, keysOnly: true });
    equal(bare.records[0].value.length, 0);
    equal(keys(await registry.list({ prefix: l, sortBy: 'value' })), 'bcda');
    equal(keys(await registry.list({ prefix: l, sortBy: 'value', descending: true })), 'acdb');
    equal(
      keys(await registry.list({ prefix: l, sortBy: 'version', descending: true, limit: 1 })),
      'a',
    );
    equal(
      keys(await registry.list({ prefix: l, sortBy: 'createRevision', descending: true })),
      'dcba',
    );
    equal(keys(await registry.list({ prefix: l, sortBy: 'modRevision' })), 'bcda');
    equal(keys(await registry.list({ prefix: l, sortBy: 'key', descending: true })), 'dcba');
    equal(
      keys(
        await registry.list({
          prefix: l,
          minModRevision: revisions[2],
          maxModRevision: revisions[3],
        }),
      ),
      'cd',
    );
    equal(
      keys(
        await registry.list({
          prefix: l,
          minCreateRevision: revisions[1],
          maxCreateRevision: revisions[2],
        }),
      ),
      'bc',
    );
    equal(await registry.count({ prefix: l }), 4);
    equal(await registry.count({ prefix: l, minCreateRevision: revisions[3] }), 1);
    equal(await registry.count({ prefix: l, revision: revisions[1], consistency: 'local' }), 2);
    equal(await registry.count({ prefix: l, maxModRevision: revisions[1], ...only }), 1);
    const records = await collect(registry.records({ prefix: l, limit: 3 }));
    equal(records.length >= 3, true);
    equal((await collect(registry.records({ prefix: l }))).length, 4);
    ok((await registry.count()) >= 4);
  });

  await check(`${where}: compareAndSwap, putIfAbsent, increment, deletePrefix`, async () => {
    const c = `${p}cas/`;
    const made = await registry.putIfAbsent(`${c}a`, '1', { ttl: '5m', ...only });
    equal(made.swapped, true);
    equal(made.record.text(), '1');
    equal((await registry.putIfAbsent(`${c}a`, '2')).swapped, false);
    const swapped = await registry.compareAndSwap(`${c}a`, '1', '2', { persist: true });
    deepEqual([swapped.swapped, swapped.revision], [true, swapped.record.modRevision]);
    equal((await registry.compareAndSwap(`${c}a`, '1', '3')).record.text(), '2');
    equal((await registry.compareAndSwap(`${c}a`, swapped.record, '3')).swapped, true);
    equal((await registry.compareAndSwap(`${c}a`, { value: '3' }, '4')).swapped, true);
    equal((await registry.compareAndSwap(`${c}a`, { modRevision: 1 }, '5')).swapped, false);
    equal((await registry.compareAndSwap(`${c}new`, undefined, '5')).swapped, true);
    equal((await registry.compareAndSwap(`${c}new`, Buffer.from('5'), '6')).swapped, true);
    const session = await registry.openSession({ ttl: '10s' });
    const owned = await registry.putIfAbsent(`${c}o`, '1', { session, ephemeral: true });
    equal(owned.record.session, session.id);
    await session.close();
    equal(await registry.increment(`${c}n`), 1);
    equal(await registry.increment(`${c}n`, -5, only), -4);
    await registry.put(`${c}word`, 'word');
    await refused('invalid-argument', () => registry.increment(`${c}word`), 'not-applied');
    equal(await registry.deletePrefix(c, only), 4);
  });

  await check(`${where}: codecs and typed registries`, async () => {
    const user = codecs.zod(z.object({ name: z.string(), born: z.number().int() }));
    const users = registry.as(user);
    const u = `${p}users/`;
    const put = await users.put(`${u}1`, { name: 'Ada', born: 1815 }, { ttl: '1h' });
    deepEqual([put.key, put.data.name, put.modRevision], [`${u}1`, 'Ada', put.record.modRevision]);
    const error = await refused('invalid-value', () => users.put(`${u}2`, { name: 'Bob' }));
    deepEqual(error.issues[0].path, ['born']);
    equal(typeof error.issues[0].message, 'string');
    equal((await users.get(`${u}1`)).data.born, 1815);
    equal((await registry.get(`${u}1`)).as(user).name, 'Ada');
    const swap = await users.compareAndSwap(
      `${u}1`,
      { value: { name: 'Ada', born: 1815 } },
      { name: 'A', born: 1 },
    );
    equal(swap.swapped, true);
    equal(
      (await users.compareAndSwap(`${u}1`, swap.record, { name: 'B', born: 2 })).record.data.name,
      'B',
    );
    equal((await users.putIfAbsent(`${u}3`, { name: 'C', born: 3 })).swapped, true);
    const page = await users.list({ prefix: u });
    deepEqual([page.records.length, page.more, page.revision > 0], [2, false, true]);
    equal((await collect(users.records({ prefix: u }))).length, 2);
    const events = await take(users.watch({ prefix: u, from: put.modRevision }), 2);
    deepEqual([events[0].data.name, events[1].previous.data.name], ['Ada', 'Ada']);
    has(events[0], 'revision key previous cause last event type');
    const mark = users.watch({ prefix: u, from: put.modRevision, progress: true });
    equal((await take(mark, 1))[0].type, 'put');
    equal((await users.delete(`${u}1`)).data.name, 'B');
    deepEqual(codecs.bytes.decode(codecs.bytes.encode(new Uint8Array([1]))), new Uint8Array([1]));
    equal(codecs.text.decode(codecs.text.encode('ü')), 'ü');
    equal(Buffer.from(codecs.json.encode('x')).toString(), '"x"');
    deepEqual(codecs.json.decode(Buffer.from('{"a":[1]}')), { a: [1] });
  });

  await check(`${where}: rules that input breaks`, async () => {
    await refused('invalid-key', () => registry.put('', '1'));
    await refused('invalid-argument', () => registry.put(`${p}x`, '1', { ttl: 0 }));
    await refused('invalid-argument', () => registry.put(`${p}x`, '1', { tll: '1s' }));
    await refused('too-large', () => registry.put(`${p}x`, 'x'.repeat(2_000_000)));
    const aborted = AbortSignal.abort();
    await refused('aborted', () => registry.get(`${p}x`, { signal: aborted }));
  });
}

await end();
