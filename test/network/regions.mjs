/** Three nodes and a client, each at the same distance from all others. */
import { isDeepStrictEqual } from 'node:util';
import { PORT, vanished } from './hosts.mjs';
import { byIp, eventually, outlast, startPeers } from './steps.mjs';

const ROUND_TRIP_MS = 200;
/** The round trips of each call. `acquire` also opens a session, and `lock` is given one. */
const ROUND_TRIPS = {
  client: { put: 2, get: 2, acquire: 2, release: 2, lock: 2, unlock: 2 },
  follower: { put: 2, get: 1, acquire: 2, release: 2, lock: 2, unlock: 2 },
  leader: { put: 1, get: 1, acquire: 1, release: 1, lock: 1, unlock: 1 },
};

/** Repeats the calls until each was once less than a round trip slower than its count allows. */
async function checkRoundTrips(t, role, host, other) {
  let times;
  const shown = () => `${role}, in ms: ${JSON.stringify(times)}`;
  // The first write also opens a session.
  await host.call('write');
  await eventually(shown, async () => {
    times = await host.call('timeCalls', { host: other.ips[0], port: PORT });
    const counts = Object.entries(times).map(([name, ms]) => [name, roundTripsIn(ms)]);
    return isDeepStrictEqual(Object.fromEntries(counts), { tcp: 1, ...ROUND_TRIPS[role] });
  });
  t.diagnostic(shown());
}

/** The delay of the link may be a little short. */
const roundTripsIn = (ms) => Math.floor(ms / ROUND_TRIP_MS + 0.1);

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
