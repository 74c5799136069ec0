/** Processes with network and pid namespaces of their own, which share a data directory. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe } from 'node:test';
import { holderFolder, holderSocket } from '../../src/log-store/lock/holder-file.ts';
import { testInThirds } from '../support/thirds.ts';
import { prints, Project, type Child } from './one-machine/project.ts';

const test = testInThirds();
const PROGRAM = resolve('test/service/one-machine/counter.mjs');
const HOLDFAST = resolve('bin/holdfast.js');
const SECRET = 'a secret of the tests with 32 characters or more';
const OWN_PIDS = ['unshare', '--map-root-user', '--pid', '--kill-child', '--mount-proc'];
const CONTAINER = [...OWN_PIDS, '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'];
const hasContainers = spawnSync('env', [...CONTAINER, 'true']).status === 0;

class Volume extends Project {
  readonly data: string;

  constructor(folder = 'data', secret?: string) {
    super(secret);
    this.data = join(this.path, folder);
  }

  run(around: string[], args = [PROGRAM], variables: NodeJS.ProcessEnv = {}): Child {
    const all = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: this.data, ...variables };
    return this.spawn([...around, process.execPath, ...args], all);
  }
}

async function counts(child: Child, expected: number): Promise<void> {
  child.send('count');
  await prints(child, new RegExp(`count ${expected}\n`));
}

const skip = !hasContainers && 'needs namespaces, and the command ip';

/** The test's volume is no mount. */
const PRODUCTION = { NODE_ENV: 'production', HOLDFAST_MAY_LOSE_DATA: 'true' };

describe('containers on one volume', { skip, concurrency: 2 }, () => {
  test('[SHARE-8] deploys overlap, with a long path, a secret and backups', async () => {
    await using volume = new Volume('long'.repeat(40), SECRET);
    const variables = {
      ...PRODUCTION,
      HOLDFAST_HTTP: '127.0.0.1:9400',
      HOLDFAST_BACKUPS: join(volume.path, 'backups'),
    };
    let old = volume.run(CONTAINER, [PROGRAM], variables);
    let count = 1;
    await counts(old, count);
    for (const end of ['SIGTERM', 'exit']) {
      const next = volume.run(CONTAINER, [PROGRAM], variables);
      await counts(next, ++count);
      next.send('probe');
      await prints(next, /probe 200/);
      old.send(end);
      assert.equal(await old.ended, 0, old.output);
      await counts(next, ++count);
      old = next;
    }
    old.send('SIGTERM');
    assert.equal(await old.ended, 0, old.output);
    assert.ok(!existsSync(holderSocket(volume.data)));
  });

  test('[SHARE-8] commands reach a holder whose port or pid they do not see', async () => {
    await using volume = new Volume();
    const holder = volume.run([]);
    await counts(holder, 1);
    const get = volume.run([], [HOLDFAST, '--timeout', '1m', 'get', 'count', '-w', 'json']);
    assert.equal(await get.ended, 0, get.output);
    const [, from = ''] = /"modRevision": ?(\d+)/.exec(get.output) ?? [];
    const watch = volume.run(CONTAINER, [HOLDFAST, 'watch', 'count', '--from', from]);
    await prints(watch, /count/);
    for (const around of [CONTAINER, OWN_PIDS]) {
      const status = volume.run(around, [HOLDFAST, '--timeout', '1m', 'status', '--all']);
      assert.equal(await status.ended, 0, status.output);
    }
    const next = volume.run(CONTAINER);
    await counts(next, 2);
    holder.kill('SIGKILL');
    await holder.ended;
    await counts(next, 3);
    await prints(watch, /(count.*){3}/s);
    next.send('exit');
    await next.ended;
    await prints(volume.run(CONTAINER, [HOLDFAST, 'status']), /no service runs on the data/);
  });

  test('[SHARE-9] without a socket, a container says why it waits, and takes over', async () => {
    await using volume = new Volume();
    // Like a file system without sockets, this folder keeps the holder from creating one.
    mkdirSync(`${holderSocket(volume.data)}.new`, { recursive: true });
    const holder = volume.run([]);
    await counts(holder, 1);
    const next = volume.run(CONTAINER);
    await prints(next, /could not create a Unix socket in that folder: use a volume/);
    holder.send('SIGTERM');
    await counts(next, 2);
  });

  test('[SHARE-9] a container names a holder of 0.6.0, which has only its port', async () => {
    await using volume = new Volume();
    await counts(volume.run([]), 1);
    const file = join(holderFolder(volume.data), 'address');
    writeFileSync(file, readFileSync(file, 'utf8').replace(/"network":".*?",/, ''));
    await prints(volume.run(CONTAINER), /It runs 0\.6\.0/);
  });
});

test('[SERVICE-11] a deploy that overlaps adds a secret', async () => {
  await using volume = new Volume();
  const old = volume.run([]);
  await counts(old, 1);
  const next = volume.run([], [PROGRAM], { HOLDFAST_SECRET: SECRET });
  await counts(next, 2);
  old.send('SIGTERM');
  await old.ended;
  await counts(next, 3);
  await prints(volume.run([]), /with a secret, and this one has none/);
});

const needsRoot = { skip: process.getuid?.() !== 0 && 'needs root' };

test('[SHARE-9] a process of another user names the owner of the data', needsRoot, async () => {
  await using volume = new Volume();
  chmodSync(volume.path, 0o755);
  await counts(volume.run([]), 1);
  const other = volume.run([], [PROGRAM], { BECOMES: '65534' });
  await prints(other, /belongs to user 0: run all processes of the service as one user/);
  chownSync(holderFolder(volume.data), 65_534, 65_534);
  await prints(volume.run([]), /belongs to user 65534, who could not read the files of root/);
});
