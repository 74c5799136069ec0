/** What is stored, where it listens, and how it is started: the same when it is made and opened. */
import { join } from 'node:path';
import { FileLogStore, Holdfast } from 'holdfast';
import { LevelLogStore } from 'holdfast/adapters/level';
import { SqliteLogStore } from 'holdfast/adapters/sqlite';
import { until } from '../checks.mjs';

const at = (port) => `127.0.0.1:${port}`;

/** Founding nodes with their stores; the addresses are part of what is stored. */
export const CLUSTERS = {
  'one-sqlite': { a: ['sqlite', at(24600)] },
  'one-level': { a: ['level', at(24601)] },
  'one-file': { a: ['file', at(24603)] },
  // Never a snapshot: every command there is has to be read from the log.
  'only-log': { a: ['sqlite', at(24602)] },
  three: { a: ['sqlite', at(24610)], b: ['level', at(24611)], c: ['sqlite', at(24612)] },
  killed: { a: ['level', at(24620)], b: ['sqlite', at(24621)], c: ['level', at(24622)] },
  'killed-file': { a: ['file', at(24623)], b: ['file', at(24624)], c: ['file', at(24625)] },
};
/** Joins the cluster `three`. */
export const LEARNER = ['level', at(24613)];
/** Begins with the backup of `three`, and has never been started. */
export const RESTORED = ['file', at(24604)];
/** State machines of users: see `machines.mjs`. */
export const MACHINES = {
  'machine-log': { a: ['file', at(24605)] },
  machines: { a: ['file', at(24630)], b: ['sqlite', at(24631)], c: ['level', at(24632)] },
  'machine-raw': { a: ['sqlite', at(24606)] },
};
/** The registry with state machines, users, quotas and leases: see `shared-clusters.mjs`. */
export const SHARED = {
  'shared-log': { a: ['file', at(24607)] },
  shared: { a: ['file', at(24614)], b: ['sqlite', at(24615)], c: ['level', at(24616)] },
};
/** Schedules, dead letters, digests and tokens with dates: see `dated-clusters.mjs`. */
export const DATED = {
  'dated-log': { a: ['file', at(24608)] },
  dated: { a: ['file', at(24617)], b: ['sqlite', at(24618)], c: ['level', at(24619)] },
};
/** Restored from a snapshot of etcd: see `from-etcd.mjs`. */
export const FROM_ETCD = {
  'etcd-unstarted': { a: ['file', at(24626)] },
  etcd: { a: ['sqlite', at(24627)] },
};
/** With an entry that stops the node: see `skipped.mjs`. */
export const SKIPPED = {
  stuck: { a: ['file', at(24628)] },
  skipped: { a: ['file', at(24629)] },
};
/** Queues, schedules and workers: see `jobs.mjs`. */
export const JOBS = {
  'jobs-log': { a: ['file', at(24609)] },
  jobs: { a: ['file', at(24633)], b: ['sqlite', at(24634)], c: ['level', at(24635)] },
};
export const ALL = {
  ...CLUSTERS,
  ...MACHINES,
  ...SHARED,
  ...DATED,
  ...FROM_ETCD,
  ...SKIPPED,
  ...JOBS,
};
export const ADDRESSES = [...Object.values(ALL).flatMap(Object.values), LEARNER, RESTORED].map(
  ([, address]) => address,
);

/** Some raised, one lowered; every node of every cluster has them. */
export const limits = {
  maxKeyBytes: 2048,
  maxValueBytes: 2_000_000,
  maxSessions: 5000,
  historyMs: 86_400_000,
};
/** During a recording, a stop has no time to save the state. So its log has to be replayed. */
export const WITHOUT_SNAPSHOT = process.env.HOLDFAST_COMPAT_RECORD ? { stopTimeoutMs: 4000 } : {};
/** Snapshots soon, and a tail of the log after them. */
export const SETTINGS = { ...WITHOUT_SNAPSHOT, snapshotEveryEntries: 150, trailingEntries: 20 };

export const isKilled = (name) => name.startsWith('killed');

export function storeOf(name, id, directory, [kind]) {
  const path = join(directory, name, id);
  if (kind === 'file') return new FileLogStore({ path });
  if (kind === 'level') return new LevelLogStore({ path });
  return new SqliteLogStore({ path: `${path}.db` });
}

/** The options that nodes of registries and of other state machines share. */
export function placeOf(name, id, directory, how, peers) {
  const store = storeOf(name, id, directory, how);
  return { id, listen: how[1], peers, store, clusterName: `compat-${name}` };
}

export const peersOf = (founders) =>
  Object.fromEntries(Object.entries(founders).map(([id, [, address]]) => [id, address]));

function start(name, id, directory, how, peers) {
  const settings = name === 'only-log' ? WITHOUT_SNAPSHOT : SETTINGS;
  const registry = { sessionTtl: '1d' };
  const place = placeOf(name, id, directory, how, peers);
  return Holdfast.start({ ...place, limits, settings, registry });
}

export function startCluster(name, directory) {
  const founders = CLUSTERS[name];
  const peers = peersOf(founders);
  return Promise.all(
    Object.entries(founders).map(([id, how]) => start(name, id, directory, how, peers)),
  );
}

/** Stops them once all have what was committed. */
export async function stopTogether(nodes) {
  const { commitIndex } = nodes[0].status();
  await until('all nodes', () => nodes.every((one) => one.status().appliedIndex >= commitIndex));
  await Promise.all(nodes.map((one) => one.stop()));
}

/** Calls `use` with the first node and with all, and stops them afterwards. */
export async function withNodes(nodes, use) {
  try {
    return await use(nodes[0], nodes);
  } finally {
    await Promise.all(nodes.map((one) => one.stop()));
  }
}

export const startLearner = (directory) => start('three', 'd', directory, LEARNER, {});

/** `folder` is where its store is. */
export function startRestored(folder, directory) {
  const store = storeOf(folder, 'a', directory, RESTORED);
  const listen = RESTORED[1];
  const clusterName = 'compat-restored';
  return Holdfast.start({ id: 'a', listen, peers: { a: listen }, store, clusterName, limits });
}
