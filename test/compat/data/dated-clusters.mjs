/** Clusters with dates in their state: schedules, dead letters and tokens. Also their digests. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { Holdfast, MemoryLogStore, restoreBackup, saveBackup } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { deepEqual, equal, refused, scratch, until } from '../checks.mjs';
import { machineReportOf } from '../reports.mjs';
import { DATED, peersOf, placeOf, stopTogether, WITHOUT_SNAPSHOT, withNodes } from './clusters.mjs';
import * as credentials from './credentials.mjs';
import * as plans from './planner.mjs';

/** Takes no snapshot, so all commands, digests and the migration are read from its log. */
export const DATED_LOG = 'dated-log';

const backupOf = (name, directory) => join(directory, `${name}.hfb`);
const versionOf = (node) => node.status().machines?.[0]?.version;
const divergedAt = async (node, name) =>
  (await machineReportOf(node, `compat-${name}`))?.divergedAt;

function startNodes(name, directory, planner) {
  const founders = DATED[name];
  const settings = { ...(name === DATED_LOG && WITHOUT_SNAPSHOT), levelDelayMs: 100 };
  const options = {
    machines: { planner },
    settings,
    etcd: true,
    insecure: true,
    log: () => undefined,
  };
  return Promise.all(
    Object.entries(founders).map(([id, how]) => {
      const place = placeOf(name, id, directory, how, peersOf(founders));
      return Holdfast.start({ ...place, ...options });
    }),
  );
}

/** The leader comes first, since only it hands out effects. */
async function start(name, directory, planner, version) {
  const nodes = await startNodes(name, directory, planner);
  await until('the machine', () => nodes.every((one) => versionOf(one) === version));
  const { id } = await until('a leader', () => nodes.find((one) => one.status().role === 'leader'));
  return nodes.toSorted((a, b) => Number(b.id === id) - Number(a.id === id));
}

const read = async (node) => ({
  planner: await plans.readPlanner(node),
  access: await credentials.readCredentials(node),
});

/** Writes the cluster's stores and its backup. Returns what the checks compare them with. */
export async function makeDated(name, directory) {
  const first = await start(name, directory, plans.firstPlanner, 1);
  await plans.fillFirstPlanner(first[0]);
  await stopTogether(first);
  const nodes = await start(name, directory, plans.planner, 2);
  const [node] = nodes;
  const facts = {
    ...(await plans.fillPlanner(node)),
    ...(await credentials.fillCredentials(node)),
    brief: await credentials.addBriefToken(node),
  };
  const state = await read(node);
  if (name !== DATED_LOG) await Promise.all(nodes.map((one) => one.saveSnapshot()));
  await saveBackup(node.backup(), backupOf(name, directory));
  await stopTogether(nodes);
  return { facts, state };
}

export async function checkDated(name, directory, { facts, state }) {
  await withNodes(await start(name, directory, plans.planner, 2), async (node, nodes) => {
    deepEqual(await read(node), state);
    await credentials.leaseStaysInHistory(node, facts);
    await plans.timersGoOn(node, facts);
    await plans.deadLettersGoOn(node, state.planner);
    for (const one of nodes) equal(await divergedAt(one, name), 0);
    await credentials.credentialsGoOn(node, facts);
    equal((await node.verify()).diverged, false);
  });
}

export async function checkDatedBackup(name, directory, { facts, state }) {
  const [listen] = await claimAddresses(1);
  const place = { id: 'r', peers: { r: listen }, store: new MemoryLogStore(), clusterName: name };
  await restoreBackup({ ...place, file: backupOf(name, directory) });
  const machines = { planner: plans.planner };
  await withNodes([await Holdfast.start({ ...place, machines })], async (node) => {
    deepEqual(await read(node), state);
    // A restore ends all sessions, so the key of the postponed timer is free.
    await plans.timersGoOn(node, { timer: facts.timer });
    await plans.deadLettersGoOn(node, state.planner);
    await credentials.credentialsGoOn(node, facts);
  });
}

/** Edited code replays a copy of the log, and the stored digests stop the machine. */
export async function checkDigests(directory) {
  const copy = scratch();
  cpSync(join(directory, DATED_LOG), join(copy, DATED_LOG), { recursive: true });
  await withNodes(await startNodes(DATED_LOG, copy, plans.editedPlanner), async (node) => {
    await until('the difference', () => divergedAt(node, DATED_LOG));
    await refused('wrong-version', () => node.machine(plans.planner).query('ticks'));
  });
}
