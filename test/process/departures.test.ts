/**
 * Clients that leave while they wait. At full length this file runs itself again in a network
 * namespace, where it can drop a client's packets.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { skipFileWithout } from '../support/tools.ts';
import { Departures } from './departures.ts';

skipFileWithout('a second loopback address');

const IS_LONG = process.env['HOLDFAST_LONG'] === '1';
const OWN_NETWORK = '--own-network';
/**
 * Runs a command in a new network namespace. There Linux drops a closed socket, and one with
 * unacknowledged data, after seconds instead of minutes.
 */
const UNSHARE = [
  '--map-root-user',
  '--net',
  'sh',
  '-ec',
  `ip link set lo up
  echo 1 >/proc/sys/net/ipv4/tcp_fin_timeout
  echo 5 >/proc/sys/net/ipv4/tcp_retries2
  exec "$@"`,
  'sh',
];

if (process.argv.includes(OWN_NETWORK)) {
  describe('in a network namespace', { concurrency: true }, () => {
    for (const hasTls of [true, false]) {
      test(`${hasTls ? 'with' : 'without'} TLS`, async () => {
        await using departures = await Departures.start(hasTls, true);
        await departures.checkEndlessWaits();
        await departures.checkBackpressure();
        await departures.checkWithoutQuorum();
      });
    }
  });
} else if (IS_LONG && spawnSync('unshare', [...UNSHARE, 'true']).status === 0) {
  test('[CONN-6] [CONN-10] the node closes the connection however its client leaves', () => {
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    const command = [process.execPath, fileURLToPath(import.meta.url), OWN_NETWORK];
    const { status, stdout, stderr } = spawnSync('unshare', [...UNSHARE, ...command], { env });
    assert.equal(status, 0, `${String(stdout)}${String(stderr)}`);
  });
} else {
  test('[CONN-6] [CONN-10] a wait lasts until its client closes or resets', async (t) => {
    if (IS_LONG) t.diagnostic('no client vanishes here: that needs `unshare` and `ip`');
    await using departures = await Departures.start(true, false);
    await departures.checkEndlessWaits();
  });
}
