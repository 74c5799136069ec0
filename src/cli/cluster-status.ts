import type { ReplicaSummary } from '../base/index.ts';
import type { ConnectOptions, EndpointStatus, StatusReport } from '../client/index.ts';
import { EXIT, ExitError, rejected } from './exit.ts';

/** The level that a node reports. Nodes of release 0.1.0 report none, and work at level 1. */
export function levelIn({ level }: StatusReport): number {
  return level?.level ?? 1;
}

/**
 * The status of the node that reports the highest level; the other nodes may not have applied it
 * yet.
 */
export async function newestStatus(target: ConnectOptions): Promise<StatusReport> {
  const endpoints = await nodeStatuses(withoutLogin(target));
  const statuses = endpoints.flatMap(({ status }) => (status === undefined ? [] : [status]));
  const [newest] = statuses.toSorted((a, b) => levelIn(b) - levelIn(a));
  if (newest !== undefined) return newest;
  throw rejected('connection-lost', 'no endpoint answered');
}

/** A spare runs no node, so it knows neither level nor machines, and has no diagnostics. */
export function isSpare({ status }: Pick<EndpointStatus, 'status'>): boolean {
  return status?.role === 'spare';
}

/** The statuses of the endpoints. If spares are among them, those of the members instead. */
export async function nodeStatuses(target: ConnectOptions): Promise<readonly EndpointStatus[]> {
  const { statusOf } = await import('../client/index.ts');
  const statuses = await statusOf(target);
  const spare = statuses.find(isSpare)?.status;
  if (spare === undefined) return statuses;
  const endpoints = membersIn(statuses).map(({ endpoint }) => endpoint);
  if (endpoints.length > 0) return await statusOf({ ...target, endpoints });
  throw rejected('no-leader', `${spare.id} is a replica that holds no data: ${spare.unhealthy}`);
}

/** The replicas as the leader sees them. Without a leader, only the members are known. */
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
 * The members according to the most up-to-date node. A member's cluster address may be unreachable
 * from here, so a member that has responded keeps its endpoint.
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

/** The status of each endpoint, of which at least one has responded. */
export async function reachedStatuses(target: ConnectOptions): Promise<readonly EndpointStatus[]> {
  const { statusOf } = await import('../client/index.ts');
  const statuses = await statusOf(withoutLogin(target));
  checkAnyResponded(statuses);
  return statuses;
}

/**
 * `missing` has a line for each member of a working cluster that is down or has failed a request.
 */
export function checkNoneMissing(missing: readonly string[]): void {
  if (missing.length === 0) return;
  throw new ExitError(EXIT.incomplete, missing.join('; '), 'member-missing');
}

export function checkAnyResponded(statuses: readonly EndpointStatus[]): void {
  if (statuses.some(({ status }) => status !== undefined)) return;
  const reasons = statuses.map(({ endpoint, error }) => `${endpoint}: ${error}`).join('; ');
  throw rejected('connection-lost', `no endpoint answered: ${reasons}`);
}

/** For a status that is only used to find nodes: a login would cost a password hash. */
export function withoutLogin(target: ConnectOptions): ConnectOptions {
  const { user: _user, password: _password, token: _token, ...anonymous } = target;
  return anonymous;
}
