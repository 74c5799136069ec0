/** Three nodes and a client, each at the same distance from all others. */
import assert from 'node:assert/strict';
import { PORT, vanished } from './hosts.mjs';
import { byIp, outlast, startPeers } from './steps.mjs';

const ROUND_TRIP_MS = 160;
/** The round trips of each call. `acquire` first opens a session, and `lock` is given one. */
const ROUND_TRIPS = {
  client: { put: 2, get: 2, acquire: 4, release: 2, lock: 2, unlock: 2 },
  follower: { put: 2, get: 2, acquire: 4, release: 2, lock: 2, unlock: 2 },
  leader: { put: 1, get: 1, acquire: 2, release: 1, lock: 1, unlock: 1 },
};

async function checkRoundTrips(t, role, host, other) {
  const { tcp, ...calls } = await host.call('timeCalls', { host: other.ips[0], port: PORT });
  const times = Object.entries(calls);
  const shown = times.map(([name, ms]) => `${name} ${Math.round(ms)} ms`).join(', ');
  t.diagnostic(`${role}, with a round trip of ${Math.round(tcp)} ms: ${shown}`);
  assert.ok(tcp > 0.95 * ROUND_TRIP_MS, 'the link has no delay');
  // Disks and load only add time, so a count is rounded up only when it is nearly whole.
  const counts = times.map(([name, ms]) => [name, Math.floor(ms / ROUND_TRIP_MS + 0.1)]);
  assert.deepEqual(Object.fromEntries(counts), ROUND_TRIPS[role], `${role}: ${shown}`);
}

async function threeRegions(network, t) {
  const link = { roundTripMs: ROUND_TRIP_MS };
  const [app, ...nodes] = await network.hosts(['app', 'a', 'b', 'c'], link);
  const [leader, follower, third] = nodes;
  await startPeers(nodes);
  await app.call('connect', { endpoints: nodes.map(byIp) });
  for (const [role, host] of Object.entries({ client: app, follower, leader })) {
    await checkRoundTrips(t, role, host, third);
  }

  await Promise.all([app, follower].map((host) => host.call('startWorkload')));
  await app.call('checkWorkload');
  await network.filter(vanished(leader));
  await outlast(t, app, follower);
}

export const REGIONS = { 'three regions, of which one is lost': threeRegions };
