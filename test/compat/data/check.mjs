/** `data/check.mjs RELEASE`: opens what that release stored, and compares all of it. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
// Comes before `holdfast`, since it sets the clock.
import { expected, fixture, setDate } from './recording.mjs';
import { Holdfast, inspectBackup, restoreBackup } from 'holdfast';
import { SqliteLogStore } from 'holdfast/adapters/sqlite';
import { checkers, readHistory, simulate } from 'holdfast/jepsen-lite';
import { claimAddresses, takeTurn } from '../addresses.mjs';
import { check, deepEqual, equal, finish, match, ok, refused, scratch, take } from '../checks.mjs';
import { checkMarked, checkReverted } from './backup-storage.mjs';
import {
  ADDRESSES,
  isKilled,
  limits,
  startCluster,
  startLearner,
  startRestored,
} from './clusters.mjs';
import { checkDated, checkDatedBackup, checkDigests } from './dated-clusters.mjs';
import { checkFromEtcd } from './from-etcd.mjs';
import { checkJobs, checkJobsBackup } from './jobs.mjs';
import { readMachines, startMachines } from './machines.mjs';
import { read, readRestored } from './read.mjs';
import { checkHoldHasEnded, checkRecovered } from './recovered.mjs';
import { checkReplicas } from './replicas.mjs';
import { checkServiceStore } from './service-stores.mjs';
import { checkFinalBackup, checkService } from './services.mjs';
import { checkShared, checkSharedBackup } from './shared-clusters.mjs';
import { simulation } from './simulation.mjs';
import { checkSkipped } from './skipped.mjs';

const LONGEST_SHOWN = 600;

const directory = scratch();
execFileSync('tar', ['-xzf', fixture('data.tar.gz'), '-C', directory]);

const isLate = ({ key }) => key.startsWith('after/');
const names = (all) => all.map(({ name }) => name);
const membersOf = (node) => node.members().map(({ id, address, role }) => ({ id, address, role }));

/** A later release may have more limits, and has to keep those that were there. */
function compareLimits(now, before) {
  const kept = Object.fromEntries(Object.keys(before).map((name) => [name, now[name]]));
  deepEqual(kept, before, `limits differ: ${JSON.stringify(now)}`);
}

/** Part by part, so that a difference names its part. */
function compareStates(now, before, parts = Object.keys(before)) {
  for (const part of parts) {
    if (part === 'limits') {
      compareLimits(now.limits, before.limits);
      continue;
    }
    const shown = [now, before].map((one) => JSON.stringify(one[part])?.slice(0, LONGEST_SHOWN));
    deepEqual(now[part], before[part], `${part} differ: ${shown.join(' / ')}`);
  }
}

const labelled = (all) => all.filter(({ label }) => label !== 'holdfast client');

/** What was written while the nodes were killed may be more than was acknowledged, never less. */
function compareKilled(now, { state, acknowledged }) {
  const late = now.records.filter(isLate);
  equal(late.length, 3);
  ok(late.every(({ value }) => Number(value) >= acknowledged));
  const records = now.records.filter((one) => !isLate(one));
  // The killed nodes' own registries had sessions, too.
  const before = { ...state, sessions: labelled(state.sessions) };
  const kept = ['records', 'past', 'sessions', 'locks', 'tables', 'maps', 'limits'];
  const parts = kept.filter((part) => part in state);
  compareStates({ ...now, records, sessions: labelled(now.sessions) }, before, parts);
}

/** Tokens and revisions grow, sessions are known, notices are told once. */
async function goesOn(registry, facts) {
  await refused('compacted', () => registry.get('early', { revision: facts.early }));
  equal((await registry.put('k'.repeat(2000), 'limits are still raised')).version, 1);
  const [notice] = await take(registry.notices({ session: facts.traps }), 1);
  deepEqual(
    [notice.connection.id, notice.reason.type, notice.table],
    [facts.monitor, 'erased', 'workers'],
  );
  await registry.unlock('locks/queue', { session: facts.holder, token: facts.token });
  const queue = await registry.lockQueue('locks/queue');
  ok(queue.every(({ session }) => session !== facts.holder));
  await registry.closeSession(facts.holder);
  equal(await registry.get('ephemeral'), undefined);
  ok((await registry.lock('locks/new', { try: true })).token > facts.token);
}

async function checkCluster(name) {
  const before = expected.clusters[name];
  const nodes = await startCluster(name, directory);
  if (name === 'three') nodes.push(await startLearner(directory));
  const [node] = nodes;
  await node.waitForLeader();
  const now = await read(node.registry, before.facts);
  if (isKilled(name)) {
    compareKilled(now, before);
  } else {
    deepEqual(membersOf(node), before.members);
    equal(node.status().clusterId, before.clusterId);
    compareStates(now, before.state);
  }
  await goesOn(node.registry, before.facts);
  const verified = await node.verify();
  equal(verified.diverged, false);
  const states = verified.members.map(({ state }) => state);
  ok(
    states.every((state) => state === 'equal'),
    states.join(),
  );
  await Promise.all(nodes.map((one) => one.stop()));
}

async function checkRestored() {
  const node = await startRestored('restored', directory);
  await node.waitForLeader();
  compareStates(await readRestored(node.registry), expected.restored);
  const newest = Math.max(...expected.restored.records.map(({ modRevision }) => modRevision));
  ok((await node.registry.put('new', 'goes on')).modRevision > newest);
  await node.stop();
}

/** The code that wrote them goes on, and the next version of it takes over. */
async function checkMachines(name) {
  const { members, clusterId, ...before } = expected.machines[name];
  const { nodes, calls } = await startMachines(name, directory, 2);
  const [node] = nodes;
  deepEqual(membersOf(node), members);
  equal(node.status().clusterId, clusterId);
  compareStates(await readMachines(calls), before);
  await calls.acknowledge(before.pending.map(({ id }) => id));
  deepEqual(await calls.pendingEffects(), []);
  equal((await node.verify()).diverged, false);
  await Promise.all(nodes.map((one) => one.stop()));
  const next = await startMachines(name, directory, 3);
  await next.calls.propose({ type: 'add', id: 'by the next version', value: 'v' });
  match(JSON.stringify(await next.calls.query()), /by the next version|6279207468/);
  await Promise.all(next.nodes.map((one) => one.stop()));
}

async function checkBackup() {
  const file = join(directory, 'backup.hfb');
  const report = await inspectBackup(file);
  // Releases up to 0.8.0 recorded the cluster time as `time`.
  const found = { ...report, time: report.clusterTime };
  for (const [name, value] of Object.entries(expected.backup)) equal(found[name], value, name);
  const store = new SqliteLogStore({ path: join(directory, 'restored.db') });
  const [listen] = await claimAddresses(1);
  const { clusterName } = expected.backup;
  const options = { id: 'r', peers: { r: listen }, store };
  await restoreBackup({ ...options, file });
  const node = await Holdfast.start({ ...options, listen, clusterName, limits });
  const { registry } = node;
  for (const key of ['many/7', 'ttl/day', 'large', 'history/a', 'tail']) {
    ok(await registry.get(key), key);
  }
  const { records, maps } = expected.clusters.three.state;
  const many = records.filter(({ key }) => key.startsWith('many/'));
  equal(await registry.count({ prefix: 'many/' }), many.length);
  equal(await registry.get('ephemeral'), undefined);
  deepEqual(names(await registry.maps()), names(maps));
  await node.stop();
}

async function checkRun() {
  const history = await readHistory(join(directory, 'history.jsonl'));
  equal(history.length, expected.simulation.operations);
  equal(checkers.register.check(history).type, 'ok');
  const replay = join(directory, 'run.json');
  const { failure } = await simulate({ ...simulation, replay, save: scratch() });
  equal(failure.violation.message, expected.simulation.message);
}

/** Checks each cluster of one part of `expected.json`. Earlier releases lack some parts. */
async function checkEach(part, checkOne, title = (name) => name) {
  for (const [name, before] of Object.entries(expected[part] ?? {})) {
    await check(title(name), () => checkOne(name, directory, before));
  }
}

const backupOf = (name) => `the backup of ${name}`;

await takeTurn(ADDRESSES);
// This check mostly waits, so it runs beside those that start no service.
const crashed = expected.services?.['service-crashed'];
const marks = expected.marks && check('a marked storage', () => checkMarked(directory, crashed));
await checkEach('clusters', checkCluster);
await checkEach('machines', checkMachines);
await checkEach('shared', checkShared);
await checkEach('shared', checkSharedBackup, backupOf);
if (expected.dated !== undefined) await check('digests', () => checkDigests(directory));
await checkEach('dated', checkDated);
await checkEach('dated', checkDatedBackup, backupOf);
await checkEach('fromEtcd', checkFromEtcd);
await checkEach('skipped', checkSkipped);
await checkEach('jobs', checkJobs);
await checkEach('jobs', checkJobsBackup, backupOf);
if (expected.restored !== undefined) await check('a restored cluster', checkRestored);
await check('the backup', checkBackup);
if (expected.replicas !== undefined) {
  await check('replicas', () => checkReplicas(directory, expected.replicas));
}
await marks;
await checkEach('services', checkService);
await checkEach('serviceStores', checkServiceStore);
if (expected.reverted !== undefined) {
  await check('a reverted storage', () => checkReverted(directory, expected.reverted));
}
if (expected.services !== undefined) {
  const stopped = expected.services['service-stopped'];
  await check('the final backup', () => checkFinalBackup(directory, stopped));
}
if (expected.recovered !== undefined) {
  // Replicas count their downtime, and the hold lasts a minute.
  const later = Date.now();
  setDate(expected.recovered.recovery.date);
  await check('a recovered cluster', () => checkRecovered(directory, expected.recovered));
  setDate(later);
  await check('the end of its hold', () => checkHoldHasEnded(directory));
}
await check('the history and the replay file', checkRun);
finish();
