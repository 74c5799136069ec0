/** Clusters whose log the registry shares with state machines, users, quotas and leases. */
import { join } from 'node:path';
import { Holdfast, MemoryLogStore, restoreBackup, saveBackup } from 'holdfast';
import { claimAddresses } from '../addresses.mjs';
import { deepEqual, equal, until } from '../checks.mjs';
import { fillAccess, loginsGoOn, ownershipGoesOn, readAccess } from './access.mjs';
import { peersOf, placeOf, SETTINGS, SHARED, stopTogether, WITHOUT_SNAPSHOT } from './clusters.mjs';
import * as hosted from './hosted.mjs';
import { readRecords } from './read.mjs';

/** Takes no snapshot after the drop of a machine, so the rest has to be read from its log. */
const FROM_LOG = 'shared-log';

const backupOf = (name, directory) => join(directory, `${name}.hfb`);
/** A node needs the code of a dropped machine until its snapshot is past the drop. */
const needsDropped = (node) => node.status().droppedMachines?.[0]?.isNeeded !== false;

async function start(name, directory, machines, version) {
  const founders = SHARED[name];
  const settings = { ...(name === FROM_LOG ? WITHOUT_SNAPSHOT : SETTINGS), levelDelayMs: 100 };
  const options = {
    machines,
    settings,
    etcd: true,
    insecure: true,
    limits: { historyMs: 86_400_000 },
  };
  const nodes = await Promise.all(
    Object.entries(founders).map(([id, how]) =>
      Holdfast.start({ ...placeOf(name, id, directory, how, peersOf(founders)), ...options }),
    ),
  );
  await Promise.all(nodes.map((node) => hosted.untilActive(node, version)));
  const { id } = await until('a leader', () => nodes.find((one) => one.status().role === 'leader'));
  // Only the leader hands out effects.
  return nodes.toSorted((a, b) => Number(b.id === id) - Number(a.id === id));
}

async function read(node, { eventsFrom }) {
  return {
    records: await readRecords(node.registry),
    access: await readAccess(node),
    machines: await hosted.readMachines(node),
    events: await hosted.readEvents(node, eventsFrom),
  };
}

/** Writes the cluster's stores and its backup. Returns what `checkShared` compares them with. */
export async function makeShared(name, directory) {
  const first = await start(name, directory, hosted.FIRST_MACHINES, 1);
  await hosted.fillFirstMachines(first[0]);
  await until('the drop', () => !first.some(needsDropped));
  await stopTogether(first);
  const nodes = await start(name, directory, hosted.MACHINES, 2);
  const [node] = nodes;
  const facts = { eventsFrom: await hosted.fillMachines(node), ...(await fillAccess(node)) };
  if (name !== FROM_LOG) await Promise.all(nodes.map((one) => one.saveSnapshot()));
  const state = await read(node, facts);
  await hosted.setAlarm(node);
  await saveBackup(node.backup(), backupOf(name, directory));
  await stopTogether(nodes);
  return { facts, state };
}

export async function checkShared(name, directory, { facts, state }) {
  const nodes = await start(name, directory, hosted.MACHINES, 2);
  const [node] = nodes;
  try {
    deepEqual(await read(node, facts), state);
    await loginsGoOn(node, facts);
    await ownershipGoesOn(node, facts);
    await hosted.machinesGoOn(node, state.machines);
    await hosted.alarmRings(node);
    equal((await node.verify()).diverged, false);
  } finally {
    await Promise.all(nodes.map((one) => one.stop()));
  }
}

export async function checkSharedBackup(name, directory, { facts, state }) {
  const [listen] = await claimAddresses(1);
  const place = { id: 'r', peers: { r: listen }, store: new MemoryLogStore(), clusterName: name };
  await restoreBackup({ ...place, file: backupOf(name, directory) });
  const node = await Holdfast.start({ ...place, machines: hosted.MACHINES });
  try {
    deepEqual(await readAccess(node), state.access);
    deepEqual(await hosted.readMachines(node), state.machines);
    await loginsGoOn(node, facts);
    await hosted.machinesGoOn(node, state.machines);
    await hosted.alarmRings(node);
  } finally {
    await node.stop();
  }
}
