/**
 * What a replica without a cluster knows of the others.
 *
 * Finding no cluster proves nothing, since discovery may hide one. So these rules only keep a
 * replica from bootstrapping. The permission comes from `holdfast init`, or from the backups.
 */
import type { OfferResponse } from '../transport/index.ts';
import type { Discovered } from './listing.ts';
import { isVacant, responseOf, type Neighbor } from './neighbors.ts';
import { outageOf, survivorsOf } from './outage.ts';
import type { ClusterProblem, Doubt, Silent, Wait } from './readiness.ts';

/** Replicas that start together have found each other after this long. */
export const SETTLE_MS = 3_000;
/**
 * The age from which a replica's response is stale: the replica may have joined a cluster since.
 */
const FRESH_MS = 2_500;
const MAX_SLACK_MS = 4_000;

/** What is added to both times, where a long election timeout expects slow replicas. */
export function slackMsOf(electionTimeoutMs: number = 0): number {
  return Math.min(MAX_SLACK_MS, Math.max(0, 2 * electionTimeoutMs - FRESH_MS));
}

export interface BootstrapView {
  readonly id: string;
  readonly address: string;
  readonly discovered: Discovered;
  /** Whether discovery lists a replica of this cluster. */
  readonly listsCluster?: (clusterId: string) => boolean;
  /** See `FixedList`. On this machine, an address at which no process listens has responded. */
  readonly isLocal?: boolean | undefined;
  readonly neighbors: readonly Neighbor[];
  readonly nowMs: number;
  /** See `slackMsOf`. */
  readonly slackMs?: number;
}

/** Returns why the replica has not joined a cluster that its neighbors have, if they have one. */
export function existingCluster(view: BootstrapView): Wait | undefined {
  const members = survivorsOf(view.neighbors.flatMap((one) => responseOf(one) ?? []));
  if (members.length === 0) return undefined;
  const problem = problemOf(view, members) ?? outageOf(members);
  return { type: 'cluster-exists', problem, members: members.map((one) => one.address) };
}

/**
 * Whether this replica alone has the permission of `holdfast init`. Each replica announces its
 * permission before it asks the others, so at least one of any two sees the other's.
 * @param sinceMs when this replica got the permission
 */
export function isOnlyInitiator({ id, neighbors }: BootstrapView, sinceMs: number): boolean {
  return neighbors.every((neighbor) => {
    const response = responseOf(neighbor);
    const isRival = response?.mayCreate === true && response.id !== id;
    return neighbor.result !== undefined && neighbor.resultAtMs >= sinceMs && !isRival;
  });
}

/** Counts the other replicas that stay, and have a lower address. */
export function rankAmongWaiting({ address, neighbors }: BootstrapView): number {
  const responses = neighbors.flatMap((one) => responseOf(one) ?? []);
  return responses.filter((one) => one.startId !== undefined && one.address < address).length;
}

/** Returns why a replica may run that this one has not asked; undefined if nothing suggests so. */
export function doubtIn(view: BootstrapView): Doubt | undefined {
  const { discovered, neighbors, isLocal = false, nowMs, slackMs = 0 } = view;
  if ('reason' in discovered) return { type: 'discovery-fails', reason: discovered.reason };
  const silent = neighbors.flatMap((neighbor): Silent[] => {
    const { address, result, resultAtMs } = neighbor;
    const isFree = isLocal && isVacant(neighbor);
    if (result !== undefined && 'reason' in result && !isFree) return [{ address, ...result }];
    return result === undefined || nowMs - resultAtMs > FRESH_MS + slackMs ? [{ address }] : [];
  });
  if (silent.length > 0) return { type: 'silent', neighbors: silent };
  return isListed(view) ? undefined : { type: 'unlisted' };
}

/** Returns the wait of a replica that has looked for a cluster, and found none. */
export function waitWithoutCluster(view: BootstrapView): Wait {
  const doubt = doubtIn(view);
  if (doubt?.type === 'discovery-fails') return doubt;
  if (doubt?.type === 'silent' && !doubt.neighbors.every(isClosed)) return doubt;
  const closed = doubt?.type === 'silent' ? doubt.neighbors.map(({ address }) => address) : [];
  return { type: 'needs-init', closed, isListed: isListed(view) };
}

/** Closed ports are usual in a first deploy, whose old processes have no replica. */
function isClosed(one: Silent): boolean {
  return one.isVacant === true && one.isRejected === false;
}

export function isListed({ id, address, discovered, neighbors }: BootstrapView): boolean {
  if ('reason' in discovered) return false;
  // Discovery may list this replica under another address, which then responds with this id.
  const aliases = neighbors.filter((one) => responseOf(one)?.id === id);
  return [address, ...aliases.map((alias) => alias.address)].some((one) =>
    discovered.includes(one),
  );
}

function problemOf(
  view: BootstrapView,
  members: readonly OfferResponse[],
): ClusterProblem | undefined {
  // A replica that is bootstrapping has no cluster id yet.
  if (members.every(({ clusterId }) => clusterId === '')) return undefined;
  if (members.every(({ clusterId }) => view.listsCluster?.(clusterId) === false)) return 'unlisted';
  if (new Set(members.flatMap(({ clusterId }) => clusterId || [])).size > 1) return 'several';
  const rejects = members.some((one) => one.node?.isLeader === true && one.listsSender === false);
  return rejects ? 'rejects' : undefined;
}
