/** Reads of earlier states through the client. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { failure, harness, type Harness } from './support/harness.ts';

const PROGRAM = { name: 'worker.js', host: 'host-7', pid: 4711 };
/** The date at which cluster time was 0. */
const ORIGIN = Date.parse('2026-12-20T03:00:00Z');

/** A cluster whose node knows dates, and whose clients describe themselves. */
async function dated(): Promise<Harness> {
  const all = harness();
  all.time.program = PROGRAM;
  all.cluster.registry.levelRaised(2, { index: 0, term: 1, time: 0 });
  const clock = { steps: () => [{ until: 0, origin: ORIGIN }], present: (now: number) => now };
  all.cluster.registry.datedBy(clock);
  await all.time.until(all.registry.put('jobs', 'first'));
  return all;
}

test('[PAST-1] [PAST-5] locks and sessions are read as of a date', async () => {
  const { time, registry, another } = await dated();
  const session = await time.until(registry.openSession({ label: 'worker 7', ttl: '10m' }));
  const lock = await time.until(registry.lock('jobs/nightly', { session, metadata: 'm' }));
  const other = another();
  const waiting = other.lock('jobs/nightly');
  await time.advance(60_000);
  const then = new Date(ORIGIN + time.now());
  await time.advance(5_000);
  await time.until(lock.unlock());
  await time.until(session.close());
  await time.until(waiting);
  const timeline = await time.until(registry.timeline());
  const revision = await time.until(timeline.revisionAt(then));
  const { locks } = await time.until(registry.locks({ revision, prefix: 'jobs/' }));
  const [holder] = locks[0]!.holders;
  assert.deepEqual(
    [locks[0]?.waiting, holder?.session, holder?.token],
    [1, session.id, lock.token],
  );
  const queue = await time.until(registry.lockQueue('jobs/nightly', { revision }));
  assert.deepEqual(
    queue.map(({ held }) => held),
    [true, false],
  );
  assert.equal(queue[0]!.session, session.id);
  assert.ok(
    Math.abs(timeline.dateOf(holder!.sinceClusterTime).getTime() - then.getTime() + 60_000) < 1_000,
  );
  const sessions = await time.until(registry.sessions({ revision }));
  const ended = sessions.find(({ id }) => id === session.id);
  assert.deepEqual([ended?.label, ended?.end], ['worker 7', 'closed']);
  assert.deepEqual([ended?.client?.host, ended?.client?.pid], ['host-7', 4711]);
  const now = await time.until(registry.sessions());
  assert.ok(now.every(({ id }) => id !== session.id));
});

test('[PAST-5] a date before history is rejected with what is left', async () => {
  const { time, registry } = await dated();
  const timeline = await time.until(registry.timeline());
  assert.ok(timeline.oldest.date >= new Date(ORIGIN) && timeline.now >= timeline.newest.date);
  const { code, message } = await failure(timeline.revisionAt(ORIGIN - 1));
  assert.equal(code, 'compacted');
  assert.match(message, /history reaches back to 2026-12-20T03:00:\d\d\.\d+Z .*historyMs/);
  assert.equal((await failure(timeline.revisionAt(new Date('x')))).code, 'invalid-argument');
});

test('[PAST-3] [PAST-4] changes name the client of each, page by page', async () => {
  const { time, registry } = await dated();
  for (const value of ['1', '2', '3']) await time.until(registry.put('jobs/a', value));
  const page = await time.until(registry.changes({ prefix: 'jobs/', limit: 2 }));
  const values = page.revisions.map(({ changes }) => changes[0]?.record?.text());
  assert.deepEqual(values, ['3', '2']);
  const [newest] = page.revisions;
  assert.deepEqual([newest?.session?.client?.name, newest?.omitted], ['worker.js', 0]);
  assert.equal(newest?.date.getTime(), ORIGIN + newest!.clusterTime);
  const asked = Array.from({ length: 1_001 }, (_, i) => (i < 1_000 ? 99 : newest.revision));
  const authors = await time.until(registry.authors(asked));
  assert.deepEqual(
    [authors.length, authors[0], authors.at(-1)],
    [1_001, undefined, newest?.session],
  );
  const rest = await time.until(registry.changes({ prefix: 'jobs/', before: page.next! }));
  assert.deepEqual([rest.revisions.length, rest.next], [1, undefined]);
});

test('[PAST-11] a grant has the date at which the wait ended', async () => {
  const { time, registry, another } = await dated();
  const name = 'jobs/nightly';
  const first = await time.until(registry.lock(name));
  const waiting = another().lock(name);
  await time.advance(6_000);
  const freedAt = ORIGIN + time.now();
  await time.until(first.unlock());
  const { session, token } = await time.until(waiting);
  const others = Array.from({ length: 1_000 }, () => ({ name: 'free', session, token }));
  const dates = await time.until(registry.grantDates([...others, { name, session, token }]));
  assert.deepEqual([dates.length, dates[0]], [1_001, undefined]);
  const grantedAt = dates.at(-1)!.getTime();
  assert.ok(grantedAt >= freedAt && grantedAt <= ORIGIN + time.now(), `${grantedAt - freedAt}`);
});

test('[PAST-11] a node of a release without that query knows no grant', async (t) => {
  const { time, registry, cluster } = await dated();
  const { session, token } = await time.until(registry.lock('job'));
  const query = cluster.registry.query.bind(cluster.registry);
  // No query has the number 255.
  t.mock.method(cluster.registry, 'query', (bytes: Uint8Array) => query(bytes.with(1, 255)));
  const dates = await time.until(registry.grantDates([{ name: 'job', session, token }]));
  assert.deepEqual(dates, [undefined]);
});

test('[PAST-3] changes of maps have the names of their entries', async () => {
  const { time, registry } = await dated();
  const map = await time.until(registry.map('settings'));
  await time.until(map.put('colour', 'blue'));
  const { revisions } = await time.until(registry.changes());
  const [change] = revisions[0]!.changes;
  assert.deepEqual(
    [change?.map, change?.key, change?.record?.key],
    ['settings', 'colour', 'colour'],
  );
});
