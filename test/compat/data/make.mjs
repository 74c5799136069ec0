/** `data/make.mjs FOLDER`: writes `data.tar.gz` and `expected.json` of this build to the folder. */
import { execFileSync, spawn } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
// oxlint-disable-next-line import/no-unassigned-import -- `holdfast` reads the name at its import
import './host-name.mjs';
import { inspectBackup, restoreBackup, saveBackup } from 'holdfast';
import { simulate } from 'holdfast/jepsen-lite';
import { takeTurn } from '../addresses.mjs';
import { check, finish, hasFailed, scratch } from '../checks.mjs';
import { makeReverted } from './backup-storage.mjs';
import {
  ADDRESSES,
  ALL,
  CLUSTERS,
  DATED,
  FROM_ETCD,
  isKilled,
  JOBS,
  LEARNER,
  MACHINES,
  RESTORED,
  SHARED,
  SKIPPED,
  startCluster,
  startLearner,
  startRestored,
  stopTogether,
  storeOf,
} from './clusters.mjs';
import { makeDated } from './dated-clusters.mjs';
import { fill } from './fill.mjs';
import { makeFromEtcd } from './from-etcd.mjs';
import { makeJobs } from './jobs.mjs';
import { fillMachines, readMachines, startMachines } from './machines.mjs';
import { read, readRestored } from './read.mjs';
import { makeRecovered } from './recovered.mjs';
import { makeReplicas } from './replicas.mjs';
import { makeServiceStores } from './service-stores.mjs';
import { makeServices } from './services.mjs';
import { makeShared } from './shared-clusters.mjs';
import { simulation } from './simulation.mjs';
import { makeSkipped } from './skipped.mjs';

const WRITES_BEFORE_THE_KILL = 60;

const [out] = process.argv.slice(2);
const directory = scratch();
for (const name of [...Object.keys(ALL), 'replicas']) mkdirSync(join(directory, name));
const expected = { clusters: {}, machines: {} };
const membersOf = (node) => node.members().map(({ id, address, role }) => ({ id, address, role }));

async function makeCluster(name) {
  const nodes = await startCluster(name, directory);
  const [node] = nodes;
  if (name === 'three') {
    const joining = startLearner(directory);
    await node.addMember({ id: 'd', address: LEARNER[1], promote: false }, { timeout: '20s' });
    nodes.push(await joining);
  }
  const facts = await fill(node.address);
  const members = membersOf(node);
  const state = await read(node.registry, facts);
  if (name === 'three') {
    const file = join(directory, 'backup.hfb');
    await saveBackup(node.backup(), file);
    expected.backup = await inspectBackup(file);
  }
  const { clusterId } = node.status();
  expected.clusters[name] = { facts, members, state, clusterId };
  await stopTogether(nodes);
}

/** What has just been restored is as it was stored; a copy is started to see what it holds. */
async function makeRestored() {
  const file = join(directory, 'backup.hfb');
  const place = { id: 'a', peers: { a: RESTORED[1] }, clusterName: 'compat-restored' };
  const restore = (name) => {
    mkdirSync(join(directory, name));
    return restoreBackup({ file, store: storeOf(name, 'a', directory, RESTORED), ...place });
  };
  await restore('restored');
  await restore('restored-copy');
  const node = await startRestored('restored-copy', directory);
  await node.waitForLeader();
  expected.restored = await readRestored(node.registry);
  await node.stop();
  rmSync(join(directory, 'restored-copy'), { recursive: true });
}

/** By the first version of the code, then by the second. */
async function makeMachines(name) {
  const first = await startMachines(name, directory, 1);
  await fillMachines(name, first.calls, 'first');
  await stopTogether(first.nodes);
  const { nodes, calls } = await startMachines(name, directory, 2);
  await fillMachines(name, calls, 'second');
  const [node] = nodes;
  const { clusterId } = node.status();
  const now = await readMachines(calls);
  expected.machines[name] = { members: membersOf(node), clusterId, ...now };
  await stopTogether(nodes);
}

async function makeKilled(name) {
  const program = fileURLToPath(new URL('./killed.mjs', import.meta.url));
  const stdio = ['ignore', 'pipe', 'inherit'];
  const child = spawn(process.execPath, [program, directory, name], { stdio });
  let said = '';
  child.stdout.on('data', (data) => {
    said += data;
    if (said.split('\n').length > WRITES_BEFORE_THE_KILL) child.kill('SIGKILL');
  });
  await new Promise((resolve) => child.once('close', resolve));
  const lines = said.split('\n').slice(0, -1);
  const [first, last] = [lines[0], lines.at(-1)].map((line) => JSON.parse(line));
  expected.clusters[name] = { ...first, acknowledged: last.after };
}

async function makeRun() {
  const size = { seeds: 3, time: '1s', nodes: 3, clients: 2, shrink: 0, save: scratch() };
  const { failure } = await simulate({ ...simulation, ...size });
  writeFileSync(join(directory, 'run.json'), failure.replay);
  const { history } = failure.record;
  const lines = history.map((one) => `${JSON.stringify(one)}\n`);
  writeFileSync(join(directory, 'history.jsonl'), lines.join(''));
  expected.simulation = { message: failure.violation.message, operations: history.length };
}

await takeTurn(ADDRESSES);
for (const name of Object.keys(CLUSTERS)) {
  await check(name, () => (isKilled(name) ? makeKilled(name) : makeCluster(name)));
}
await check('a restored cluster', makeRestored);
for (const name of Object.keys(MACHINES)) await check(name, () => makeMachines(name));
for (const [part, clusters, make] of [
  ['shared', SHARED, makeShared],
  ['dated', DATED, makeDated],
  ['fromEtcd', FROM_ETCD, makeFromEtcd],
  ['skipped', SKIPPED, makeSkipped],
  ['jobs', JOBS, makeJobs],
]) {
  expected[part] = {};
  for (const name of Object.keys(clusters)) {
    await check(name, async () => (expected[part][name] = await make(name, directory)));
  }
}
await check('replicas', async () => (expected.replicas = await makeReplicas(directory)));
await check('services', async () => (expected.services = await makeServices(directory)));
await check('stores', async () => (expected.serviceStores = await makeServiceStores(directory)));
await check('a revert', async () => (expected.reverted = await makeReverted(directory)));
await check('a recovery', async () => (expected.recovered = await makeRecovered(directory)));
await check('a history and a replay file', makeRun);
if (!hasFailed()) {
  expected.writtenAt = Date.now();
  mkdirSync(out);
  const owner = ['--owner=0', '--group=0', '--numeric-owner'];
  execFileSync('tar', [...owner, '-czf', join(out, 'data.tar.gz'), '-C', directory, '.']);
  writeFileSync(join(out, 'expected.json'), `${JSON.stringify(expected)}\n`);
}
finish();
