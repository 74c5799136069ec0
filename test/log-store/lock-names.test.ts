/** Without the command `flock`, a name excludes other processes on every version of Node.js. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, readlinkSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { lockDirectory } from '../../src/log-store/index.ts';
import { lockPath } from '../../src/log-store/lock/path-lock.ts';

const LOCK = new URL('../../src/log-store/lock/directory-lock.js', import.meta.url);
const ADDRESS_BYTES = 108;
const options = { skip: process.platform !== 'linux' };
const home = mkdtempSync(join(tmpdir(), 'holdfast-names-'));
after(() => rmSync(home, { recursive: true, force: true }));

function newPath(): { readonly path: string; readonly id: string } {
  const path = mkdtempSync(join(home, 'place-'));
  const { dev, ino } = statSync(path, { bigint: true });
  return { path, id: `${dev}-${ino}` };
}

/** The line by which releases before 0.4.0 recognise an owner whose name they would see. */
function earlierNetwork(): string {
  const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim();
  return `${boot} ${readlinkSync('/proc/self/ns/net')}`;
}

/** Locks the directories in a process without `flock`. `prelude` is code that runs before. */
async function lockWithoutFlock(
  paths: readonly string[],
  prelude = '',
): Promise<{ readonly stdout: string; readonly stderr: string }> {
  const program = `${prelude}
    const { lockDirectory } = await import('${LOCK.href}');
    for (const path of process.argv.slice(1)) {
      console.log(await lockDirectory(path).then(() => 'locked', (error) => error.code));
    }`;
  const args = ['--input-type=module', '-e', program, ...paths];
  const child = spawn(process.execPath, args, { env: { PATH: home } });
  const output = { stdout: '', stderr: '' };
  for (const stream of ['stdout', 'stderr'] as const) {
    child[stream].setEncoding('utf8').on('data', (text: string) => (output[stream] += text));
  }
  await once(child, 'close');
  return output;
}

/** Makes Node.js 20 bind short names apart from padded ones, as later versions do. */
const KEEPS_SHORT_NAMES = `
  const { Server } = await import('node:net');
  const { listen } = Server.prototype;
  Server.prototype.listen = function (options) {
    const path = options.path.length < ${ADDRESS_BYTES} ? options.path + '-short' : options.path;
    return listen.call(this, { ...options, path });
  };`;

test('[LOG-514] the padded and the short name each exclude another process', options, async () => {
  const [padded, short, free] = [newPath(), newPath(), newPath()];
  const names = [
    `\0holdfast-${padded.id}`.padEnd(ADDRESS_BYTES, '\0'),
    `\0holdfast-${short.id}-short`,
  ];
  const servers = names.map((path) => createServer().listen({ path }));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const { stdout } = await lockWithoutFlock(
    [padded.path, short.path, free.path],
    KEEPS_SHORT_NAMES,
  );
  for (const server of servers) server.close();
  assert.equal(stdout, 'data-in-use\ndata-in-use\nlocked\n');
});

test('[LOG-514] a running owner of an earlier release keeps its store', options, async () => {
  const { path, id } = newPath();
  let count = 0;
  const touch = (): void =>
    writeFileSync(join(path, 'lock'), `old\n${earlierNetwork()}\n\nnot locked, ${id}\n${count++}`, {
      flag: count === 1 ? 'w' : 'r+',
    });
  touch();
  const touching = setInterval(touch, 50);
  try {
    await assert.rejects(lockDirectory(path), { code: 'data-in-use' });
  } finally {
    clearInterval(touching);
  }
});

test('[LOG-514] an earlier release does not rely on the name of this one', options, async () => {
  const { path } = newPath();
  const lock = await lockDirectory(path);
  const [, network] = readFileSync(join(path, 'lock'), 'utf8').split('\n');
  await lock.release();
  assert.notEqual(network, earlierNetwork());
});

test('[LOG-515] a process without `flock` warns once of what that means', options, async () => {
  const { stdout, stderr } = await lockWithoutFlock([newPath().path, newPath().path]);
  assert.equal(stdout, 'locked\nlocked\n');
  const warnings = stderr.split('\n').filter((line) => line.includes('HOLDFAST_NO_KERNEL_LOCK'));
  assert.equal(warnings.length, 1, stderr);
  assert.match(warnings[0]!, /`flock` is not in the PATH.* frozen .* take its store over/);
});

test('the lock of a deleted file does not exclude a new one', options, async () => {
  const deleted = join(home, 'deleted');
  writeFileSync(deleted, '');
  const { ino } = statSync(deleted);
  const lock = await lockPath(deleted, `${deleted}-owner`);
  rmSync(deleted);
  // ext4 and XFS give a free inode to one of the next files in the directory.
  const paths = Array.from({ length: 50 }, (_, i) => join(home, `new-${i}`));
  for (const path of paths) writeFileSync(path, '');
  const path = paths.find((one) => statSync(one).ino === ino) ?? paths[0]!;
  await (await lockPath(path, `${path}-owner`)).release();
  await lock.release();
});
