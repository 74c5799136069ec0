/** A running client follows a cluster that was restored from its own, and no other. */
import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { before, test } from 'node:test';
import { connect, Holdfast, MemoryLogStore, restoreBackup } from '../../src/index.ts';
import type { HoldfastNode } from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';
import { failure } from './support/failure.ts';

type Peers = Readonly<Record<string, string>>;

const warnings: string[] = [];
// In a hook, since other files may share this process.
before(
  () =>
    void process
      .removeAllListeners('warning')
      .on('warning', ({ message }) => warnings.push(message)),
);

function start(peers: Peers, store = new MemoryLogStore(), id = 'a'): Promise<HoldfastNode> {
  return Holdfast.start({ id, peers, store, settings: SETTINGS });
}

async function backupOf(node: HoldfastNode): Promise<Uint8Array[]> {
  return await Readable.from(node.backup()).toArray();
}

async function restored(backup: Uint8Array[], peers: Peers, id = 'a'): Promise<HoldfastNode> {
  const store = new MemoryLogStore();
  await restoreBackup({ file: Readable.from(backup), store, id, peers });
  return await start(peers, store, id);
}

test('[API-940] after a restore sessions end, watches are compacted, and maps reload', async () => {
  const [a = '', b = ''] = await freeAddresses(2);
  await using old = await start({ a });
  await using client = await connect({ endpoints: [a] });
  const { registry } = client;
  await registry.put('k', 'saved');
  const map = await registry.map('m');
  await map.put('entry', 'saved');
  const lock = await registry.acquire('job', { ttl: '10m' });
  const waiting = failure(registry.acquire('job', { ttl: '10m' }));
  const backup = await backupOf(old);
  await registry.put('k', 'lost');
  await map.put('entry', 'lost');
  const watch = registry.watch({ key: 'k' });
  await watch.started;
  const watching = failure(watch[Symbol.asyncIterator]().next());
  await old.stop();

  // The client reaches node a while a still waits for b.
  const starting = restored(backup, { a, b });
  await until('a listens', async () => (await client.status())[0]?.status !== undefined);
  assert.equal((await failure(registry.get('k', { timeout: 150 }))).code, 'connection-lost');
  await using second = await restored(backup, { a, b }, 'b');
  await using first = await starting;

  assert.equal((await registry.get('k'))?.text(), 'saved');
  assert.equal(lock.signal.reason.code, 'session-expired');
  assert.match(lock.signal.reason.message, /restored from a backup/);
  assert.equal((await waiting).code, 'session-expired');
  assert.equal((await watching).code, 'compacted');
  await until('the map is loaded again', () => map.get('entry') === 'saved');
  await registry.put('k', 'after');
  assert.equal((await second.registry.get('k'))?.text(), 'after');
  await using again = await registry.acquire('job');
  assert.ok(again.token > lock.token);
  assert.equal(warnings.filter((text) => text.includes(first.status().clusterId)).length, 1);
});

test('[API-941] a write in flight is unknown, and an unsent one is applied once', async () => {
  const [a = '', b = ''] = await freeAddresses(2);
  const [one, two] = await Promise.all(['a', 'b'].map((id) => start({ a, b }, undefined, id)));
  await using first = one!;
  await using second = two!;
  await first.transfer('a');
  await using client = await connect({ endpoints: [a], requestTimeout: '30s' });
  await client.registry.put('k', 'saved');
  const backup = await backupOf(first);
  await second.stop();
  const { lastIndex } = first.status();
  const inFlight = failure(client.registry.put('doubted', 'v'));
  const isSent = (): boolean => {
    return first.status().lastIndex > lastIndex || first.status().pendingCommands > 0;
  };
  await until('the node has the write', isSent);
  await first.stop();
  await until('the client is cut off', () =>
    client.members({ timeout: 20 }).then(
      () => false,
      () => true,
    ),
  );
  const unsent = client.registry.put('later', 'v');
  await using next = await restored(backup, { a });
  const { code, outcome } = await inFlight;
  assert.deepEqual([code, outcome], ['connection-lost', 'unknown']);
  assert.equal((await unsent).version, 1);
  assert.equal(await next.registry.get('doubted'), undefined);
});

test('[API-940] a client follows restores that it missed, and never goes back', async () => {
  const [a = '', aside = ''] = await freeAddresses(2);
  const store = new MemoryLogStore();
  await using old = await start({ a }, store);
  await using client = await connect({ endpoints: [a] });
  await using pinned = await connect({ endpoints: [a], clusterId: old.status().clusterId });
  await client.registry.put('k', 'first');
  const backup = await backupOf(old);
  await old.stop();
  await using missed = await restored(backup, { a: aside });
  await missed.registry.put('k', 'second');
  await using third = await restored(await backupOf(missed), { a });
  assert.equal((await client.registry.get('k'))?.text(), 'second');
  assert.equal((await failure(pinned.registry.get('k'))).code, 'wrong-cluster');

  await third.stop();
  await using returned = await start({ a }, store);
  // A read goes first: a write on the connection that has just closed would be in doubt.
  assert.equal((await failure(client.registry.get('k'))).code, 'wrong-cluster');
  const error = await failure(client.registry.put('k', 'back'));
  assert.deepEqual([error.code, error.outcome], ['wrong-cluster', 'not-applied']);
  assert.match(error.message, /which a restore has replaced/);
  assert.equal((await returned.registry.get('k'))?.text(), 'first');
});

test('[API-940] a client with a login follows each restore of the same backup', async () => {
  const [a = ''] = await freeAddresses(1);
  await using old = await start({ a });
  await old.registry.access.addUser('ops', { roles: ['root'] });
  const { token } = await old.registry.access.createToken('ops');
  await using client = await connect({ endpoints: [a], token });
  await client.registry.access.enableAuth();
  const backup = await backupOf(old);
  await old.stop();
  let revision = 0;
  for (let round = 0; round < 2; round++) {
    await using node = await restored(backup, { a });
    assert.equal(await client.registry.get('k'), undefined);
    const put = await client.registry.put('k', 'v');
    assert.ok(put.modRevision > revision);
    revision = put.modRevision;
    assert.equal((await node.registry.get('k'))?.text(), 'v');
  }
});

test('[API-942] a copy on one endpoint takes no client from a cluster that works', async () => {
  const [a = '', copy = ''] = await freeAddresses(2);
  const store = new MemoryLogStore();
  await using original = await start({ a }, store);
  await using client = await connect({
    endpoints: [copy, a],
    requestTimeout: '30s',
  });
  await using drill = await restored(await backupOf(original), { a: copy });
  await original.registry.put('k', 'original');
  // A backup tries the first endpoint first.
  const saved = Buffer.concat(await Readable.from(client.backup()).toArray());
  assert.ok(saved.includes(original.status().clusterId));
  await client.registry.put('k', 'of the client');
  assert.equal(await drill.registry.get('k'), undefined);
});
