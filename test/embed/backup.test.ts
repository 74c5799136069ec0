/** From a cluster under load to a backup, and from the backup to a new cluster. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { LevelLogStore } from '../../adapters/level/index.ts';
import { SqliteLogStore } from '../../adapters/sqlite/index.ts';
import {
  connect,
  Holdfast,
  inspectBackup,
  MemoryLogStore,
  op,
  restoreBackup,
  saveBackup,
  type HoldfastNode,
  type LogStore,
} from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS, startCluster } from './support/cluster.ts';
import { failure } from './support/failure.ts';

const IDS = ['a', 'b', 'c'];
const BALANCE = 100;
const ACCOUNTS = 10;

let directory = '';
before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'holdfast-restore-'));
});
after(() => rm(directory, { recursive: true }));

function startNode(
  id: string,
  peers: Readonly<Record<string, string>>,
  store: LogStore,
  log: string[] = [],
): Promise<HoldfastNode> {
  const listen = peers[id] ?? '';
  return Holdfast.start({
    id,
    listen,
    peers,
    store,
    settings: SETTINGS,
    log: (_level, line) => log.push(line),
  });
}

async function total(node: HoldfastNode): Promise<number> {
  let sum = 0;
  for await (const record of node.registry.records({ prefix: 'accounts/' })) {
    sum += Number(record.text());
  }
  return sum;
}

/** Transfers money until it is stopped; resolves to the number of transfers. */
async function transfers(node: HoldfastNode, stop: AbortSignal): Promise<number> {
  let count = 0;
  for (; !stop.aborted; count++) {
    const [from, to] = [count % ACCOUNTS, (count * 7 + 3) % ACCOUNTS];
    if (from === to) continue;
    const move = [op.increment(`accounts/${from}`, -1), op.increment(`accounts/${to}`, 1)];
    await node.registry
      .txn()
      .then(...move)
      .commit();
  }
  return count;
}

test('[BACKUP-1] [BACKUP-4] [BACKUP-5] a cluster is restored on other stores', async () => {
  await using old = await startCluster();
  const [source] = old.nodes;
  assert.ok(source !== undefined);
  const { registry } = source;
  for (let i = 0; i < ACCOUNTS; i++) await registry.put(`accounts/${i}`, `${BALANCE}`);
  for (let i = 0; i < 50; i++) await registry.put(`filler/${i}`, new Uint8Array(20_000));
  await registry.put('ttl', 'v', { ttl: '1h' });
  const lock = await registry.lock('job');
  await registry.put('ephemeral', 'v', { ephemeral: true });
  const stop = new AbortController();
  const busy = transfers(source, stop.signal);
  const file = join(directory, 'bank.hfb');
  await using client = await connect({ endpoints: old.endpoints });
  await saveBackup(client.backup(), file);
  stop.abort();
  assert.ok((await busy) > 0, 'there was a load');
  const report = await inspectBackup(file);
  assert.equal(report.clusterId, source.status().clusterId);
  assert.equal(report.keys, ACCOUNTS + 50 + 2);
  // The old cluster keeps running. Its later writes are lost with it.
  await lock.unlock();
  const late = await registry.lock('job', { session: await registry.openSession() });

  const addresses = await freeAddresses(3);
  const peers = Object.fromEntries(IDS.map((id, i) => [id, addresses[i] ?? '']));
  const stores = [
    new SqliteLogStore({ path: join(directory, 'a.db') }),
    new LevelLogStore({ path: join(directory, 'b') }),
    new MemoryLogStore(),
  ];
  for (const [i, store] of stores.entries()) {
    const restored = await restoreBackup({ file, store, id: IDS[i] ?? '', peers });
    assert.equal(restored.keys, ACCOUNTS + 50 + 1);
    assert.equal(restored.clusterName, 'holdfast');
    assert.ok(restored.endedSessions > 0);
  }
  const nodes = await Promise.all(stores.map((store, i) => startNode(IDS[i] ?? '', peers, store)));
  try {
    const [a, b, c] = nodes;
    assert.ok(a !== undefined && b !== undefined && c !== undefined);
    for (const node of nodes) assert.equal(await total(node), ACCOUNTS * BALANCE);
    assert.notEqual(a.status().clusterId, source.status().clusterId);
    assert.deepEqual(await b.registry.sessions(), []);
    assert.equal(await c.registry.get('ephemeral'), undefined);
    assert.ok((await a.registry.get('ttl'))?.untilClusterTime !== undefined);
    const next = await b.registry.lock('job', { try: true });
    assert.ok(next.token > late.token + 900_000_000, `${next.token} after ${late.token}`);
    assert.ok(next.session > late.session);
    const compacted = await failure(c.registry.watch({ prefix: '', from: 5 }).started);
    assert.equal(compacted.code, 'compacted');
    const gone = await failure(a.registry.put('x', 'v', { session: late.session }));
    assert.equal(gone.code, 'session-expired');
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
});

test('[BACKUP-5] two restores of one backup give out different fencing tokens', async () => {
  const [address = ''] = await freeAddresses(1);
  const peers = { a: address };
  const file = join(directory, 'twice.hfb');
  const first = await startNode('a', peers, new MemoryLogStore());
  await first.registry.put('k', 'v');
  await saveBackup(first.backup(), file);
  await first.stop();
  const [tokens, sessions]: [number[], number[]] = [[], []];
  for (let restore = 0; restore < 3; restore++) {
    const store = new MemoryLogStore();
    const { revision } = await restoreBackup({ file, store, id: 'a', peers });
    const node = await startNode('a', peers, store);
    for (let i = 0; i < 5; i++) {
      const lock = await node.registry.lock('job', { session: await node.registry.openSession() });
      assert.ok(lock.token > revision);
      tokens.push(lock.token);
      sessions.push(lock.session);
      await lock.unlock();
    }
    assert.equal((await node.registry.get('k'))?.text(), 'v');
    await node.stop();
  }
  for (const given of [tokens, sessions]) {
    const growing = given.every((one, at) => at === 0 || one > given[at - 1]!);
    assert.ok(growing, `each restore goes on above the one before: ${given.join(' ')}`);
  }
});

test('[BACKUP-7] [NODE-36] nodes of the old cluster cannot talk to the restored one', async () => {
  const [where = '', elsewhere = ''] = await freeAddresses(2);
  const log: string[] = [];
  const store = new MemoryLogStore();
  const first = await startNode('a', { a: where }, store);
  await first.registry.put('k', 'v');
  const file = join(directory, 'one.hfb');
  await saveBackup(first.backup(), file);
  const { clusterId } = first.status();
  const member = { id: 'b', address: elsewhere, promote: false };
  await assert.rejects(first.addMember(member), { code: 'membership-refused', message: /--join/ });
  await first.stop();
  const joined = await Holdfast.start({ id: 'a', listen: where, peers: {}, store });
  await joined.addMember(member);
  await joined.stop();

  const restoredStore = new MemoryLogStore();
  const peers = { b: elsewhere };
  await restoreBackup({ file, store: restoredStore, id: 'b', peers });
  const old = await startNode('a', { a: where }, store, log);
  const restored = await startNode('b', peers, restoredStore);
  try {
    assert.notEqual(restored.status().clusterId, clusterId);
    await restored.registry.put('k', 'new');
    await until('the old node is told', () =>
      log.some((line) => /rejected.*cluster id/.test(line)),
    );
    assert.equal((await restored.registry.get('k'))?.text(), 'new');
    assert.equal((await old.registry.get('k'))?.text(), 'v');
  } finally {
    await Promise.all([old.stop(), restored.stop()]);
  }
});

test('[BACKUP-11] a rejected restore does not open the store', async () => {
  const node = await startNode('a', { a: (await freeAddresses(1))[0] ?? '' }, new MemoryLogStore());
  await node.registry.put('k', 'v');
  const file = join(directory, 'small.hfb');
  await saveBackup(node.backup(), file);
  await node.stop();
  const peers = { a: '127.0.0.1:7400' };
  const store = new MemoryLogStore();
  const rejected: [Record<string, unknown>, string, RegExp][] = [
    [{ file: join(directory, 'absent') }, 'invalid-argument', /ENOENT/],
    [{ id: 'not an id' }, 'invalid-argument', /id: a node id must consist of/],
    [
      { id: 'z' },
      'invalid-argument',
      /peers must list every node of the new cluster: 'z' is not in a/,
    ],
    [{ peers: { a: 'nowhere' } }, 'invalid-argument', /peers.a: an address must be host:port/],
    [{ bumpRevision: 0 }, 'invalid-argument', /bumpRevision must be at least 1/],
    [{ bumpRevision: 2 ** 53 - 1 }, 'invalid-argument', /exceeds 2\^53 - 1/],
  ];
  for (const [overrides, code, message] of rejected) {
    const options = { file, store, id: 'a', peers, ...overrides };
    const error = await failure(restoreBackup(options));
    assert.equal(error.code, code);
    assert.match(error.message, message);
    await assert.rejects(() => store.dump(), 'the store was not opened');
  }
  const restored = await restoreBackup({ file, store, id: 'a', peers, bumpRevision: 7 });
  assert.equal(restored.revision, 2 + 7 + 0);
  assert.match(
    (await failure(restoreBackup({ file, store, id: 'a', peers }))).message,
    /needs an empty store/,
  );
});

test('[BACKUP-3] an aborted backup ends, and a backup skips unreachable endpoints', async () => {
  await using cluster = await startCluster();
  const [a] = cluster.nodes;
  assert.ok(a !== undefined);
  for (let i = 0; i < 20; i++) await a.registry.put(`k${i}`, new Uint8Array(100_000));
  const [away = ''] = await freeAddresses(1);
  await using client = await connect({ endpoints: [away, ...cluster.endpoints] });
  const abort = new AbortController();
  let pieces = 0;
  const reading = (async () => {
    for await (const piece of client.backup({ signal: abort.signal })) {
      assert.ok(piece.length > 0);
      if (++pieces === 2) abort.abort();
    }
  })();
  assert.equal((await failure(reading)).code, 'aborted');
  const left = client.backup()[Symbol.asyncIterator]();
  assert.equal((await left.next()).done, false);
  await left.return?.();
  await saveBackup(client.backup({ consistency: 'local' }), join(directory, 'third.hfb'));
  const file = join(directory, 'fourth.hfb');
  await saveBackup(a.backup(), file);
  assert.equal((await inspectBackup(file)).keys, 20);
});

/** The number of keys in a backup of this node's own state. */
async function keysOf(node: HoldfastNode): Promise<number> {
  const file = join(directory, 'local.hfb');
  await saveBackup(node.backup({ consistency: 'local' }), file, { force: true });
  return (await inspectBackup(file)).keys;
}

function stopAll(nodes: readonly HoldfastNode[]): Promise<unknown> {
  return Promise.all(nodes.map((node) => node.stop()));
}

test('[BACKUP-500] a local backup is rejected only while it may lack old writes', async (t) => {
  const addresses = await freeAddresses(3);
  const peers = Object.fromEntries(IDS.map((id, at) => [id, addresses[at]!]));
  const stores = new Map(IDS.map((id) => [id, new MemoryLogStore()]));
  const started: HoldfastNode[] = [];
  const start = async (id: string): Promise<HoldfastNode> => {
    const node = await startNode(id, peers, stores.get(id)!);
    started.push(node);
    return node;
  };
  t.after(() => stopAll(started));

  await stopAll(await Promise.all(IDS.map(start)));
  let alone = await start('a');
  assert.equal(await keysOf(alone), 0, 'its log holds no command');
  await stopAll([alone]);

  const all = await Promise.all(IDS.map(start));
  await all[0]!.registry.put('k', 'v');
  await stopAll(all);
  alone = await start('a');
  const rejected = await failure(keysOf(alone));
  assert.equal(rejected.code, 'no-quorum');
  assert.match(rejected.message, /whether entr(y|ies) \d+.* of its log .*holdfast recover/);
  const other = await start('b');
  assert.equal((await alone.registry.get('k'))?.text(), 'v');
  assert.equal(await keysOf(alone), 1);
  await stopAll([other]);
  await until('no leader', () => alone.status().leader === undefined);
  assert.equal(await keysOf(alone), 1, 'without a leader, but it had one');
});
