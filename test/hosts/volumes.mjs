/** Processes that must get the data of one instance, although they do not use its volume. */
import assert from 'node:assert/strict';
import { until } from '../../dist/test/support/until.js';
import { KINDS, ONE_IN_MEMORY } from './kinds.mjs';
import { Container, followAdvice, PATIENCE } from './platform.mjs';

const GRACE_MS = 30_000;
const VOLUME = KINDS['Fly.io, one'].variables;
const OPEN = { ...VOLUME, HOLDFAST_LISTEN: '[::]:7400' };
const FLY = { FLY_MACHINE_ID: '1', FLY_APP_NAME: 'shop' };
const FLY_COMMAND = { ...FLY, RELEASE_COMMAND: '1' };
const RAILWAY = { RAILWAY_REPLICA_ID: '1', RAILWAY_PRIVATE_DOMAIN: 'shop.railway.internal' };
const RENDER = { RENDER_SERVICE_ID: '1', RENDER_DISCOVERY_SERVICE: 'shop-discovery' };

async function release(variables, exitCode, expected, ...args) {
  const command = ['node', 'release.mjs', ...args];
  const one = new Container({ ...variables, HOLDFAST_DATA: 'unmounted' }, { command });
  assert.equal(await one.ended, exitCode);
  assert.match(one.log, expected);
}

async function serve(variables, count) {
  const server = await new Container(variables).ready();
  assert.equal(await server.call('/run'), count);
  return server;
}

export async function checkReleaseCommands() {
  // Before the first deploy, no instance runs.
  await release({ ...OPEN, ...FLY_COMMAND }, 0, /counted 1/);
  const closed = await serve({ ...VOLUME, ...FLY }, 2);
  await release({ ...VOLUME, ...FLY_COMMAND }, 1, /Restart that with HOLDFAST_LISTEN=\[::\]:7400/);
  await release({ ...VOLUME, DYNO: 'release.1' }, 1, /set HOLDFAST_ENDPOINTS/);
  await release({ HOLDFAST_DISCOVER: 'local', ...RAILWAY }, 1, /its writes would end with it/);
  await closed.stop(GRACE_MS);

  const open = await serve({ ...OPEN, ...FLY }, 3);
  await release({ ...OPEN, ...FLY_COMMAND }, 0, /counted 4/, 'start');
  await release({ ...OPEN, ...RAILWAY }, 0, /counted 5/);
  await release({ ...OPEN, ...RENDER }, 0, /counted 6/);
  await open.stop(GRACE_MS);
  await release({ ...OPEN, ...FLY_COMMAND }, 0, /counted 7/);

  // After a crash, only the volume has the last writes.
  const crashing = await serve({ ...OPEN, ...FLY }, 8);
  await crashing.stop(0);
  await release({ ...OPEN, ...FLY_COMMAND }, 1, /deploy once without this command/);
  await (await serve({ ...OPEN, ...FLY }, 9)).stop(GRACE_MS);

  // A command that ends abruptly saves no final backup.
  await release({ ...OPEN, ...FLY_COMMAND }, 0, /counted 10/, 'exit');
  const next = new Container({ ...OPEN, ...FLY });
  await followAdvice('snapshot revert', OPEN);
  await next.ready();
  // A reverted cluster grants no lock at first.
  const run = () => next.call('/run').catch(({ message }) => assert.match(message, /no lock/));
  assert.equal(await until('a lock is granted', run, PATIENCE), 11);
}

export async function checkMoveToReplicas() {
  const unsaved = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: '/run/volume/shop' };
  await (await serve(unsaved, 1)).stop(GRACE_MS);
  const rejected = new Container(ONE_IN_MEMORY);
  await assert.rejects(rejected.ready(), /has failed to start/);
  assert.match(rejected.log, /in no backup.*HOLDFAST_DATA=\/run\/volume\/shop/);
  await (await serve({ ...ONE_IN_MEMORY, ...unsaved }, 2)).stop(GRACE_MS);
  await (await serve(ONE_IN_MEMORY, 3)).stop(GRACE_MS);

  // A replica that keeps the data directory needs no backups.
  const kept = { HOLDFAST_DATA: '/run/volume/kept' };
  const bare = { ...ONE_IN_MEMORY, HOLDFAST_BACKUPS: undefined };
  await (await serve({ ...unsaved, ...kept }, 1)).stop(GRACE_MS);
  await serve({ ...bare, ...kept }, 2);
  await serve(bare, 3);
}
