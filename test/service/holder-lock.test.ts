import assert from 'node:assert/strict';
import { mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { HolderLock } from '../../src/embed/backends/one-machine/holder-lock.ts';
import { holderFolder, holderSocket } from '../../src/log-store/lock/holder-file.ts';
import { Project } from './one-machine/project.ts';

test('[SHARE-8] a holder that stops while another tries the lock was not killed', async () => {
  await using project = new Project();
  const folder = holderFolder(project.path);
  const heartbeat = join(folder, 'lock');
  mkdirSync(folder);
  writeFileSync(heartbeat, '');
  utimesSync(heartbeat, new Date(), new Date());
  const lock = new HolderLock(project.path, { name: 'shop' }, '127.0.0.1:0');
  const taking = lock.take();
  const sessions = [[1, 500]];
  writeFileSync(join(folder, 'stopped'), JSON.stringify({ date: Date.now(), sessions }));
  rmSync(heartbeat);
  await (await taking)!.release();
  assert.equal(lock.followsKill, false);
  assert.deepEqual(lock.downtime().sessions, sessions);
});

test('[BUSY-11] sessions may be renewed through files just after a take-over', async () => {
  await using project = new Project();
  const lock = new HolderLock(project.path, { name: 'shop' }, '127.0.0.1:0');
  const held = (await lock.take())!;
  await held.publish({ status: () => ({ address: '127.0.0.1:1', clusterId: 'a' }) } as never);
  const isStalledAfter = (servedMs: number): boolean => {
    const [now, since] = [new Date(), new Date(Date.now() - servedMs)];
    utimesSync(holderSocket(project.path), since, since);
    utimesSync(join(holderFolder(project.path), 'lock'), now, now);
    return lock.isStalled;
  };
  const results = [5_000, 20_000].map(isStalledAfter);
  await held.release();
  assert.deepEqual(results, [true, false]);
});
