/** What commands, metrics and the page show of automatic backups. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { CLI } from '../../jepsen-lite/real/process-cluster.ts';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { testInThirds } from '../support/thirds.ts';
import { untilWith } from '../support/until.ts';

const test = testInThirds();
const until = untilWith({ withinMs: 60_000, everyMs: 50 });
const cwd = mkdtempSync(join(tmpdir(), 'holdfast-auto-backups-'));
after(() => rmSync(cwd, { recursive: true }));

const run = (line: string, env = {}) =>
  promisify(execFile)(process.execPath, [CLI, ...line.split(' ')], { cwd, env });

function start(folder: string): Promise<HoldfastNode> {
  const options = { id: 'a', listen: '127.0.0.1:0', http: true, backupInterval: 20, log() {} };
  return Holdfast.start({ ...options, store: new MemoryLogStore(), backups: join(cwd, folder) });
}

const metric = (node: HoldfastNode, end: string) =>
  node.metrics().find(({ name }) => name === `holdfast_auto_backup_${end}`)?.samples[0]?.value;
const page = async (node: HoldfastNode) =>
  await (await fetch(`http://${node.address}/ui/cluster`)).text();

test('[AUTO-12] status, metrics and the page show backups, and a second cluster', async () => {
  await using node = await start('shown');
  await until('a backup', () => node.status().backups?.savedAt && !metric(node, 'lag_seconds'));
  assert.equal(metric(node, 'time_seconds'), node.status().backups!.savedAt / 1_000);
  assert.deepEqual([metric(node, 'failing'), metric(node, 'other_cluster')], [0, 0]);
  const { stdout } = await run(`status --endpoints ${node.address}`);
  assert.match(stdout, /the last backup is \d+ s old, and up to date/);
  assert.match(await page(node), /"state":"working","last":"the last backup is/);

  await using other = await start('shown');
  await until('the alarm', () => metric(other, 'other_cluster') && metric(other, 'lag_seconds'));
  assert.equal(metric(other, 'failing'), 1);
  assert.match(await page(other), /"state":"taken"/);
  const status = `status --endpoints ${other.address}`;
  assert.match((await run(status)).stderr, /shown: it belongs to another cluster/);
  await other.registry.access.addUser('ops', { roles: ['root'], password: 'o' });
  await other.registry.access.enableAuth();
  const anonymous = (await run(`${status} -w json`)).stdout;
  assert.match(JSON.parse(anonymous)[0].backups.problem, /backups fail/);
  assert.doesNotMatch(anonymous, /shown/);
});

test('[AUTO-13] the snapshot commands find the newest good backup of serve', async () => {
  const line = 'serve --id a --listen 127.0.0.1:0 --store memory --backup-interval 1s';
  const env = { HOLDFAST_BACKUPS: 'served' };
  const serve = spawn(process.execPath, [CLI, ...line.split(' ')], { cwd, env, timeout: 60_000 });
  const names = () => readdirSync(cwd, { recursive: true }).join('\n');
  const good = await until('a backup', () => /^served.(.*\.gz)$/m.exec(names())?.[1]);
  serve.kill();
  await once(serve, 'exit');
  for (const name of ['20200101T000000Z-9-1-1-final.hfb.gz', `holdfast-${'0'.repeat(36)}.part`]) {
    writeFileSync(join(cwd, 'served', name), 'damaged');
    utimesSync(join(cwd, 'served', name), 0, 0);
  }
  const before = readdirSync(join(cwd, 'served'));
  assert.match((await run('snapshot list', env)).stdout, /2020-01-01T\S+ +\d+ h +7 +yes\n.* no\n/);
  for (const command of ['status served', 'restore served --id a --peers a=127.0.0.1:1 --data a']) {
    const { stderr } = await run(`snapshot ${command}`);
    assert.match(stderr, new RegExp(`final.hfb.gz is damaged.*\nusing .*${good}`));
  }
  assert.deepEqual(readdirSync(join(cwd, 'served')), before);
  await assert.rejects(run('snapshot list'), /set HOLDFAST_BACKUPS/);
  await assert.rejects(run('snapshot list absent'), /cannot list the backups/);
  await assert.rejects(run('snapshot status .'), /has no good automatic backup/);
});

test('[AUTO-25] export reads a backup in each form, and import takes its output', async () => {
  await using node = await start('exported');
  await node.registry.put('orders/7', 'paid', { ttl: '1h' });
  await node.registry.put('orders/é', new Uint8Array([255]));
  await node.registry.put('other', '');
  await node.registry.lock('orders/lock');
  const { appliedIndex } = node.status();
  const newest = () =>
    readdirSync(join(cwd, 'exported')).find((one) => one.endsWith(`-${appliedIndex}.hfb.gz`));
  const name = await until('a backup', newest);
  const at = `--endpoints ${node.address}`;
  await run(`snapshot save monday.hfb ${at}`);
  const withoutTtl = async (line: string) => {
    const { stdout } = await run(line, { HOLDFAST_BACKUPS: 'exported' });
    return stdout.replace(/"ttlMs":3\d{6}/, 'TTL');
  };
  const live = await withoutTtl(`export orders/ ${at}`);
  assert.match(live, /^.*orders.7.*TTL.*\n.*base64.*\n$/);
  for (const form of ['monday.hfb', name, 'exported', `exported/${name}`])
    assert.equal(await withoutTtl(`export orders/ --backup ${form}`), live, form);
  assert.equal(await withoutTtl('export --backup monday.hfb'), await withoutTtl(`export ${at}`));
  assert.match(await withoutTtl(`snapshot status ${name}`), /keys: 3/);

  await node.registry.delete('orders/7');
  const importing = run(`import - ${at}`);
  importing.child.stdin!.end((await run('export orders/ --backup monday.hfb')).stdout);
  await importing;
  assert.equal((await node.registry.get('orders/7'))?.text(), 'paid');
  await assert.rejects(run('export --backup absent.hfb'), /cannot read the backup 'absent.hfb'/);
});

test('[AUTO-20] [AUTO-25] revert takes a file from elsewhere, plain or in gzip', async () => {
  const backups = join(cwd, 'reverted');
  const service = () =>
    Holdfast.service('shop', { discover: 'local', data: join(cwd, 'shop'), backups, log() {} });
  const old = service();
  await old.start();
  await old.registry.increment('count');
  await run('snapshot save first.hfb', { HOLDFAST_DATA: join(cwd, 'shop') });
  await old.stop();
  const download = join('downloads', '20300101T000000Z-1-1-1.hfb.gz');
  mkdirSync(join(cwd, 'downloads'));
  writeFileSync(join(cwd, download), gzipSync(readFileSync(join(cwd, 'first.hfb'))));
  await assert.rejects(run('snapshot revert first.hfb'), /set HOLDFAST_BACKUPS/);
  for (const file of ['first.hfb', download]) {
    await run(`snapshot revert ${file}`, { HOLDFAST_BACKUPS: backups });
    // A quicker start would count as a takeover, which does not look at the storage.
    await sleep(500);
    await using next = service();
    await next.start();
    assert.equal(await next.registry.increment('count'), 2, file);
  }
});
