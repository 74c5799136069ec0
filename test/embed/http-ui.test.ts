/** The data that a node gives to the live page. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { RateHistory } from '../../src/gateways/http/ui/rate-history.ts';
import { connect, op, type HoldfastClient, type HoldfastNode } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { startCluster, type TestCluster } from './support/cluster.ts';

let cluster: TestCluster;
let client: HoldfastClient;
/** A follower, which has to ask the leader for some of the data. */
let follower: HoldfastNode;

before(async () => {
  // With the usual election timeout, so that a busy machine does not change leaders.
  cluster = await startCluster(() => ({ http: true, settings: {} }));
  const leader = await cluster.leader();
  follower = cluster.nodes.find((node) => node !== leader)!;
  client = await connect({ endpoints: cluster.endpoints, name: 'nightly.js' });
});

after(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
});

// The responses are compared with values, so their types would add nothing.
// oxlint-disable-next-line typescript/no-explicit-any
type Reply = any;

async function ask(method: string, path: string, body?: unknown): Promise<Reply> {
  const options = body === undefined ? { method } : { method, body: JSON.stringify(body) };
  const response = await fetch(`http://${follower.address}/ui/${path}`, options);
  const text = await response.text();
  return response.ok ? (JSON.parse(text) as unknown) : { status: response.status, text };
}

const get = (path: string): Promise<Reply> => ask('GET', path);

test('[HTTP-120] the rate of writes counts revisions, not log entries', async () => {
  const history = new RateHistory(() => follower.metrics());
  await follower.registry.revision();
  history.note(0);
  await Promise.all(Array.from({ length: 300 }, (_, i) => client.registry.put(`rate/${i}`, '')));
  await follower.registry.revision();
  history.note(2_000);
  assert.equal(history.view(0).points[0]?.writes, 150);
  await client.registry.deletePrefix('rate/');
});

test('[HTTP-20] a lock is shown with its holder, the time left, and its queue', async () => {
  const { registry } = client;
  await using lock = await registry.acquire('jobs/nightly');
  const stop = new AbortController();
  const waiting = [1, 2].map(() => registry.acquire('jobs/nightly', { signal: stop.signal }));
  let shown: Reply;
  await until('both wait, and the leader says how long the holder has left', async () => {
    [shown] = (await get('locks?search=nightly')).locks;
    return shown?.waitingCount === 2 && shown.holders[0].remainingMs !== undefined;
  });
  const heldAt = Date.now();
  assert.equal((await get('locks?name=jobs/nightly')).locks.length, 1);
  assert.equal((await get('locks?name=jobs/night')).locks.length, 0);
  assert.equal((await get(`locks?session=${lock.session}`)).locks.length, 1);
  assert.equal((await get(`sessions?session=${lock.session}`)).sessions[0].id, lock.session);
  assert.equal(shown.name, 'jobs/nightly');
  const [{ remainingMs, ttlMs, client: holder, session }] = shown.holders;
  assert.equal(session, lock.session);
  assert.ok(remainingMs > 0 && remainingMs <= ttlMs);
  assert.equal(holder.name, 'nightly.js');
  assert.equal(holder.pid, process.pid);
  assert.equal(shown.waiting.length, 2);
  stop.abort();
  await Promise.allSettled(waiting);
  await lock.unlock();
  await registry.put('after', 'it was released');
  await until('the follower knows', async () => (await get('key?key=after')).record !== undefined);
  assert.deepEqual((await get('locks')).locks, []);
  const then = await get(`locks?at=${heldAt}`);
  assert.equal(then.locks[0].holders[0].session, lock.session);
  const earlier = await get(`changes?before=${then.revision + 1}`);
  assert.equal(earlier.changes[0].type, 'waits');
  assert.deepEqual(
    (await get('changes')).changes.slice(0, 2).map((one: Reply) => [one.type, one.key]),
    [
      ['put', 'after'],
      ['unlocked', 'jobs/nightly'],
    ],
  );
});

test('[LOCK-85] a follower, too, says how long a lock has been held', async () => {
  await using lock = await client.registry.acquire('held/for-long');
  await setTimeout(500);
  const { locks } = await follower.registry.locks({ prefix: lock.name });
  const { ageMs } = locks[0]!.holders[0]!;
  assert.ok(ageMs >= 400, `${ageMs}`);
});

test('[HTTP-21] keys are listed by folder, by a part of their name, and in pages', async () => {
  const names = ['f/a/1', 'f/a/2', 'f/b', 'f/c/1'];
  for (const name of names) await client.registry.put(name, `value of ${name}`);
  await client.registry.put(Uint8Array.of(0x66, 0x2f, 0xff), Uint8Array.of(0xfe));
  const hex = { hex: '662fff' };
  await until('the follower has all', async () => (await get('keys?prefix=f/')).count === 5);
  const folded = await get('keys?prefix=f/&fold=/');
  assert.deepEqual(folded.folders, [
    { prefix: 'f/a/', count: 2 },
    { prefix: 'f/c/', count: 1 },
  ]);
  assert.deepEqual(
    folded.keys.map((one: Reply) => one.key),
    ['f/b', hex],
  );
  const found: unknown[] = [];
  for (let next: string | undefined = ''; next !== undefined;) {
    const page = await get(`keys?prefix=f/&limit=2&after=${next}`);
    found.push(...page.keys.map((one: Reply) => one.key));
    ({ next } = page);
  }
  assert.deepEqual(found, [...names, hex]);
  const [one, ...others] = (await get('keys?search=c/')).keys;
  assert.equal(one.preview, 'value of f/c/1');
  assert.deepEqual(others, []);
  assert.deepEqual((await get('key?keyHex=662fff')).record.value, { hex: 'fe' });
});

test('[HTTP-22] a key is changed only as it was read, and keeps its time to live', async () => {
  const { modRevision } = await client.registry.put('edited', '1', { ttl: '1h' });
  const { revision } = await ask('PUT', 'key', { key: 'edited', value: '2', modRevision });
  const stale = await ask('PUT', 'key', { key: 'edited', value: '3', modRevision });
  assert.equal(stale.status, 409);
  const record = await client.registry.get('edited');
  assert.deepEqual([record?.text(), record?.modRevision], ['2', revision]);
  assert.ok((record?.ttlMs ?? 0) > 3_000_000);
  assert.equal((await ask('DELETE', `key?key=edited&modRevision=${modRevision}`)).status, 409);
  assert.equal((await ask('DELETE', `key?key=edited&modRevision=${revision}`)).status, undefined);
  assert.equal(await client.registry.get('edited'), undefined);
  assert.equal((await ask('PUT', 'key', 'no object')).status, 400);
  assert.equal((await get('keys?at=1')).status, 410);
});

test('[HTTP-22] a change can increment a key, and set or keep its TTL', async () => {
  const key = 'counted';
  const expiry = async (): Promise<number> => (await client.registry.get(key))!.untilClusterTime!;
  assert.equal((await ask('PUT', 'key', { key, ttl: '1h' })).status, 404);
  assert.equal((await ask('PUT', 'key', { key, increment: 2, ttl: '1h' })).sum, 2);
  const first = await expiry();
  await ask('PUT', 'key', { key, value: '7', keepTtl: true });
  assert.equal((await ask('PUT', 'key', { key, increment: 1, ttl: '5h' })).sum, 8);
  assert.equal(await expiry(), first);
  await ask('PUT', 'key', { key, ttl: '2h' });
  assert.ok((await expiry()) >= first + 3_600_000);
  const rejected = await ask('PUT', 'key', { key, value: '1', ttlMs: 5 });
  assert.equal(rejected.status, 400);
  assert.match(rejected.text, /no field ttlMs: give ttl/);
  assert.equal((await client.registry.get(key))!.text(), '8');
  for (const bad of [
    {},
    { ttl: {} },
    { increment: '1' },
    { increment: 1, value: '1' },
    { increment: 1, ttl: 0 },
    { increment: 1, keepTtl: true },
  ]) {
    assert.equal((await ask('PUT', 'key', { key, ...bad })).status, 400, JSON.stringify(bad));
  }
});

test('[HTTP-22] after a rejected change, the next response shows the present value', async () => {
  const { modRevision } = await client.registry.put('contested', '1');
  const local = { consistency: 'local' } as const;
  const isThere = async (value: string): Promise<boolean> =>
    (await follower.registry.get('contested', local))?.text() === value;
  await until('the follower has it', () => isThere('1'));
  assert.equal((await get('key?key=contested')).record.value, '1');
  await client.registry.put('contested', '2');
  await until('the follower has the change', () => isThere('2'));
  const rejected = await ask('PUT', 'key', { key: 'contested', value: '3', modRevision });
  assert.equal(rejected.status, 409);
  assert.equal((await get('key?key=contested')).record.value, '2');
});

test('[HTTP-24] changes are listed up to a moment, with the reason of an operator', async () => {
  const { registry } = client;
  await registry.put('before/first', '1');
  const { token } = await registry.lock('broken');
  await registry.breakLock('broken', token, 'its host is gone');
  const { modRevision: revision } = await registry.put('value', 'old');
  await until(
    'the follower has it',
    async () => (await get('timeline')).newest.revision >= revision,
  );
  const heldAt = (await get('timeline')).newest.at;
  // Both may be made in the same millisecond.
  const changed = await Promise.all([registry.put('value', 'new'), registry.put('other', 'x')]);
  const last = Math.max(...changed.map((record) => record.modRevision));
  await until('the follower knows', async () => (await get('changes')).revision >= last);
  const [first, second] = (await get(`changes?at=${heldAt}`)).changes;
  assert.deepEqual([first.key, first.preview], ['value', 'old']);
  assert.deepEqual(
    [second.type, second.cause, second.reason, second.preview],
    ['unlocked', 'broken', 'its host is gone', undefined],
  );
  const values = [revision - 1, revision, changed[0].modRevision].map(async (at) => {
    return (await get(`key?key=value&revision=${at}`)).record?.value;
  });
  assert.deepEqual(await Promise.all(values), [undefined, 'old', 'new']);
  assert.equal((await get('key?key=value&revision=0')).record, undefined);
});

test('[HTTP-24] changes that did not fit are counted', async () => {
  const writes = ['l/1', 'l/2', 'l/3'].map((key) => op.put(key, 'x'.repeat(600_000)));
  const { revision } = await client.registry
    .txn()
    .then(...writes)
    .commit();
  await until('the follower knows', async () => (await get('changes')).revision >= revision);
  const { changes } = await get(`changes?before=${revision + 1}&limit=1`);
  assert.deepEqual(
    changes.map((one: Reply) => one.omitted),
    [undefined, 1],
  );
});

test('[HTTP-22] a value that is too long is rejected with the reason', async () => {
  const { status, text } = await ask('PUT', 'key', { key: 'long', value: 'x'.repeat(5_000_000) });
  assert.equal(status, 413);
  assert.match(text, /must not exceed 4194304 bytes/);
  // On the same connection.
  assert.deepEqual(Object.keys(await get('key?key=long')), ['revision']);
});

async function roleOf(id: string): Promise<string> {
  return (await get('cluster')).nodes.find((node: Reply) => node.id === id).role;
}

test('[HTTP-23] a learner is shown as such, though raft knows it as a follower', async () => {
  const leader = await cluster.leader();
  await leader.demote(follower.id);
  await until('it is a learner', async () => (await roleOf(follower.id)) === 'learner');
  await leader.promote(follower.id);
  await until('it is a voter', async () => (await roleOf(follower.id)) === 'follower');
});

test('[HTTP-23] all nodes are shown, with why one cannot be reached', async () => {
  const view = await get('cluster');
  assert.deepEqual(view.nodes.map((node: Reply) => node.id).toSorted(), ['a', 'b', 'c']);
  assert.ok(view.nodes.every((node: Reply) => node.reachable));
  assert.deepEqual(
    view.nodes.map((node: Reply) => node.pageUrl),
    view.nodes.map((node: Reply) => `http://${node.address}/`),
  );
  const leader = await cluster.leader();
  const gone = cluster.nodes.find((node) => node !== leader && node !== follower)!;
  await gone.stop();
  let shown: Reply;
  await until('it is missed', async () => {
    shown = (await get('cluster')).nodes.find((node: Reply) => node.id === gone.id);
    return !shown.reachable;
  });
  const { problem, role } = shown;
  assert.equal(role, 'follower');
  assert.match(problem, /cannot be reached/);
});
