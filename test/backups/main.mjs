/**
 * `npm run test:backups`: real processes, with their backups in SeaweedFS.
 * `-- --quick` has one `Recreate` in place of five.
 */
import assert from 'node:assert/strict';
import { execFile, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { after, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { connect } from 'holdfast';
import { s3Storage } from 'holdfast/adapters/s3';
import { Guard } from '../../dist/jepsen-lite/real/guard.js';
import { catalogOf } from '../../dist/src/backups/catalog.js';
import { freeRange } from '../../dist/test/support/ports.js';
import { untilWith } from '../../dist/test/support/until.js';
import { THREAD_VARIABLE } from '../../dist/test/support/thread-variable.js';
import { startSeaweed } from './seaweed.mjs';

const RECREATES = process.argv.includes('--quick') ? 1 : 5;
const until = untilWith({ withinMs: 90_000, everyMs: 200 });
const { signal } = new AbortController();
const directory = mkdtempSync(join(tmpdir(), 'holdfast-backups-'));
const guard = Guard.start(directory);
const admin = await startSeaweed(directory, guard);
const aws = Object.fromEntries(
  Object.entries(process.env).filter(([one]) => one.startsWith('AWS_')),
);
after(() => guard.close());

const run = (line, env) =>
  promisify(execFile)(process.execPath, line.split(' '), {
    env: { ...aws, ...env },
    timeout: 90_000,
  });
const snapshot = (line, env) => run(`bin/holdfast.js snapshot ${line}`, env);
const backupsOf = async (name) =>
  catalogOf(await s3Storage(`s3://bucket/${name}`).list(signal)).backups;
const ask = async (child) => (child.send('status'), (await once(child, 'message'))[0]);
const uploads = async () =>
  (await admin.listMultipartUploads({ Bucket: 'bucket', Prefix: 'parts/' })).Uploads ?? [];
const valueIn = async (registry, key) => (await registry.get(key))?.text();

const newDisk = () => ({ HOLDFAST_DATA: mkdtempSync(join(directory, 'data-')) });

function startReplica(env) {
  const child = fork('test/backups/replica.mjs', {
    env: { ...THREAD_VARIABLE, ...newDisk(), ...env },
    silent: true,
  });
  guard.begun(child.pid);
  return Object.assign(child, { ended: once(child, 'exit').then(() => guard.ended(child.pid)) });
}

/** Starts replicas that discover only each other. */
async function deploy(t, name, count, variables) {
  const discover = variables?.HOLDFAST_DISCOVER ?? (await freeRange());
  const env = {
    ...aws,
    HOLDFAST_DISCOVER: discover,
    HOLDFAST_VOTERS: count < 3 ? '1' : '3',
    HOLDFAST_BACKUPS: `s3://bucket/${name}`,
    ...variables,
  };
  const children = Array.from({ length: count }, () => startReplica(env));
  let log = '';
  for (const child of children) child.stderr.on('data', (text) => (log += text));
  const logs = (wanted) =>
    until(
      () => `${wanted} in:\n${log}`,
      () => wanted.test(log),
    );
  const stop = (how) => Promise.all(children.map((child) => (child.kill(how), child.ended)));
  t.after(() => stop('SIGKILL'));
  return {
    logs,
    stop,
    isReady: () => log.includes('the service is ready'),
    async registry() {
      await logs(new RegExp(`(the service is ready.*?){${count}}`, 's'));
      const client = await connect({ discover, requestTimeout: '30s' });
      t.after(() => client.close());
      return client.registry;
    },
    /** Waits for a backup with all writes so far. */
    async saved() {
      const now = Date.now();
      const all = await Promise.all(children.map(ask));
      const index = Math.max(...all.map((one) => one.appliedIndex));
      await until('a backup', async () => (await backupsOf(name))[0]?.index >= index);
      const isShown = (one) => one.backups?.savedAt > now - 60_000;
      await until('its status', async () => (await Promise.all(children.map(ask))).some(isShown));
    },
  };
}

/** Passes requests on to SeaweedFS, until `isCut` is set, as by the second part of an upload. */
async function startProxy(t) {
  const state = { isCut: false };
  const server = createServer((from, to) => {
    const { url, method, headers } = from;
    state.isCut ||= url.includes('partNumber=2');
    if (state.isCut) return;
    const onward = request(aws.AWS_ENDPOINT_URL + url, { method, headers }, (response) => {
      // A test may have killed the sender meanwhile.
      if (to.destroyed) response.destroy();
      else pipeline(response, to.writeHead(response.statusCode, response.headers), () => {});
    });
    pipeline(from, onward, () => {});
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return Object.assign(state, { url: `http://127.0.0.1:${server.address().port}` });
}

const registryOf = async (all) => (await Promise.all(all.map((one) => one.registry())))[0];
const OFTEN = { HOLDFAST_BACKUP_INTERVAL: '1s' };
const cases = new Map();

cases.set('[AUTO-3] after the loss of all disks, revert restores, and tokens grow', async (t) => {
  const old = await deploy(t, 'killed', 3, OFTEN);
  const registry = await old.registry();
  await registry.put('a', 'saved');
  await old.saved();
  const { token } = await registry.acquire('lock');
  await old.stop('SIGKILL');
  const next = await deploy(t, 'killed', 3);
  await next.logs(/this replica waits: .*`holdfast snapshot revert s3:\/\/bucket\/killed`/);
  assert.equal(next.isReady(), false);
  await snapshot('revert s3://bucket/killed');
  const restored = await next.registry();
  assert.equal(await valueIn(restored, 'a'), 'saved');
  await restored.put('a', 'served');
  assert.ok((await restored.acquire('other', { timeout: '60s' })).token > token);
});

cases.set('[AUTO-11] an upload that is cut half way leaves no backup', async (t) => {
  const proxy = await startProxy(t);
  const old = await deploy(t, 'cut', 1, { ...OFTEN, AWS_ENDPOINT_URL_S3: proxy.url });
  const registry = await old.registry();
  await registry.put('a', 'saved');
  await old.saved();
  for (let i = 0; i < 12; i++) await registry.put(`large/${i}`, randomBytes(900_000));
  await until('the cut', () => proxy.isCut);
  await registry.put('a', 'served without the storage');
  await old.stop('SIGKILL');
  assert.doesNotMatch((await snapshot('status s3://bucket/cut')).stderr, /damaged/);
  await snapshot('revert s3://bucket/cut');
  assert.equal(await valueIn(await (await deploy(t, 'cut', 1)).registry(), 'a'), 'saved');
});

cases.set('[AUTO-5] [DURABLE-8] members need the storage only after a final backup', async (t) => {
  const proxy = await startProxy(t);
  const discover = await freeRange();
  const shared = { ...OFTEN, HOLDFAST_DISCOVER: discover, AWS_ENDPOINT_URL_S3: proxy.url };
  const members = [1, 2, 3].map(() => ({ ...shared, ...newDisk(), HOLDFAST_VOTERS: '3' }));
  const startAll = () => Promise.all(members.map((one) => deploy(t, 'away', 1, one)));
  const untilCountIsSaved = async (registry) => {
    const { modRevision } = await registry.get('count');
    await until('its backup', async () => (await backupsOf('away'))[0].index >= modRevision);
  };
  const old = await startAll();
  const before = await registryOf(old);
  await until('a backup', async () => (await backupsOf('away')).length > 0);
  proxy.isCut = true;
  // Longer than a call to the storage may take.
  for (let i = 0; i < 6; i++) await sleep(1_000).then(() => before.increment('count'));
  await Promise.all(old.map((one) => one.stop('SIGKILL')));
  const crashed = await startAll();
  const resumed = await registryOf(crashed);
  assert.equal(await resumed.increment('count'), 7);
  proxy.isCut = false;
  await untilCountIsSaved(resumed);
  await Promise.all(crashed.map((one) => one.stop()));
  assert.equal((await backupsOf('away'))[0].isFinal, true);
  proxy.isCut = true;
  const next = await startAll();
  await Promise.any(next.map((one) => one.logs(/not ready after/)));
  const client = await connect({ discover });
  t.after(() => client.close());
  await assert.rejects(client.registry.put('early', '', { timeout: '2s' }));
  proxy.isCut = false;
  const registry = await registryOf(next);
  assert.equal(await registry.increment('count'), 8);
  await untilCountIsSaved(registry);
});

cases.set('[DURABLE-3] two lost disks wait for recover, also with backups', async (t) => {
  const variables = { ...OFTEN, HOLDFAST_DISCOVER: await freeRange(), HOLDFAST_VOTERS: '3' };
  const start = (count) => deploy(t, 'majority', count, variables);
  const [survivor, lost] = await Promise.all([start(1), start(2)]);
  const registry = await lost.registry();
  await registry.put('a', 'saved');
  await until('a backup with that', async () => {
    const [newest] = await backupsOf('majority');
    return newest?.index >= (await registry.get('a')).modRevision;
  });
  await lost.stop('SIGKILL');
  const empty = await start(2);
  await survivor.logs(/this replica waits: .*`holdfast recover /);
  assert.equal(empty.isReady(), false);
  const recover = (more) => run(`bin/holdfast.js recover --cluster shop${more}`, variables);
  const report = await recover('').catch((error) => error);
  await recover(/ --abandon \S+$/m.exec(report.stdout + report.stderr)[0]);
  assert.equal(await valueIn(await empty.registry(), 'a'), 'saved');
});

cases.set('[DURABLE-9] a mistyped prefix does not begin an empty cluster', async (t) => {
  const old = await deploy(t, 'production/orders', 1);
  await (await old.registry()).put('a', 'saved');
  await old.stop();
  for (const mistyped of ['production/ordres', 'prodution/orders']) {
    const replica = await deploy(t, mistyped, 1);
    await replica.logs(/it is unused, while s3:\/\/bucket\/production\/orders has the backups/);
    assert.equal(replica.isReady(), false);
  }
  assert.equal(
    await valueIn(await (await deploy(t, 'production/orders-2', 1)).registry(), 'a'),
    undefined,
  );
});

cases.set('[AUTO-2] Recreate under load loses no acknowledged write', async (t) => {
  const variables = { HOLDFAST_DISCOVER: await freeRange() };
  let replicas = await deploy(t, 'recreate', 3, variables);
  for (let round = 0; round < RECREATES; round++) {
    const registry = await replicas.registry();
    const [key, ended] = [`count/${round}`, new AbortController()];
    let acknowledged = 0;
    const writing = (async () => {
      for (; ; await sleep(2))
        acknowledged = await registry.increment(key, 1, { signal: ended.signal });
    })().catch((error) => t.diagnostic(`${error.code} after ${acknowledged} writes`));
    await until('some load', () => acknowledged > 50);
    await replicas.stop();
    ended.abort();
    await writing;
    replicas = await deploy(t, 'recreate', 3, variables);
    await replicas.logs(/It is final/);
    const found = Number(await valueIn(await replicas.registry(), key));
    assert.ok([0, 1].includes(found - acknowledged), `${found} of ${acknowledged}`);
  }
});

cases.set('[AUTO-25] the runbook gets deleted keys back', async (t) => {
  const variables = { HOLDFAST_DISCOVER: await freeRange(), HOLDFAST_BACKUPS: 's3://bucket/keys' };
  const replicas = await deploy(t, 'keys', 1, { ...variables, ...OFTEN });
  const registry = await replicas.registry();
  await registry.put('orders/7', 'paid');
  await replicas.saved();
  const [{ name }] = JSON.parse((await snapshot('list -w json', variables)).stdout);
  await registry.delete('orders/7');
  const { stdout } = await run(`bin/holdfast.js export orders/ --backup ${name}`, variables);
  const importing = run('bin/holdfast.js import -', variables);
  importing.child.stdin.end(stdout);
  await importing;
  assert.equal(await valueIn(registry, 'orders/7'), 'paid');
});

cases.set('[AUTO-2] with one voter, scaling to zero one by one, and back', async (t) => {
  const variables = { HOLDFAST_DISCOVER: await freeRange(), HOLDFAST_HAND_OVER: '5s' };
  const replicas = await Promise.all([1, 2, 3].map(() => deploy(t, 'zero', 1, variables)));
  const [registry] = await Promise.all(replicas.map((one) => one.registry()));
  for (const one of replicas) {
    await registry.increment('stops');
    await one.stop();
  }
  const next = await deploy(t, 'zero', 1, variables);
  assert.equal(await valueIn(await next.registry(), 'stops'), '3');
});

cases.set('[AUTO-4] green waits until blue has stopped', async (t) => {
  const blue = await deploy(t, 'colours', 2);
  const registry = await blue.registry();
  const green = await deploy(t, 'colours', 2);
  await green.logs(/belongs to a cluster on/);
  await registry.put('a', 'last');
  assert.equal(green.isReady(), false);
  await blue.stop();
  assert.equal(await valueIn(await green.registry(), 'a'), 'last');
});

cases.set(
  '[AUTO-3] [AUTO-13] a damaged newest file stops a start, and commands skip it',
  async (t) => {
    const old = await deploy(t, 'damaged', 1, OFTEN);
    await (await old.registry()).put('a', 'saved');
    await old.saved();
    await old.stop();
    const storage = s3Storage('s3://bucket/damaged', admin);
    const { address } = storage;
    const [newest, good] = JSON.parse((await snapshot(`list ${address} -w json`)).stdout);
    assert.deepEqual([newest.final, good.final], [true, false]);
    const bytes = await buffer(storage.read(newest.name, signal));
    await storage.write(newest.name, [bytes.fill(7, 100, 110)], signal);
    await assert.rejects(snapshot(`status ${address}/${newest.name}`), { code: 1 });
    assert.match((await snapshot(`status ${address}/${good.name}`)).stdout, /keys: 1/);
    const flags = `--id a --peers a=127.0.0.1:7400 --store file --data ${directory}/restored`;
    const { stdout, stderr } = await snapshot(`restore ${address} ${flags}`);
    assert.match(stderr + stdout, new RegExp(`using ${address}/${good.name}\n.* 1 keys`));
    const failed = await deploy(t, 'damaged', 1);
    await failed.logs(/snapshot revert.*corrupt-data/s);
    await failed.stop('SIGKILL');
    await snapshot(`revert ${address}/${good.name}`);
    const next = await deploy(t, 'damaged', 1);
    assert.equal(await valueIn(await next.registry(), 'a'), 'saved');
  },
);

cases.set('[AUTO-11] one of five concurrent calls creates a file', async () => {
  const storage = s3Storage('s3://bucket/race');
  for (let round = 0; round < 10; round++) {
    const create = (i) => storage.create(`file-${round}`, Buffer.of(i), signal);
    const results = await Promise.all([0, 1, 2, 3, 4].map(create));
    const winners = results.flatMap((isCreated, i) => (isCreated ? i : []));
    assert.deepEqual(winners, [...(await buffer(storage.read(`file-${round}`, signal)))]);
  }
});

cases.set('[AUTO-11] a file of several parts appears whole, or leaves nothing', async () => {
  const [storage, bytes] = [s3Storage('s3://bucket/parts'), randomBytes(11_000_000)];
  await storage.write('whole', [bytes], signal);
  assert.ok(bytes.equals(await buffer(storage.read('whole', signal))));
  const abort = new AbortController();
  async function* aborted() {
    yield bytes;
    assert.equal((await uploads()).length, 1);
    abort.abort();
  }
  await assert.rejects(storage.write('half', aborted(), abort.signal), { name: 'AbortError' });
  assert.deepEqual(await uploads(), []);
  assert.deepEqual(await storage.list(signal), [{ name: 'whole', bytes: bytes.length }]);
  for (let i = 0; i < 2; i++) await storage.delete('whole', signal);
  assert.deepEqual(await storage.list(signal), []);
});

cases.set('[AUTO-11] wrong credentials and a missing bucket are named at the start', async (t) => {
  for (const [variables, text] of [
    [{ AWS_SECRET_ACCESS_KEY: 'wrong' }, /the credentials are wrong/],
    [{ AWS_ACCESS_KEY_ID: undefined }, /there are no credentials: set AWS_ACCESS_KEY_ID/],
    [{ HOLDFAST_BACKUPS: 's3://absent/shop' }, /the bucket does not exist/],
  ]) {
    const replica = await deploy(t, 'wrong', 1, variables);
    await replica.logs(text);
    assert.equal(replica.isReady(), false);
    await replica.stop();
  }
});

cases.set('[AUTO-12] a node in a Worker saves backups', () => run('test/backups/worker.mjs'));
cases.set('[AUTO-11] 409, 503 and pages, from a mock', () =>
  run('dist/test/process/s3-storage.test.js'),
);

await describe('backups in S3', { concurrency: 5 }, () => {
  for (const [name, body] of cases) void test(name, { timeout: 300_000 }, body);
});
