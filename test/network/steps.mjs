/** The steps that scenarios share. Nodes and clients have default settings, and no secret. */
import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { untilWith } from '../../dist/test/support/until.js';
import { PORT } from './hosts.mjs';

export const IS_QUICK = process.argv.includes('--quick');
/** A fault outlasts the TTL of a session, which is 15 s. */
const FAULT_MS = IS_QUICK ? 17_000 : 45_000;

const HOLDFAST = resolve('bin/holdfast.js');

export const DISCOVER = `dns:replicas.test:${PORT}`;
export const byName = ({ name }) => `${name}.test:${PORT}`;
export const byIp = ({ address }) => address;

export const eventually = untilWith({ withinMs: 60_000, everyMs: 200, retriesErrors: true });

/** Lets `servers` serve the names of `nodes`, to these and to `clients`. */
export async function startDns(servers, nodes, clients) {
  const records = Object.fromEntries(nodes.map(({ name, ips }) => [`${name}.test`, ips]));
  records['replicas.test'] = nodes.flatMap(({ ips }) => ips);
  await Promise.all(servers.map((server) => server.call('serveNames', server.ips[0], records)));
  for (const host of [...nodes, ...clients]) {
    host.writeEtc('resolv.conf', ...servers.map(({ ips }) => `nameserver ${ips[0]}`));
  }
}

export function startPeer(node, nodes, addressOf) {
  const peers = Object.fromEntries(nodes.map((one) => [one.name, addressOf(one)]));
  return node.call('startNode', { id: node.name, peers });
}

/** Starts a cluster of fixed peers, which the first one leads. */
export async function startPeers(nodes, addressOf = byIp) {
  await Promise.all(nodes.map((node) => startPeer(node, nodes, addressOf)));
  await lead(nodes[0]);
}

/** Runs a line that begins with `holdfast` on a host. */
async function type(host, line) {
  await host.shell(line.replace('holdfast', `'${process.execPath}' '${HOLDFAST}'`));
  return true;
}

/** Starts replicas, and waits until all of them vote. */
export async function startReplicas(nodes, options = {}) {
  const common = { discover: DISCOVER, settings: { voteDelayMs: 1 } };
  const starting = nodes.map((node) => node.call('startNode', { ...common, ...options }));
  const init = `holdfast init --discover ${String(options.discover ?? DISCOVER)}`;
  await Promise.all([...starting, eventually(init, () => type(nodes[0], init))]);
  // Only a voter can lead.
  for (const node of nodes.toReversed()) await lead(node);
}

export async function lead(node) {
  await eventually(`${node.name} leads`, async () => {
    if ((await node.call('status')).role === 'leader') return true;
    await node.call('lead');
    return false;
  });
  await node.call('write');
}

export async function startClient(host, options) {
  await host.call('connect', options);
  await host.call('startWorkload');
  await host.call('checkWorkload');
}

/** Checks that the programs on these hosts keep lock, watch and worker while the fault lasts. */
export async function outlast(t, ...hosts) {
  await sleep(FAULT_MS);
  for (const host of hosts) t.diagnostic(`${host.name}: ${await host.call('checkWorkload')}`);
}
