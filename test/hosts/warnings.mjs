/** What the first start in a container says about the next deploy. */
import assert from 'node:assert/strict';
import { until } from '../../dist/test/support/until.js';
import { KINDS, ONE_IN_MEMORY, REPLICAS } from './kinds.mjs';
import { Container, PATIENCE } from './platform.mjs';

const VOLUME = { HOLDFAST_DISCOVER: 'local', HOLDFAST_DATA: '/run/volume/shop' };
const BUCKET = KINDS['Heroku, one'].variables;
/** It has its own data, since the processes of one store must agree on backups. */
const RAILWAY = {
  ...VOLUME,
  HOLDFAST_DATA: '/run/volume/railway',
  HOLDFAST_BACKUPS: '/run/volume-backups',
  RAILWAY_REPLICA_ID: '1',
};
const NOTHING = /^(?![^]*(hosts\.md|like a crash))/;

/** The variables, the command, and what the log must match. */
const STARTS = [
  [VOLUME, undefined, NOTHING],
  [VOLUME, ['npm', 'start'], /starts with `npm`.*CMD \["node", "server.mjs"\]/],
  [VOLUME, ['npm', 'run', 'wrapped'], /CMD \["node", "--no-addons", "server.mjs"\]/],
  [VOLUME, ['sh', '-c', 'node server.mjs; true'], /starts with `sh`/],
  [VOLUME, ['sh', '-c', 'node server.mjs & trap "kill $!; wait" TERM; wait'], NOTHING],
  [RAILWAY, undefined, /Set RAILWAY_DEPLOYMENT_DRAINING_SECONDS=30/],
  [{ ...RAILWAY, RAILWAY_DEPLOYMENT_DRAINING_SECONDS: '30' }, undefined, NOTHING],
  [{ NODE_ENV: '' }, undefined, /they end with this container/],
];

export async function checkWarnings() {
  const rejected = new Container({ ...BUCKET, RENDER_SERVICE_ID: '1' });
  assert.equal(await rejected.ended, 1);
  assert.match(rejected.log, /local cannot work on Render without a disk/);

  const diskless = new Container({ ...REPLICAS, HOLDFAST_DATA: undefined });
  assert.equal(await diskless.ended, 1);
  assert.match(diskless.log, /a replica needs a disk: .*HOLDFAST_MAY_LOSE_DATA=true/);

  for (const variables of [{ HOLDFAST_DISCOVER: 'local' }, BUCKET]) {
    const bare = new Container({ ...variables, HOLDFAST_MAY_LOSE_DATA: undefined });
    assert.equal(await bare.ended, 1);
    assert.match(bare.log, /on no volume.*HOLDFAST_MAY_LOSE_DATA=true/);
  }

  const old = await new Container(BUCKET).ready();
  assert.doesNotMatch(old.log, /set HOLDFAST_/i);
  await old.call('/run');
  const next = new Container(ONE_IN_MEMORY);
  await until('the wait is named', () => next.log.includes('each waits for the other'), PATIENCE);
  await old.stop(30_000);
  await next.ready();
  assert.equal(await next.call('/run'), 2);

  // These leave data without backups on the volume, beside which no replica starts.
  for (const [variables, command, expected] of STARTS) {
    const one = await new Container(variables, { command }).ready();
    assert.match(one.log, expected);
  }
}
