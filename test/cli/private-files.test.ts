/** Files with a cluster's data are closed to other users, whatever the umask. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, mkdtempSync, openSync, readdirSync } from 'node:fs';
import { rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { CLI } from '../../jepsen-lite/real/process-cluster.ts';
import { Holdfast, MemoryLogStore, saveBackup, type HoldfastNode } from '../../src/index.ts';
import { until } from '../support/until.ts';

const folder = mkdtempSync(join(tmpdir(), 'holdfast-'));
const backups = join(folder, 'backups');
const modeOf = (path: string) => (statSync(path).mode & 0o777).toString(8);
let node: HoldfastNode;
let umask: number;

before(async () => {
  umask = process.umask(0o022);
  mkdirSync(backups);
  const own = { id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore(), log() {} };
  node = await Holdfast.start({ ...own, backups, backupInterval: '1s' });
  await node.registry.put('k', 'private', { timeout: '30s' });
});

after(async () => {
  await node.stop();
  process.umask(umask);
  rmSync(folder, { recursive: true });
});

/** Runs a command as a shell does for `>> file`. */
async function redirected(file: string, command: string): Promise<void> {
  const stdout = openSync(file, 'a');
  const args = [CLI, ...command.split(' '), '--endpoints', node.address, '--timeout', '20s'];
  const child = spawn(process.execPath, args, { stdio: ['ignore', stdout, 'inherit'] });
  closeSync(stdout);
  assert.deepEqual(await once(child, 'exit'), [0, null]);
}

test('[BACKUP-1400] a saved backup is private from its first byte', async () => {
  const file = join(folder, 'monday.hfb');
  const modes = new Set<string>();
  await saveBackup(node.backup(), file, {
    onProgress: () => void modes.add(modeOf(`${file}.part`)),
  });
  assert.deepEqual([...modes, modeOf(file)], ['600', '600']);
  const replaced = join(folder, 'replaced.hfb');
  writeFileSync(replaced, 'an older backup');
  await saveBackup(node.backup(), replaced, { force: true });
  assert.equal(modeOf(replaced), '600');
});

test('[BACKUP-1400] automatic backups are private in a folder that is not', async () => {
  const name = await until('a backup', () => readdirSync(backups).find((n) => n.endsWith('.gz')));
  assert.deepEqual([modeOf(backups), modeOf(join(backups, name))], ['755', '600']);
});

test('[BACKUP-1401] a new file that stdout goes to is private, and a log is left', async () => {
  for (const command of ['snapshot save -', 'export', 'debug --duration 10ms -o -']) {
    const file = join(folder, command);
    await redirected(file, command);
    assert.equal(modeOf(file), '600', command);
  }
  const log = join(folder, 'log');
  writeFileSync(log, 'an earlier line\n');
  await redirected(log, 'export');
  assert.equal(modeOf(log), '644');
});
