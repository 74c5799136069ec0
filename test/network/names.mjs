/** Scenarios with name servers that fail. */
import assert from 'node:assert/strict';
import { vanished } from './hosts.mjs';
import { byName, DISCOVER, lead, outlast, startClient, startDns } from './steps.mjs';
import { startPeer, startPeers, startReplicas } from './steps.mjs';

/** Less than the 5 s for which a lookup at a dead name server keeps its thread. */
const MAX_OWN_LOOKUP_MS = 3_000;

async function deadFirstServer(network, t) {
  const nodes = await network.hosts(['a', 'b', 'c']);
  const [app, late, first, second] = await network.hosts(['app', 'late', 'ns1', 'ns2']);
  const [leader, follower, restarted] = nodes;
  const endpoints = nodes.map(byName);
  await startDns([first, second], nodes, [app, late]);
  await startPeers(nodes, byName);
  await startClient(app, { endpoints });

  await network.filter(vanished(first));
  await restarted.killPrograms();
  const services = [app, follower, restarted];
  for (const host of services) await host.call('timeOwnLookups');
  await Promise.all([
    startPeer(restarted, nodes, byName).then(() => lead(restarted)),
    late.call('connect', { endpoints }).then(() => late.call('write')),
  ]);
  await leader.killPrograms();
  await outlast(t, app);
  for (const host of services) {
    const ms = Math.round(await host.call('slowestLookupMs'));
    assert.ok(ms < MAX_OWN_LOOKUP_MS, `a lookup of the program on ${host.name} took ${ms} ms`);
  }
}

const deadDns = (start, clientOptions) => async (network, t) => {
  const [app, server, ...nodes] = await network.hosts(['app', 'ns', 'a', 'b', 'c']);
  await startDns([server], nodes, [app]);
  await start(nodes);
  await startClient(app, clientOptions(nodes));

  // Every connection from before the fault is reset when it is next used.
  await network.filter(
    vanished(server),
    'tcp flags syn ct mark set 1',
    'meta l4proto tcp ct mark 0 reject with tcp reset',
  );
  await nodes[0].killPrograms();
  await outlast(t, app);
};

export const NAMES = {
  'a dead first name server': deadFirstServer,
  'a dead DNS, with fixed peers': deadDns(
    (nodes) => startPeers(nodes, byName),
    (nodes) => ({ endpoints: nodes.map(byName) }),
  ),
  'a dead DNS, with replicas': deadDns(startReplicas, () => ({ discover: DISCOVER })),
};
