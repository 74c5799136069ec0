/** Earlier moments, limits, and `acquire`: of a node's own registry and of a client's. */
import { check, collect, deepEqual, equal, has, ok, refused, take } from '../checks.mjs';
import { end, only, registries } from './registries.mjs';

for (const [where, registry] of registries) {
  const p = `${where}/past/`;

  await check(`${where}: what changed, when, and by whom`, async () => {
    const session = await registry.openSession({ ttl: '10s', label: `${where} author` });
    const first = await registry.put(`${p}a`, '1', { session });
    await registry.delete(`${p}a`);
    const lock = await registry.lock(`${p}lock`, { session, metadata: 'why' });
    await lock.unlock();
    const timeline = await registry.timeline({ consistency: 'local', ...only });
    has(timeline, 'now oldest newest knownAfter revisionAt dateOf');
    ok(timeline.newest.date <= timeline.now && timeline.oldest.revision <= first.modRevision);
    ok(Math.abs(timeline.dateOf(first.clusterTime) - timeline.now) < 60_000);
    equal(await timeline.revisionAt(new Date(Date.now() + 1000)), timeline.newest.revision);
    const page = await registry.changes({ prefix: p, limit: 3, after: 0, ...only });
    has(page, 'revisions revision next knownAfter');
    deepEqual(
      page.revisions.map(({ changes }) => changes.map(({ type }) => type).join()),
      ['unlocked', 'locked', 'delete'],
    );
    const older = await registry.changes({ prefix: p, before: page.next });
    const [put] = older.revisions;
    has(put, 'revision date clusterTime node session changes omitted');
    has(put.changes[0], 'type cause key keyBytes record session token reason');
    equal(put.changes[0].record.text(), '1');
    const [author] = await registry.authors([first.modRevision], only);
    has(author, 'id label client');
    equal((await registry.get(`${p}a`, { revision: first.modRevision })).text(), '1');
    await session.close();
    const then = await registry.sessions({ revision: first.modRevision });
    ok(then.some(({ id }) => id === session.id));
    ok((await registry.sessions()).every(({ id }) => id !== session.id));
  });

  await check(`${where}: a lock as it was`, async () => {
    const lock = await registry.acquire(`${p}held`, { ttl: '9s', wait: '1s', metadata: 'm' });
    const revision = await registry.revision();
    await lock.unlock();
    equal((await registry.lockQueue(`${p}held`, { revision }))[0].token, lock.token);
    const holder = { name: `${p}held`, session: lock.session, token: lock.token };
    const [date] = await registry.grantDates([holder], only);
    ok(Math.abs(date - Date.now()) < 60_000);
    equal((await registry.locks({ prefix: p, revision })).locks.length, 1);
    equal((await registry.locks({ prefix: p })).locks.length, 0);
  });

  await check(`${where}: limits are read and changed`, async () => {
    const before = await registry.limits.get({ consistency: 'lease' });
    const now = await registry.limits.set({ maxTxnOps: before.maxTxnOps + 1 }, only);
    equal(now.maxTxnOps, before.maxTxnOps + 1);
    await refused('invalid-argument', () => registry.limits.set({ maxTxnOps: -1 }));
  });

  await check(`${where}: an election`, async () => {
    const election = registry.election(`${p}office`);
    const leadership = await election.campaign('one', { ttl: '9s', try: true });
    await leadership.proclaim('two');
    equal((await election.leader()).text(), 'two');
    const [event] = await take(election.observe(), 1);
    deepEqual([event.type, event.leader.token], ['elected', leadership.token]);
    await leadership.resign();
    equal(await election.leader(), undefined);
    equal((await collect(registry.records({ prefix: `${p}office` }))).length, 0);
  });
}

await end();
