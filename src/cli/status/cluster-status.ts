import { FIRST_LEVEL, type ReplicaSummary } from '../../base/index.ts';
import type { ConnectOptions, EndpointStatus, StatusReport } from '../../client/index.ts';
import { CHECK_NODES, EXIT, ExitError, rejected } from '../exit.ts';

/** Asks each of the endpoints, which may be none. It loads the client lazily: see `withClient`. */
export async function statusesAt(
  target: ConnectOptions,
  endpoints: readonly string[] = target.endpoints,
): Promise<readonly EndpointStatus[]> {
  const { statusOf } = await import('../../client/index.ts');
  return endpoints.length === 0 ? [] : await statusOf({ ...target, endpoints });
}

/** Returns the cluster level in a status. A node that is in no cluster yet reports none. */
export function levelIn({ level }: StatusReport): number {
  return level?.level ?? FIRST_LEVEL;
}

/**
 * Returns the status with the highest cluster level, since some nodes may not have applied the
 * latest raise of the level yet.
 */
export async function newestStatus(target: ConnectOptions): Promise<StatusReport> {
  const endpoints = await nodeStatuses(withoutLogin(target));
  const statuses = endpoints.flatMap(({ status }) => (status === undefined ? [] : [status]));
  const [newest] = statuses.toSorted((a, b) => levelIn(b) - levelIn(a));
  if (newest !== undefined) return newest;
  throw rejected('connection-lost', `no endpoint responded: ${CHECK_NODES}`);
}

/**
 * Whether the endpoint is a spare: a replica without data. A spare runs no node, so it reports no
 * cluster level, state machines or diagnostics.
 */
export function isSpare({ status }: Pick<EndpointStatus, 'status'>): boolean {
  return status?.role === 'spare';
}

/**
 * Returns the statuses of the endpoints. If any endpoint is a spare, returns the statuses of the
 * cluster's members instead.
 */
export async function nodeStatuses(target: ConnectOptions): Promise<readonly EndpointStatus[]> {
  const statuses = await statusesAt(target);
  const spare = statuses.find(isSpare)?.status;
  if (spare === undefined) return statuses;
  const endpoints = membersIn(statuses).map(({ endpoint }) => endpoint);
  if (endpoints.length > 0) return await statusesAt(target, endpoints);
  const text = `${spare.id} is a spare, which holds no data until it is needed: ${spare.unhealthy}`;
  throw rejected('no-leader', `${text}; try again, or give another node with --endpoints`);
}

/**
 * Returns the replica list from the status with the highest term, preferring the leader's. Without
 * a leader, the list has only the members and no spares.
 */
export function replicasIn(statuses: readonly EndpointStatus[]): readonly ReplicaSummary[] {
  const reports = statuses.flatMap(({ status }) => (status?.replica === undefined ? [] : status));
  const [newest] = reports.toSorted(
    (a, b) => b.term - a.term || Number(b.role === 'leader') - Number(a.role === 'leader'),
  );
  return newest?.replica?.replicas ?? [];
}

/** A node and the endpoint at which it can be reached directly. */
export interface KnownNode {
  readonly id: string;
  readonly endpoint: string;
}

/**
 * Returns the members according to the most up-to-date node. A member that has responded is listed
 * with the endpoint that worked, since its cluster address may be unreachable from this machine.
 */
export function membersIn(statuses: readonly EndpointStatus[]): readonly KnownNode[] {
  const reached = statuses.flatMap(({ status }) => status ?? []);
  const [newest] = reached.toSorted(
    (a, b) =>
      b.term - a.term || b.commitIndex - a.commitIndex || b.members.length - a.members.length,
  );
  return (newest?.members ?? []).map(({ id, address }) => {
    const responded = statuses.find(({ status }) => status?.id === id);
    return { id, endpoint: responded?.endpoint ?? address };
  });
}

/** The members, and other nodes that have responded, such as one that has yet to join. */
export function nodesIn(statuses: readonly EndpointStatus[]): readonly KnownNode[] {
  const members = membersIn(statuses);
  const ids = new Set(members.map(({ id }) => id));
  const others = statuses.flatMap(({ endpoint, status }) => {
    if (status === undefined || ids.has(status.id)) return [];
    ids.add(status.id);
    return [{ id: status.id, endpoint }];
  });
  return [...members, ...others];
}

/** Requests the status of each endpoint, without logging in. Throws if no endpoint responds. */
export async function reachedStatuses(target: ConnectOptions): Promise<readonly EndpointStatus[]> {
  const statuses = await statusesAt(withoutLogin(target));
  checkAnyResponded(statuses);
  return statuses;
}

/**
 * Throws `member-missing` unless `missing` is empty. `missing` has a message for each member that
 * is down or has failed a request.
 */
export function checkNoneMissing(missing: readonly string[]): void {
  if (missing.length === 0) return;
  throw new ExitError(EXIT.incomplete, missing.join('; '), 'member-missing');
}

export function checkAnyResponded(statuses: readonly EndpointStatus[]): void {
  if (statuses.some(({ status }) => status !== undefined)) return;
  const reasons = statuses.map(({ endpoint, error }) => `${endpoint}: ${error}`).join('; ');
  const remedy = `${CHECK_NODES}. Overloaded nodes need a longer --timeout`;
  throw rejected('connection-lost', `no endpoint responded: ${reasons}; ${remedy}`);
}

/**
 * Removes the credentials from `target`. Status requests that only locate nodes need no login, and
 * each login costs the node a password hash.
 */
export function withoutLogin(target: ConnectOptions): ConnectOptions {
  const { user: _user, password: _password, token: _token, ...anonymous } = target;
  return anonymous;
}
