/** Debian's Prometheus scrapes a cluster of three processes on loopback. */
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '../../dist/src/client/index.js';
import { freeAddresses } from '../../dist/test/support/ports.js';
import { until } from '../../dist/test/support/until.js';

const IDS = ['a', 'b', 'c'];
/** The timeout of each step. A step that works takes a few seconds. */
const LONGEST_MS = 60_000;
/** The dashboard has panels for state machines. */
const MACHINES = `import { defineStateMachine } from 'holdfast';
const idle = defineStateMachine({ name: 'idle', state: () => ({}), apply() {} });
export const machines = { idle };`;

/** Throws if a series or an alert does not arrive. Ends everything that it has started. */
export async function watchCluster() {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-alerts-'));
  const processes = [];
  const begin = (command, ...options) => {
    const child = spawn(command, options, { stdio: ['ignore', 'ignore', 'inherit'] });
    processes.push(child);
    return child;
  };
  try {
    await watch(directory, begin);
  } finally {
    for (const child of processes) child.kill('SIGKILL');
    await Promise.all(processes.map(ended));
    rmSync(directory, { recursive: true, force: true });
  }
}

async function ended(child) {
  if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
}

/** Starts the nodes with a secret, and writes their token where `prometheus.yml` expects it. */
function startNodes(directory, begin, { endpoints, scraped, secret }) {
  const [machines, secretFile] = ['machines.mjs', 'secret'].map((name) => join(directory, name));
  writeFileSync(machines, MACHINES);
  writeFileSync(secretFile, secret);
  const printToken = ['bin/holdfast.js', 'metrics-token', '--secret-file', secretFile];
  writeFileSync(join(directory, 'holdfast.token'), execFileSync(process.execPath, printToken));
  const peers = IDS.map((id, i) => `${id}=${endpoints[i]}`).join();
  return IDS.map((id, i) => {
    const options = ['--id', id, '--listen', endpoints[i], '--peers', peers, '--store', 'memory'];
    options.push('--machines', machines, '--secret-file', secretFile, '--http', scraped[i]);
    return begin(process.execPath, 'bin/holdfast.js', 'serve', ...options);
  });
}

async function watch(directory, begin) {
  const [web, ...addresses] = await freeAddresses(1 + 2 * IDS.length);
  const [endpoints, scraped] = [addresses.slice(0, IDS.length), addresses.slice(IDS.length)];
  const secret = randomBytes(32).toString('hex');
  const nodes = startNodes(directory, begin, { endpoints, scraped, secret });
  configure(directory, scraped);
  const prometheus = begin(
    'prometheus',
    `--config.file=${join(directory, 'prometheus.yml')}`,
    `--storage.tsdb.path=${join(directory, 'data')}`,
    `--web.listen-address=${web}`,
    '--log.level=error',
  );
  const ask = (path) => resultOf(`http://${web}/api/v1/${path}`);

  const client = await connect({ endpoints, secret, requestTimeout: LONGEST_MS });
  await client.registry.put('greeting', 'hello');
  const leader = (await client.status()).find(({ status }) => status?.role === 'leader')?.status.id;
  await client.close();
  await reach('all nodes are scraped', async () => {
    const { result } = await ask(`query?query=${encodeURIComponent('holdfast_has_leader == 1')}`);
    return result.length === IDS.length;
  });
  await reach('the dashboard shows the cluster', async () => {
    return (await panelsWithoutData(ask)).join() === 'Certificate ends in';
  });
  const firing = async () => {
    const { alerts } = await ask('alerts');
    const names = alerts
      .filter(({ state }) => state === 'firing')
      .map(({ labels }) => labels.alertname)
      .toSorted((one, other) => one.localeCompare(other));
    return [...new Set(names)].join();
  };
  await reachAlerts('no alert fires', firing, '');

  const follower = nodes[IDS.findIndex((id) => id !== leader)];
  follower.kill('SIGSTOP');
  const expected = 'HoldfastMemberUnreachable,HoldfastNodeDown';
  await reachAlerts(`${expected} fire for a follower that stands still`, firing, expected);
  follower.kill('SIGCONT');
  await reachAlerts('the follower is back', firing, '');

  await loseAll(nodes, firing);

  const [listen, http] = await freeAddresses(2);
  const files = certificates(directory);
  const nodeFlags = ['--listen', listen, '--http', `http://${http}`, '--store', 'memory'];
  begin(process.execPath, 'bin/holdfast.js', 'serve', '--id', 'x', ...nodeFlags, ...files);
  const config = join(directory, 'prometheus.yml');
  const targets = readFileSync(config, 'utf8').replace(
    `- ${scraped[0]}`,
    `$&\n          - ${http}`,
  );
  writeFileSync(config, targets);
  prometheus.kill('SIGHUP');
  const ending = 'an alert fires for a node whose authority ends before its certificate';
  await reachAlerts(ending, firing, 'HoldfastCertificateEnds');
  await reach('the dashboard shows that, too', async () => {
    return (await panelsWithoutData(ask)).length === 0;
  });
}

async function loseAll(nodes, firing) {
  for (const node of nodes) node.kill('SIGSTOP');
  await reach('HoldfastNoQuorum fires if all nodes stand still', async () => {
    return (await firing()).split(',').includes('HoldfastNoQuorum');
  });
  for (const node of nodes) node.kill('SIGCONT');
  await reachAlerts('all nodes are back', firing, '');
}

/** The options of a node whose certificate lasts a year, but whose CA expires within days. */
function certificates(directory) {
  const openssl = (options) =>
    execFileSync('openssl', options.split(' '), { cwd: directory, stdio: 'pipe' });
  const made = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
  openssl(`${made} -days 5 -subj /CN=ca -keyout ca.key -out ca.pem`);
  openssl(`${made} -days 365 -subj /CN=x -CA ca.pem -CAkey ca.key -keyout x.key -out x.pem`);
  const files = { '--tls-ca': 'ca.pem', '--tls-cert': 'x.pem', '--tls-key': 'x.key' };
  return Object.entries(files).flatMap(([option, file]) => [option, join(directory, file)]);
}

/** The files of `deploy`, with local addresses, and with seconds in place of minutes. */
function configure(directory, targets) {
  const [from, rules] = ['deploy/prometheus', 'holdfast.rules.yml'];
  cpSync(join(from, rules), join(directory, rules));
  const quick = readFileSync(join(from, rules), 'utf8')
    .replaceAll(/for: \w+/g, 'for: 2s')
    // A busy machine causes stalls and elections, whose alerts would outlast the test.
    .replaceAll(/(?<=(?:event_loop_delay|leader_changes)\S+\[\d+)m\]/g, 's]');
  writeFileSync(join(directory, rules), quick);
  const config = readFileSync(join(from, 'prometheus.yml'), 'utf8')
    .replaceAll(/_interval: \w+/g, '_interval: 1s')
    .replaceAll(/- 10\.0\.0\.(\d):7401/g, (_, number) => `- ${targets[number - 1]}`);
  writeFileSync(join(directory, 'prometheus.yml'), config);
}

/** The titles of the dashboard's panels that find nothing. Throws if a query is wrong. */
async function panelsWithoutData(ask) {
  const { panels } = JSON.parse(readFileSync('deploy/grafana/holdfast.json', 'utf8'));
  const empty = [];
  for (const { title, targets } of panels.filter(({ type }) => type !== 'row')) {
    const found = await Promise.all(
      targets.map(({ expr }) => {
        const query = expr.replaceAll('$job', 'holdfast').replaceAll('$__rate_interval', '30s');
        return ask(`query?query=${encodeURIComponent(query)}`);
      }),
    );
    if (found.every(({ result }) => result.length === 0)) empty.push(title);
  }
  return empty;
}

async function resultOf(url) {
  const response = await fetch(url).catch(() => undefined);
  const { status, data, error } = (await response?.json()) ?? { status: 'starting' };
  if (status === 'error') throw new Error(`${url}: ${error}`);
  return data ?? { result: [], alerts: [{ state: 'firing', labels: { alertname: 'unknown' } }] };
}

async function reach(what, holds) {
  await until(what, holds, { withinMs: LONGEST_MS, everyMs: 500 });
  console.log(what);
}

/** Waits until exactly these alerts fire. */
async function reachAlerts(what, firing, expected) {
  try {
    await reach(what, async () => (await firing()) === expected);
  } catch (cause) {
    throw new Error(`the firing alerts are '${await firing()}', not '${expected}'`, { cause });
  }
}
