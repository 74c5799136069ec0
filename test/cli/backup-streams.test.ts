/** Backups that go through pipes, as `-` and names such as /dev/stdout ask for. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { lstatSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { CLI } from '../../jepsen-lite/real/process-cluster.ts';
import { oneNode } from './one-node.ts';

const node = oneNode();
const directory = mkdtempSync(join(tmpdir(), 'holdfast-streams-'));
after(() => rmSync(directory, { recursive: true }));

/** Runs a line of the shell in which `h` is `holdfast`, and returns what it printed. */
function shell(line: string): string {
  const env = { ...process.env, HOLDFAST_ENDPOINTS: node.endpoint };
  const functions = `h() { '${process.execPath}' '${CLI}' "$@"; }`;
  return execFileSync('sh', ['-c', `${functions}; ${line}`], {
    cwd: directory,
    env,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
}

test('[CLI-131] a backup goes through a pipe, and nothing else does', async () => {
  await node.ok('put', 'k1', 'v1');
  symlinkSync('/proc/self/fd/1', join(directory, 'link'));
  for (const name of ['- -w json', '/dev/stdout', 'link --force']) {
    if (name.startsWith('link') && process.platform !== 'linux') continue;
    assert.match(shell(`h snapshot save ${name} | h snapshot status -`), /\nkeys: 1\n/, name);
  }
  assert.match(shell('h snapshot save - > saved; h snapshot status /dev/stdin < saved'), /keys: 1/);
  const restore = 'h snapshot restore - --id a --peers a=127.0.0.1:7400 --data restored';
  assert.match(shell(`gzip < saved | ${restore}`), /1 keys at revision/);
  // No file named `-` was created, and the link is still a link.
  assert.deepEqual(readdirSync(directory).toSorted(), ['link', 'restored', 'saved']);
  assert.ok(lstatSync(join(directory, 'link')).isSymbolicLink());
});

test('[CLI-131] a backup whose reader has gone is a failure', async () => {
  for (const key of ['large/1', 'large/2']) await node.ok('put', key, 'x'.repeat(1_000_000));
  const args = [CLI, 'snapshot', 'save', '-', '--endpoints', node.endpoint];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  child.stdout.once('data', () => child.stdout.destroy());
  let said = '';
  child.stderr.on('data', (text) => (said += String(text)));
  const code = await new Promise((resolve) => child.once('close', resolve));
  assert.equal(code, 1, said);
  assert.match(said, /the output is incomplete/);
});
