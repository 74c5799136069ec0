/** etcd's Maintenance service. */
import type { StatusReport } from '../../../protocol/index.ts';
import { etcdError, type Draft, type Message } from '../api/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import { idOf, type Client, type EtcdNode } from '../node/index.ts';
import { serverStreaming, unary, type Service } from '../services/index.ts';
import { hash, hashKv } from './hashes.ts';
import { snapshot } from './snapshot.ts';

const ALARM = { get: 0, activate: 1, noSpace: 1 } as const;
const CANCEL_DOWNGRADE = 2;

export const MAINTENANCE: Service = {
  Status: unary('EmptyRequest', 'StatusResponse', status),
  Alarm: unary('AlarmRequest', 'AlarmResponse', alarm),
  Defragment: unary('EmptyRequest', 'HeaderResponse', defragment),
  Hash: unary('EmptyRequest', 'HashResponse', hash),
  HashKV: unary('HashKVRequest', 'HashKVResponse', hashKv),
  Snapshot: serverStreaming('EmptyRequest', 'SnapshotResponse', snapshot),
  MoveLeader: unary('MoveLeaderRequest', 'HeaderResponse', moveLeader),
  Downgrade: unary('DowngradeRequest', 'DowngradeResponse', downgrade),
};

function status({ node, headers }: Client): Promise<Draft<'StatusResponse'>> {
  const report = node.status();
  const errors: string[] = [];
  if (report.leader === '') errors.push('etcdserver: no leader');
  if (node.isQuarantined) {
    const why = 'it rejects clients, since its data may be wrong. See `holdfast verify --help`';
    errors.push(`etcdserver: the member is in quarantine: ${why}`);
  }
  if (isFull(report)) errors.push(`memberID:${idOf(report.id)} alarm:NOSPACE`);
  return Promise.resolve({
    header: headers.at(),
    version: node.version,
    ...sizesOf(node, report),
    leader: report.leader === '' ? 0n : idOf(report.leader),
    raftIndex: report.commitIndex,
    raftTerm: report.term,
    raftAppliedIndex: report.appliedIndex,
    errors,
    isLearner: isLearner(report),
  });
}

export function isLearner({ members, id: own }: StatusReport): boolean {
  return members.some(({ id, role }) => id === own && role === 'learner');
}

export function sizesOf(
  node: EtcdNode,
  report: StatusReport,
): Record<'dbSize' | 'dbSizeInUse' | 'dbSizeQuota', number> {
  const dbSize = node.stateBytes();
  return { dbSize, dbSizeInUse: dbSize, dbSizeQuota: quotaFor(dbSize, report) };
}

/**
 * Estimates the `dbSize` at which the state would be full, so that size divided by quota shows how
 * full it is. The state has a heap limit and a total memory limit, and the nearer one counts.
 */
function quotaFor(dbSize: number, { state }: StatusReport): number {
  if (state === undefined) return 0;
  return Math.round(state.limitBytes * (state.usedBytes === 0 ? 1 : dbSize / state.usedBytes));
}

/** Reports the NOSPACE alarm exactly while the state is full. Clearing the alarm has no effect. */
async function alarm(
  client: Client,
  { action }: Message<'AlarmRequest'>,
): Promise<Draft<'AlarmResponse'>> {
  if (action !== ALARM.get) await requireOperator(client);
  if (action === ALARM.activate) {
    const text = 'etcdserver: alarms cannot be raised manually';
    throw new StatusError(StatusCode.failedPrecondition, text);
  }
  const report = client.node.status();
  const alarms = isFull(report) ? [{ memberID: idOf(report.id), alarm: ALARM.noSpace }] : [];
  return { header: client.headers.at(), alarms };
}

function isFull({ state }: StatusReport): boolean {
  return state !== undefined && state.usedBytes >= state.limitBytes;
}

/** Serves `Defragment` as a no-op, since nodes maintain their files themselves. */
async function defragment(client: Client): Promise<Draft<'HeaderResponse'>> {
  await requireOperator(client);
  return { header: client.headers.at() };
}

/**
 * Rejects unless the client has the permission `operate`. It reads the log level, a harmless
 * request that requires this permission.
 */
function requireOperator({ calls }: Client): Promise<void> {
  return calls.operate({ type: 'examine', diagnostic: { type: 'logLevel', level: undefined } });
}

async function moveLeader(
  client: Client,
  { targetID }: Message<'MoveLeaderRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const { id, leader, members } = client.node.status();
  if (leader !== id) throw etcdError('notLeader');
  const target = members.find((member) => idOf(member.id) === targetID);
  if (target?.role !== 'voter') throw etcdError('badTransferee');
  if (target.id !== id) await client.calls.operate({ type: 'transfer', to: target.id, timeoutMs });
  return { header: client.headers.at() };
}

async function downgrade(
  client: Client,
  { action }: Message<'DowngradeRequest'>,
): Promise<Draft<'DowngradeResponse'>> {
  await requireOperator(client);
  if (action === CANCEL_DOWNGRADE) throw etcdError('noDowngrade');
  const text = 'etcdserver: Holdfast has no downgrade API: see docs/operators/how-to/upgrades.md';
  throw new StatusError(StatusCode.failedPrecondition, text);
}
