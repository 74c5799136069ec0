/** Transactions, watches, revisions: of a node's own registry and of a client's. */
import { branches, compare, op } from 'holdfast';
import { check, collect, deepEqual, equal, match, ok, refused, take } from '../checks.mjs';
import { end, only, registries } from './registries.mjs';

for (const [where, registry] of registries) {
  const p = `${where}/`;

  await check(`${where}: transactions with every comparison and operation`, async () => {
    const t = `${p}txn/`;
    const first = await registry.put(`${t}a`, '5');
    const session = await registry.openSession({ ttl: '10s' });
    await registry.put(`${t}s`, '1', { session, ephemeral: true });
    // oxlint-disable-next-line promise/valid-params -- a transaction has a `then` of its own
    const outcome = await registry
      .txn()
      .if(
        compare.value(`${t}a`).equals('5'),
        compare.value(`${t}a`).notEquals('6'),
        compare.value(`${t}a`).lessThan('6'),
        compare.value(`${t}a`).greaterThan('4'),
        compare.version(`${t}a`).equals(1),
        compare.createRevision(`${t}a`).equals(first.createRevision),
        compare.modRevision(`${t}a`).greaterThan(0),
        compare.session(`${t}s`).equals(session),
        compare.session(`${t}a`).equals(0),
        compare.exists({ prefix: t }),
        compare.exists({ from: `${t}a`, to: `${t}b` }),
        compare.absent({ from: `${t}zz`, to: `${t}zzz` }),
        compare.absent(`${t}none`),
      )
      .then(
        op.put(`${t}b`, '7', { ttl: '10m' }),
        op.put(`${t}c`, '8', { persist: true }),
        op.put(`${t}e`, 'mine', { ephemeral: true }),
        op.increment(`${t}n`, 40),
        op.increment(`${t}m`),
        op.get(`${t}b`),
        op.delete(`${t}a`),
        op.list({ prefix: t, limit: 2, sortBy: 'key', keysOnly: true }),
        op.count({ prefix: t }),
      )
      .then(
        op.txn(
          branches()
            .if(compare.absent(`${t}never`))
            .then(op.get(`${t}c`))
            .else(op.get('x')),
        ),
      )
      .else(op.get(`${t}a`))
      .commit({ session, ...only });
    equal(outcome.succeeded, true);
    ok(outcome.revision > first.modRevision);
    const [b, c, e, n, m, got, deleted, list, count, nested] = outcome.results;
    equal(b.text(), '7');
    ok(b.untilClusterTime > 0);
    equal(c.untilClusterTime, undefined);
    equal(e.session, session.id);
    equal(n.text(), '40');
    equal(m.text(), '1');
    equal(got.text(), '7');
    equal(deleted.text(), '5');
    equal(list.records.length, 2);
    equal(list.more, true);
    equal(count, 6);
    deepEqual([nested.succeeded, nested.results[0].text()], [true, '8']);
    await session.close();
  });

  await check(`${where}: the other branch of a transaction`, async () => {
    const t = `${p}else/`;
    for (const key of 'bcm') await registry.put(t + key, '1');
    const other = await registry
      .txn()
      .if(compare.exists(`${t}a`))
      .then(op.put(`${t}a`, ''))
      .else(op.deleteRange(`${t}b`, `${t}d`), op.deletePrefix(`${t}m`))
      .commit();
    equal(other.succeeded, false);
    deepEqual(other.results, [2, 1]);
    await refused('invalid-argument', () =>
      registry
        .txn()
        .then(op.put(`${t}z`, '1'), op.put(`${t}z`, '2'))
        .commit(),
    );
    const plain = branches().then(op.get('x'));
    equal(plain.needsSession, false);
  });

  await check(`${where}: watches with every option`, async () => {
    const w = `${p}watch/`;
    const watch = registry.watch({ prefix: w });
    const { revision } = await watch.started;
    ok(revision > 0);
    const put = await registry.put(`${w}a`, '1', { ttl: '1h' });
    await registry.put(`${w}a`, '2');
    await registry.delete(`${w}a`);
    const [one, two, three] = await take(watch, 3);
    deepEqual(
      [one.type, one.key, one.revision, one.cause, one.last],
      ['put', `${w}a`, put.modRevision, 'request', true],
    );
    equal(one.record.text(), '1');
    equal(one.previous, undefined);
    equal(two.previous.text(), '1');
    equal(three.type, 'delete');
    const from = put.modRevision;
    const deletes = registry.watch({ key: `${w}a`, from, events: 'delete', previous: false });
    const [gone] = await take(deletes, 1);
    deepEqual([gone.type, gone.previous], ['delete', undefined]);
    const range = registry.watch({
      start: w,
      end: `${w}b`,
      from,
      events: 'put',
      causes: ['request'],
    });
    equal((await take(range, 2)).length, 2);
    const progressing = registry.watch({ prefix: w, from, progress: true });
    const items = progressing[Symbol.asyncIterator]();
    for (let seen = 0; seen < 3; seen++) equal((await items.next()).value.revision, from + seen);
    await registry.put(`${p}elsewhere`, '1');
    const asked = progressing.progress({ consistency: 'linearizable', timeout: '5s' });
    const { value: mark } = await items.next();
    equal(mark.type, 'progress');
    void items.next();
    ok((await asked) >= from + 3);
    ok(mark.revision >= from + 3);
    await progressing.close();
    const ending = new AbortController();
    const ended = collect(registry.watch({ prefix: w, signal: ending.signal }));
    ending.abort();
    deepEqual(await ended, []);
    const session = await registry.openSession({ ttl: '10s' });
    await registry.put(`${w}e`, '', { session, ephemeral: true });
    const ends = registry.watch({ prefix: w, from, causes: ['sessionEnded', 'expired', 'broken'] });
    await session.close();
    equal((await take(ends, 1))[0].cause, 'sessionEnded');
  });

  await check(`${where}: revision and compact`, async () => {
    const { modRevision } = await registry.put(`${p}old`, '1');
    const { modRevision: later } = await registry.put(`${p}old`, '2');
    ok((await registry.revision({ consistency: 'local', ...only })) >= later);
    await registry.compact(later, only);
    const error = await refused('compacted', () =>
      registry.get(`${p}old`, { revision: modRevision }),
    );
    match(error.message, /./);
    const gone = await refused('compacted', () => collect(registry.watch({ from: modRevision })));
    ok(gone.resumeFrom >= later);
    await refused('compacted', () => registry.compact(modRevision));
  });
}

await end();
