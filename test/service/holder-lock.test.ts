import assert from 'node:assert/strict';
import { mkdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { HolderLock } from '../../src/embed/service/holder-lock.ts';
import { holderFolder } from '../../src/log-store/lock/holder-file.ts';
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
