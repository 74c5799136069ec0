/** Scenarios in which the router drops packets. The first node leads when the fault begins. */
import { between, oneWay, PORT, vanished } from './hosts.mjs';
import { byIp, outlast, startClient, startPeers } from './steps.mjs';

const behindBalancer = (index) => async (network, t) => {
  const [app, balancer, ...nodes] = await network.hosts(['app', 'balancer', 'a', 'b', 'c']);
  await network.filter(between(app, nodes));
  await startPeers(nodes);
  // The other nodes join the rotation once the client is with the node that will be cut off.
  await balancer.call('setBackends', nodes[index].ips);
  await balancer.call('balance', PORT);
  await startClient(app, { endpoints: [balancer.address] });
  const all = nodes.flatMap(({ ips }) => ips);
  await balancer.call('setBackends', all);

  await network.filter(between(app, nodes), between(nodes[index], nodes.toSpliced(index, 1)));
  await outlast(t, app);
};

/** Runs the workload in a client, and in the program of the last node. */
const dropping = (rulesFor) => async (network, t) => {
  const [app, ...nodes] = await network.hosts(['app', 'a', 'b', 'c']);
  await startPeers(nodes);
  await nodes[2].call('startWorkload');
  await startClient(app, { endpoints: nodes.map(byIp) });

  await network.filter(rulesFor(nodes, app));
  await outlast(t, app, nodes[2]);
};

export const PARTITIONS = {
  'a balancer before a follower that is cut off': behindBalancer(2),
  'a balancer before a leader that is cut off': behindBalancer(0),
  'a leader that vanishes without a reset': dropping(([a]) => vanished(a)),
  'a fixed peer that is cut off from only the leader': dropping(([a, , c]) => between(c, [a])),
  'one-way loss towards the leader': dropping(([a, b, c]) => [oneWay(b, a), oneWay(c, a)]),
  'one-way loss from the leader': dropping(([a, b, c]) => [oneWay(a, b), oneWay(a, c)]),
  'one-way loss from the leader to its client': dropping(([a], app) => oneWay(a, app)),
};
