/**
 * Decides whether a replica without a cluster may bootstrap one.
 *
 * Each replica contacts every address that it knows, and learns the addresses known there. The
 * contacted replica remembers the sender. So if two candidates reach a common replica, the later
 * one learns of the earlier one. Then either a cluster exists already, or only the candidate with
 * the lower address bootstraps. A replica that may not, or cannot, is no candidate.
 */
import type { OfferResponse } from '../transport/index.ts';
import type { Discovered } from './listing.ts';
import { isClosedFor, isVacant, responseOf, type Neighbor } from './neighbors.ts';
import { outageOf, survivorsOf } from './outage.ts';
import type { ClusterProblem, Silent, Wait } from './readiness.ts';

/**
 * How long nothing must have prevented a bootstrap before a replica starts one, so that replicas
 * that start together find each other.
 */
export const SETTLE_MS = 3_000;
/**
 * The age from which a replica's response is stale: the replica may have joined a cluster since.
 */
const FRESH_MS = 2_500;
/** Twice the age of a response must stay below the time that binds a replica in `Abstention`. */
const MAX_SLACK_MS = 4_000;

/** What a bootstrap adds to both times, where a long election timeout expects slow replicas. */
export function slackMsOf(electionTimeoutMs: number = 0): number {
  return Math.min(MAX_SLACK_MS, Math.max(0, 2 * electionTimeoutMs - FRESH_MS));
}

export interface BootstrapView {
  readonly id: string;
  readonly address: string;
  /** Whether the option `create` allows a bootstrap now. */
  readonly mayCreate: boolean;
  readonly discovered: Discovered;
  /** Whether discovery lists a replica of this cluster. */
  readonly listsCluster?: (clusterId: string) => boolean;
  /** See `FixedList`. If present, an address at which no process listens has responded. */
  readonly expected?: number | undefined;
  /** See `ReplicaSettings`. */
  readonly vacantAfterMs?: number | undefined;
  readonly neighbors: readonly Neighbor[];
  readonly nowMs: number;
  /** See `slackMsOf`. */
  readonly slackMs?: number;
}

/** Returns what prevents a bootstrap; undefined if nothing does. */
export function bootstrapBlocker(view: BootstrapView): Wait | undefined {
  const { id, address } = view;
  const responses = view.neighbors.flatMap((one) => responseOf(one) ?? []);
  const members = survivorsOf(responses);
  if (members.length > 0) {
    const problem = problemOf(view, members) ?? outageOf(members);
    return { type: 'cluster-exists', problem, members: members.map((one) => one.address), address };
  }
  const gap = silence(view);
  if (gap !== undefined) return gap;
  if (!view.mayCreate) return { type: 'may-not-create' };
  const unsure = evidenceGap(view) ?? shortfall(view);
  if (unsure !== undefined) return unsure;
  const candidates = responses.filter(({ mayCreate }) => mayCreate !== false);
  const [lowest] = candidates.map((one) => one.address).toSorted();
  if (lowest !== undefined && lowest < address) return { type: 'yields', address: lowest };
  const twin = responses.find((one) => one.address === address && one.id !== id);
  return twin && { type: 'same-address', id: twin.id, address };
}

/** Returns why this replica cannot be sure that it knows all others; undefined if it can. */
export function evidenceGap(view: BootstrapView): Wait | undefined {
  return (
    silence(view) ?? (isListed(view) ? undefined : { type: 'unlisted', address: view.address })
  );
}

export function isListed({ id, address, discovered, neighbors }: BootstrapView): boolean {
  if ('reason' in discovered) return false;
  // Discovery may list this replica under another address, which then responds with this id.
  const aliases = neighbors.filter((one) => responseOf(one)?.id === id);
  return [address, ...aliases.map((alias) => alias.address)].some((one) =>
    discovered.includes(one),
  );
}

/** Returns the wait for the replicas that `expect` demands; undefined if they run. */
export function shortfall({ id, neighbors, expected = 1 }: BootstrapView): Wait | undefined {
  const running = new Set([id, ...neighbors.flatMap((one) => responseOf(one)?.id ?? [])]).size;
  return running < expected ? { type: 'too-few', running, expected } : undefined;
}

export function silence(view: BootstrapView): Wait | undefined {
  const { discovered, neighbors, expected, vacantAfterMs = Infinity, nowMs, slackMs = 0 } = view;
  if ('reason' in discovered) return { type: 'discovery-fails', reason: discovered.reason };
  const silent = neighbors.flatMap((neighbor): Silent[] => {
    const { address, result, resultAtMs } = neighbor;
    const isFree =
      expected === undefined ? isClosedFor(neighbor, vacantAfterMs) : isVacant(neighbor);
    if (result !== undefined && 'reason' in result && !isFree) return [{ address, ...result }];
    return result === undefined || nowMs - resultAtMs > FRESH_MS + slackMs ? [{ address }] : [];
  });
  if (silent.length > 0) return { type: 'silent', neighbors: silent, vacantAfterMs };
  return undefined;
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
