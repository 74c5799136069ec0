/** What commands, metrics and the page show of automatic backups. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { promisify } from 'node:util';
import { CLI } from '../../jepsen-lite/real/process-cluster.ts';
import { Holdfast, MemoryLogStore, type HoldfastNode } from '../../src/index.ts';
import { untilWith } from '../support/until.ts';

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
  await other.registry.access.close();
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
