/** Scenarios about the addresses on which nodes listen, and their families. */
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { PORT } from './hosts.mjs';
import { byName, DISCOVER, eventually, outlast, startClient, startDns } from './steps.mjs';
import { startPeers, startReplicas } from './steps.mjs';

const NAMES = ['app', 'a', 'b', 'c'];
const PROBE_PORT = 7401;
const LISTING = readFileSync('docs/operators/how-to/deploy-replicas.md', 'utf8');
const LISTED_HTTP = { listen: /http: \{ listen: '(.+?)'/.exec(LISTING)[1] };

/** Waits for the readiness probes at all addresses of the nodes. */
async function probe(from, nodes) {
  for (const ip of nodes.flatMap(({ ips }) => ips)) {
    const url = `http://${ip.includes(':') ? `[${ip}]` : ip}:${PROBE_PORT}/readyz`;
    await eventually(`${url} passes`, async () => (await from.call('httpStatus', url)) === 200);
  }
}

const onDebian = (start) => async (network) => {
  const [app, ...nodes] = await network.hosts(NAMES);
  for (const host of [app, ...nodes]) {
    const lines = nodes.map((one) => `${one === host ? '127.0.1.1' : one.ips[0]} ${one.name}.test`);
    host.writeEtc('hosts', '127.0.0.1 localhost', ...lines);
  }
  await start(nodes);
  await startClient(app, { endpoints: nodes.map(byName) });
  for (const node of nodes) await node.call('write');
};

const shippedFiles = (families) => async (network) => {
  const [app, ...nodes] = await network.hosts(NAMES, { families });
  await startDns([app], nodes, [app]);
  const peers = nodes.map((node) => `${node.name}=${byName(node)}`).join(',');
  const [secret, secretFile] = [randomBytes(32).toString('hex'), join(app.directory, 'secret')];
  writeFileSync(secretFile, secret);
  for (const node of nodes) {
    const config = resolve('deploy', node === nodes[0] ? 'docker' : 'kubernetes', 'node.yaml');
    const flags = ['--id', node.name, '--peers', peers, '--data', join(node.directory, 'data')];
    node.start([
      process.execPath,
      resolve('bin/holdfast.js'),
      'serve',
      '--config',
      config,
      '--secret-file',
      secretFile,
      ...flags,
    ]);
  }
  await probe(app, nodes);
  await startClient(app, { endpoints: nodes.map(byName), secret });
};

const listedReplicas = (families, options) => async (network) => {
  const [app, ...nodes] = await network.hosts(NAMES, { families });
  await startDns([app], nodes, [app]);
  await startReplicas(nodes, { http: LISTED_HTTP, ...options });
  await probe(app, nodes);
  await startClient(app, { discover: DISCOVER });
};

const droppedFamily = (family) => async (network, t) => {
  const [app, ...nodes] = await network.hosts(NAMES, { families: [4, 6] });
  const dropping = (one) => network.filter(`meta nfproto ipv${one} meta l4proto tcp drop`);
  await startDns([app], nodes, [app]);
  await dropping(family);
  await startPeers(nodes, byName);
  await startClient(app, { endpoints: nodes.map(byName) });

  // All connections are of the other family, and now have to change to this one.
  await dropping(family === 4 ? 6 : 4);
  await outlast(t, app);
};

export const ADDRESSES = {
  'names with both families, of which IPv6 is dropped first': droppedFamily(6),
  "Debian's hosts file, with fixed peers": onDebian((nodes) => startPeers(nodes, byName)),
  'the shipped files on IPv6 alone': shippedFiles([6]),
  'the shipped files without IPv6': shippedFiles([4]),
  "the manual's replicas on IPv6 alone": listedReplicas([6]),
  'names with both families, of which IPv4 is dropped first': droppedFamily(4),
  "Debian's hosts file, with replicas": onDebian((nodes) => {
    return startReplicas(nodes, { discover: nodes.map(byName) });
  }),
  'the shipped files on both families': shippedFiles([4, 6]),
  "the manual's replicas on both families": listedReplicas([4, 6]),
  "the manual's replicas without IPv6": listedReplicas([4]),
  'replicas on 0.0.0.0 with IPv6 alone': listedReplicas([6], { listen: `0.0.0.0:${PORT}` }),
};
