/** Three nodes in this process: options, status, leadership, members, replicas, backups. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import {
  connect,
  DEFAULT_SERVICE_LIMITS,
  defaultLimits,
  defaultSettings,
  Holdfast,
  inspectBackup,
  MemoryLogStore,
  restoreBackup,
  saveBackup,
  statusOf,
} from 'holdfast';
import { LevelLogStore } from 'holdfast/adapters/level';
import { SqliteLogStore } from 'holdfast/adapters/sqlite';
import {
  check,
  deepEqual,
  equal,
  finish,
  has,
  notEqual,
  ok,
  refused,
  scratch,
  until,
} from '../checks.mjs';
import { claimAddresses } from '../addresses.mjs';

const directory = scratch();
const [first, second, third, fourth, fifth, restoredAt, nowhere] = await claimAddresses(7);
const peers = { a: first, b: second, c: third };
const lines = [];
const environment = {
  now: () => performance.now(),
  setTimer(delayMs, callback) {
    const timer = setTimeout(() => callback(), Math.ceil(delayMs));
    return () => clearTimeout(timer);
  },
  defer: (callback) => void setImmediate(() => callback()),
  random: Math.random,
  newId: () => crypto.randomUUID(),
  log: () => undefined,
};
const stores = {
  a: new LevelLogStore({ path: join(directory, 'a') }),
  b: new SqliteLogStore({ path: join(directory, 'b.db'), synchronous: 'full' }),
  c: new MemoryLogStore(),
};
// Every setting and limit that there is today, by name, so that one that is renamed is noticed.
const settings = {
  tickMs: 20,
  electionTimeoutMs: 400,
  heartbeatMs: 80,
  maxAppendBytes: 1_000_000,
  maxInflightMessages: 200,
  maxInflightBytes: 8_000_000,
  maxUncommittedBytes: 64_000_000,
  maxCachedBytes: 4_000_000,
  maxPendingCommands: 100_000,
  maxPendingBytes: 128_000_000,
  maxPendingReads: 100_000,
  maxCommandBytes: 8_000_000,
  slowWriteMs: 5000,
  snapshotEveryEntries: 100_000,
  snapshotEveryBytes: 60_000_000,
  trailingEntries: 1000,
  snapshotChunkBytes: 200_000,
  requestTimeoutMs: 6000,
  checkInvariants: true,
  levelDelayMs: 60_000,
  maxStateBytes: 1_000_000_000,
};
const limits = {
  maxKeyBytes: 1024,
  maxValueBytes: 1_048_576,
  maxLabelBytes: 4096,
  maxSessions: 1000,
  maxSessionEdges: 1000,
  maxTableRecords: 1000,
  maxMapEntries: 1000,
  minSessionTtlMs: 1000,
  maxSessionTtlMs: 86_400_000,
  maxTtlMs: 31_622_400_000,
  maxTxnOps: 128,
  maxTxnDepth: 4,
  maxTxnDeletes: 1000,
  maxTxnScanned: 2000,
  maxTxnReadBytes: 2_000_000,
  maxLockDelayMs: 300_000,
  maxTreeLockMs: 300_000,
  maxWindow: 4096,
  maxWindowBytes: 16_000_000,
  historyRevisions: 10_000,
  historyMs: 600_000,
  historyBytes: 100_000_000,
};
const serviceLimits = {
  maxClients: 1000,
  maxClientsPerAddress: 900,
  maxRequestsInFlight: 1000,
  maxRequestBytesInFlight: 60_000_000,
  maxWatchesPerClient: 1000,
  maxWatchBytesPerClient: 16_000_000,
  maxCommandBytes: 2_000_000,
  maxQueryBytes: 1_000_000,
  maxFrameBytes: 16_000_000,
  pauseOutputBytes: 4_000_000,
  maxOutputBytes: 64_000_000,
  watchWindowBytes: 1_000_000,
  watchSliceBytes: 200_000,
  watchMarkRevisions: 1000,
  clientStallMs: 30_000,
  maxBacklogBytes: 200_000_000,
  slowRequestMs: 2000,
  maxBackups: 1,
  backupStallMs: 5000,
  maxBackupGrowthBytes: 100_000_000,
};

await check('every default has a name of today, and every name a default', async () => {
  has(defaultSettings, Object.keys(settings).join(' '));
  has(defaultLimits, Object.keys(limits).join(' '));
  has(DEFAULT_SERVICE_LIMITS, Object.keys(serviceLimits).join(' '));
  const values = [defaultSettings, defaultLimits, DEFAULT_SERVICE_LIMITS].flatMap(Object.values);
  ok(values.every((value) => typeof value === 'boolean' || value > 0));
  // Limits are part of the log's format: what today's cluster may hold has to stay allowed.
  ok(defaultLimits.maxKeyBytes >= 1024 && defaultLimits.maxValueBytes >= 1_048_576);
});

const nodes = await Promise.all(
  Object.keys(peers).map((id) =>
    Holdfast.start({
      id,
      listen: peers[id],
      advertise: peers[id],
      peers,
      routes: id === 'a' ? { b: peers.b } : {},
      clusterName: 'compat',
      store: stores[id],
      settings,
      limits,
      serviceLimits,
      log: (level, line) => lines.push([level, line]),
      ...(id === 'c' ? { environment } : {}),
      signal: new AbortController().signal,
      registry: {
        requestTimeout: '6s',
        defaultTtl: '1d',
        sessionTtl: '9s',
        exactlyOnce: true,
        maxInFlight: 50,
      },
    }),
  ),
);
const [a, b, c] = nodes;
const client = await connect({ endpoints: Object.values(peers), clusterName: 'compat' });

await check('a node tells of itself', async () => {
  const leader = await a.waitForLeader({ timeout: '5s' });
  ok(leader in peers);
  deepEqual([a.id, a.address], ['a', peers.a]);
  const status = a.status();
  has(
    status,
    'id address role term leader leaderAddress commitIndex appliedIndex snapshotIndex ' +
      'firstIndex lastIndex clusterTime clusterId storeId store membership transferTo ' +
      'unhealthy pendingCommands',
  );
  deepEqual([status.store, b.status().store, c.status().store], ['level', 'sqlite', 'memory']);
  deepEqual(status.membership.voters, ['a', 'b', 'c']);
  deepEqual(
    a.members().map(({ id, address, role }) => [id, address, role]),
    Object.entries(peers).map(([id, address]) => [id, address, 'voter']),
  );
  ok((await b.registry.put('x', '1')).untilClusterTime > 0);
  equal((await c.registry.get('x')).text(), '1');
  ok(
    lines.every(
      ([level, line]) => ['debug', 'info', 'warn', 'error'].includes(level) && line !== '',
    ),
  );
  ok(lines.length > 0);
});

await check('statuses over the network', async () => {
  const [one, , , away] = await statusOf({
    endpoints: [...Object.values(peers), nowhere],
    requestTimeout: 500,
  });
  equal(one.endpoint, peers.a);
  equal(one.error, undefined);
  has(
    one.status,
    'id address role term leader leaderAddress commitIndex appliedIndex snapshotIndex ' +
      'lastIndex revision store storeId clusterName clusterId unhealthy members',
  );
  deepEqual([away.status, typeof away.error], [undefined, 'string']);
  equal((await client.status({ timeout: '5s' })).length, 3);
});

await check('leadership is handed over, by a node and by a client', async () => {
  await client.transfer('b', { timeout: '5s' });
  equal(await a.waitForLeader(), 'b');
  await a.transfer('a', { timeout: '5s' });
  await until('a leads', () => a.status().role === 'leader');
  await client.transfer();
  await until('another leads', () => a.status().leader !== 'a' && a.status().leader !== undefined);
  await a.transfer();
});

await check('members come, change and go, by a node and by a client', async () => {
  const joining = Holdfast.start({
    id: 'd',
    listen: fourth,
    peers: {},
    clusterName: 'compat',
    store: new MemoryLogStore(),
    settings,
    limits,
  });
  await client.addMember({ id: 'd', address: fourth, promote: false }, { timeout: '10s' });
  const d = await joining;
  const roleOf = async (id) =>
    (await client.members({ timeout: '5s' })).find((one) => one.id === id)?.role;
  equal(await roleOf('d'), 'learner');
  await until('d can vote', () =>
    client.promote('d').then(
      () => true,
      ({ code }) => (equal(code, 'membership-refused'), false),
    ),
  );
  equal(await roleOf('d'), 'voter');
  await client.demote('d', { timeout: '10s' });
  equal(await roleOf('d'), 'learner');
  await client.removeMember('d', { timeout: '10s' });
  equal(await roleOf('d'), undefined);
  await d.stop();
  equal(await d.stopped, undefined);
  const joins = Holdfast.start({
    id: 'e',
    listen: fifth,
    peers: {},
    clusterName: 'compat',
    store: new MemoryLogStore(),
    settings,
    limits,
  });
  await a.addMember({ id: 'e', address: fifth, promote: false }, { timeout: '10s' });
  const e = await joins;
  await until('e can vote', () =>
    a.promote('e', { timeout: '5s' }).then(
      () => true,
      () => false,
    ),
  );
  await a.demote('e', { timeout: '10s' });
  await a.removeMember('e', { timeout: '10s' });
  await e.stop();
  await refused('membership-refused', () => a.removeMember('nobody'));
});

await check('replicas are compared, quarantined and installed anew', async () => {
  const steps = [];
  const seen = await client.verify({
    quick: false,
    timeout: '20s',
    maxDifferences: 5,
    signal: new AbortController().signal,
    onProgress: ({ step, ready, members }) => steps.push([step, ready, members]),
  });
  has(seen, 'index revision keys members diverged majority reference');
  deepEqual(
    [seen.diverged, seen.majority, seen.members.length, steps.length > 0],
    [false, true, 3, true],
  );
  has(seen.members[0], 'id state root revision differences differing more note');
  ok(seen.members.every(({ state }) => state === 'equal'));
  equal((await a.verify({ quick: true })).diverged, false);
  await client.quarantine('c', { timeout: '5s' });
  await refused('quarantined', () => c.registry.get('x', { consistency: 'local', timeout: 300 }));
  await client.endQuarantine('c', { timeout: '5s' });
  equal((await c.registry.get('x')).text(), '1');
  await a.quarantine('b');
  await a.endQuarantine('b');
  const before = b.status().storeId;
  await client.reinstall('b', { timeout: '30s' });
  notEqual(b.status().storeId, before);
  equal((await b.registry.get('x')).text(), '1');
  await a.reinstall('c', { timeout: '30s' });
});

await check('a backup is saved, inspected and restored', async () => {
  await client.registry.put('kept', 'yes', { ttl: '1h' });
  const lock = await client.registry.lock('held');
  const file = join(directory, 'one.hfb');
  const told = [];
  const bytes = await saveBackup(
    client.backup({ consistency: 'linearizable', timeout: '5s' }),
    file,
    {
      onProgress: (sofar) => told.push(sofar),
    },
  );
  equal(bytes, statSync(file).size);
  equal(told.at(-1), bytes);
  await refused('invalid-argument', () => saveBackup(a.backup(), file));
  await saveBackup(a.backup({ consistency: 'local' }), file, { force: true });
  const report = await inspectBackup(file);
  has(report, 'clusterName clusterId node revision index clusterTime savedAt bytes keys sessions');
  deepEqual([report.clusterName, report.node, report.bytes > 0], ['compat', 'a', true]);
  const store = new SqliteLogStore({ path: join(directory, 'restored.db') });
  const options = { id: 'r', peers: { r: restoredAt }, clusterName: 'new' };
  const restored = await restoreBackup({ file, store, ...options, bumpRevision: 5000 });
  has(restored, 'digest clusterName revision keys endedSessions');
  deepEqual([restored.clusterName, restored.revision >= report.revision + 5000], ['new', true]);
  await refused('configuration-mismatch', () => restoreBackup({ file, store, ...options }));
  const node = await Holdfast.start({ listen: restoredAt, store, ...options, settings, limits });
  equal((await node.registry.get('kept')).text(), 'yes');
  ok((await node.registry.lock('held')).token > lock.token + 4000);
  await node.stop();
  await store.destroy();
  await lock.unlock();
});

await client.close();
await check('nodes stop, and say so', async () => {
  await Promise.all([a.stop(), b.stop(), c[Symbol.asyncDispose]()]);
  equal(await a.stopped, undefined);
  equal(a.status().role, 'stopped');
  await refused('stopped', () => a.transfer()).catch(() =>
    refused('closed', () => a.registry.get('x')),
  );
});

finish();
