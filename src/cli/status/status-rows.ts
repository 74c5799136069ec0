/** Collects the rows of the command `status`, and waits until they show a ready cluster. */
import { setTimeout as sleep } from 'node:timers/promises';
import { memberAt, namesMemberAt, type ReplicaSummary, isReplicaReady } from '../../base/index.ts';
import type { ConnectOptions, EndpointStatus } from '../../client/index.ts';
import {
  membersIn,
  replicasIn,
  withoutLogin,
  type KnownNode,
  statusesAt,
} from './cluster-status.ts';
import { rejected } from '../exit.ts';

export interface StatusRow extends EndpointStatus {
  /** The node's id. If the node does not respond, the id that other nodes list for its endpoint. */
  readonly id: string | undefined;
  /** What the leader reports about this replica. */
  readonly listed?: ReplicaSummary | undefined;
}

/**
 * Whether a node is ready; false for a replica that is still starting. Undefined if the status does
 * not report it.
 */
export function isReady({ status }: EndpointStatus): boolean | undefined {
  return !status || (status.replica && !isReplicaReady(status.replica)) ? false : status.ready;
}

/** Whether the row is an unreachable spare, which does not count as a missing member. */
function isLostSpare({ status, listed }: StatusRow): boolean {
  return status === undefined && listed?.role === 'spare';
}

/** How long `status` waits for the first leader of a cluster that has just started. */
const FIRST_LEADER_MS = 3000;
const ASK_AGAIN_MS = 100;

/**
 * Returns the rows of `status` at once, unless the cluster is about to elect its first leader. Then
 * it polls for up to `FIRST_LEADER_MS`.
 */
export async function settledRows(
  target: ConnectOptions,
  all: boolean,
): Promise<readonly StatusRow[]> {
  return await pollRows(target, all, FIRST_LEADER_MS, (rows) => !isStarting(rows));
}

/**
 * Polls until every node is ready and a leader is known, and returns those rows. Throws `timeout`
 * after `waitMs`.
 * @param noteOf says why a node is not ready
 */
export async function readyRows(
  target: ConnectOptions,
  all: boolean,
  waitMs: number,
  noteOf: (row: StatusRow) => string | null,
): Promise<readonly StatusRow[]> {
  const blockersIn = (rows: readonly StatusRow[]): readonly string[] => {
    const late = rows.filter((row) => isReady(row) === false && !(all && isLostSpare(row)));
    if (late.length > 0) {
      return late.map((row) => `${row.id ?? row.endpoint}: ${noteOf(row) ?? 'no leader'}`);
    }
    if (!hasLeader(rows)) return ['no node knows a leader'];
    // Also wait until the leader reports no member as missing, which can lag behind the member's
    // readiness.
    return all ? missingIn(rows) : [];
  };
  const rows = await pollRows(target, all, waitMs, (now) => blockersIn(now).length === 0);
  const blockers = blockersIn(rows);
  if (blockers.length > 0) throw rejected('timeout', `not ready in time: ${blockers.join('; ')}`);
  return rows;
}

export function hasLeader(rows: readonly StatusRow[]): boolean {
  return rows.some(({ status }) => status !== undefined && status.leader !== '');
}

/**
 * Returns a message for each member that does not respond, or that the leader reports as missing.
 */
export function missingIn(rows: readonly StatusRow[]): string[] {
  const reported = rows.flatMap(({ status }) => status?.missing ?? []);
  const silent = rows
    .filter((row) => !isLostSpare(row))
    .flatMap(({ id, endpoint, status, error }) => {
      // Avoid a second message for a member that the leader already reports as missing.
      const isReported = reported.some((text) => namesMemberAt(text, endpoint));
      const name = id === undefined ? endpoint : memberAt(id, endpoint);
      return status !== undefined || isReported ? [] : [`${name} does not respond: ${error}`];
    });
  return [...reported, ...silent, ...clusterConflictIn(rows)];
}

/**
 * Returns a message if the nodes belong to different clusters, each of which may look healthy.
 * Replicas report this themselves.
 */
export function clusterConflictIn(rows: readonly StatusRow[]): string[] {
  const clusters = new Map<string, string[]>();
  for (const { endpoint, status } of rows) {
    if (status === undefined || status.clusterId === '' || status.replica !== undefined) continue;
    const { id, clusterId } = status;
    clusters.getOrInsert(clusterId, []).push(memberAt(id, endpoint));
  }
  if (clusters.size < 2) return [];
  const groups = Array.from(clusters, ([id, nodes]) => `${nodes.join(', ')} in ${id}`);
  return [
    `the nodes belong to different clusters, which share no data or locks (${groups.join('; ')})` +
      ': see docs/operators/runbooks/lost-nodes.md#a-lost-disk',
  ];
}

/**
 * Whether the first election is pending: all nodes responded, and none knows of a committed entry
 * beyond the snapshot with which it began.
 */
function isStarting(rows: readonly StatusRow[]): boolean {
  return rows.every(
    ({ status }) => status?.leader === '' && status.commitIndex === status.snapshotIndex,
  );
}

/**
 * Polls until `isDone` accepts the rows or the time is up. Only the last request uses the login,
 * since each login costs a password hash.
 */
async function pollRows(
  target: ConnectOptions,
  all: boolean,
  waitMs: number,
  isDone: (rows: readonly StatusRow[]) => boolean,
): Promise<readonly StatusRow[]> {
  const end = performance.now() + waitMs;
  const anonymous = withoutLogin(target);
  const hasLogin = target.user !== undefined || target.token !== undefined;
  for (;;) {
    let rows = await rowsOf(anonymous, all);
    const isLast = performance.now() >= end;
    if (hasLogin && (isLast || isDone(rows))) rows = await rowsOf(target, all);
    if (isLast || isDone(rows)) return rows;
    await sleep(ASK_AGAIN_MS);
  }
}

/**
 * Fetches one row for each endpoint, or with `all` for each member and replica. The members are
 * looked up in every poll, since the given endpoints may have been down before.
 */
async function rowsOf(target: ConnectOptions, all: boolean): Promise<readonly StatusRow[]> {
  const named = await statusesAt(target);
  const members = membersIn(named);
  if (!all || members.length === 0)
    return named.map((one) => rowOf(one, members, replicasIn(named)));
  const ofMembers = await withStatusesOf(members, named, target);
  const replicas = replicasIn(ofMembers);
  const nodes = [...members, ...otherReplicas(ofMembers, members)];
  const statuses = await withStatusesOf(nodes, ofMembers, target);
  const ofNodes = nodes.map(({ endpoint }) => statuses.find((one) => one.endpoint === endpoint)!);
  return ofNodes.map((one) => rowOf(one, members, replicas));
}

/** Returns `known`, plus the statuses of the `wanted` nodes that it lacks. */
async function withStatusesOf(
  wanted: readonly KnownNode[],
  known: readonly EndpointStatus[],
  target: ConnectOptions,
): Promise<readonly EndpointStatus[]> {
  const endpoints = wanted.map(({ endpoint }) => endpoint);
  const lacking = endpoints.filter((one) => !known.some(({ endpoint }) => endpoint === one));
  return [...known, ...(await statusesAt(target, lacking))];
}

/** The spares, and replicas that the leader does not know, such as those of another cluster. */
function otherReplicas(
  statuses: readonly EndpointStatus[],
  members: readonly KnownNode[],
): KnownNode[] {
  const endpoints = new Map(replicasIn(statuses).map(({ id, address }) => [id, address]));
  for (const { endpoint, status } of statuses) {
    if (status?.replica !== undefined) endpoints.set(status.id, endpoint);
  }
  for (const { id } of members) endpoints.delete(id);
  return Array.from(endpoints, ([id, endpoint]) => ({ id, endpoint }));
}

function rowOf(
  one: EndpointStatus,
  members: readonly KnownNode[],
  replicas: readonly ReplicaSummary[],
): StatusRow {
  const member = members.find(({ endpoint }) => endpoint === one.endpoint);
  const listed = replicas.find(({ address }) => address === one.endpoint);
  const id = one.status?.id ?? member?.id ?? listed?.id;
  return { ...one, id, listed: replicas.find((replica) => replica.id === id) };
}
