/**
 * Decides whether a replica without a cluster may bootstrap one.
 *
 * Each replica contacts every address that it knows, and learns the addresses known there. The
 * contacted replica remembers the sender. So if two candidates reach a common replica, the later
 * one learns of the earlier one. Then either a cluster exists already, or only the candidate with
 * the lower address bootstraps. A replica whose option `create` forbids that is no candidate.
 */
import type { OfferResponse } from '../transport/index.ts';
import type { Discovered } from './listing.ts';
import { isVacant, responseOf, type Neighbor } from './neighbors.ts';

/**
 * How long nothing must have prevented a bootstrap before a replica starts one, so that replicas
 * that start together find each other.
 */
export const SETTLE_MS = 3_000;
/**
 * The age from which a replica's response is stale: the replica may have joined a cluster since.
 */
const FRESH_MS = 2_500;
const MAX_NAMED = 3;
const MUST_LIST =
  'It must list replicas that are not ready, too: in Kubernetes, use a headless service with ' +
  'publishNotReadyAddresses';
export const IF_LOST: string =
  'If its majority is lost for good, run `holdfast recover`: see "A majority of replicas is ' +
  'lost" in docs/operators/runbooks/lost-replicas.md';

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
  readonly neighbors: readonly Neighbor[];
  readonly nowMs: number;
}

/** Returns what prevents a bootstrap, in human-readable form; undefined if nothing does. */
export function bootstrapBlocker(view: BootstrapView): string | undefined {
  const { id, address, expected = 1 } = view;
  const responses = view.neighbors.flatMap((one) => responseOf(one) ?? []);
  const members = responses.filter(({ hasCluster }) => hasCluster);
  if (members.length > 0) return existingCluster(view, members);
  const gap = silence(view);
  if (gap !== undefined) return gap;
  if (!view.mayCreate) {
    const remedy =
      'for a first deploy, set it to a date in the near future. If a cluster existed, see ' +
      'docs/operators/runbooks/lost-replicas.md';
    return `no cluster was found, and the option \`create\` does not allow a new one: ${remedy}`;
  }
  const unlisted = evidenceGap(view);
  if (unlisted !== undefined) return unlisted;
  const running = new Set([id, ...responses.map((one) => one.id)]).size;
  if (running < expected) return `${running} of the ${expected} expected replicas are running`;
  const candidates = responses.filter(({ mayCreate }) => mayCreate !== false);
  const [lowest] = candidates.map((one) => one.address).toSorted();
  if (lowest !== undefined && lowest < address)
    return `${lowest} is expected to bootstrap the cluster`;
  const twin = responses.find((one) => one.address === address && one.id !== id);
  return twin && `${twin.id} has this replica's address ${address}, too: give each its own`;
}

/** Returns why this replica cannot be sure that it knows all others; undefined if it can. */
export function evidenceGap(view: BootstrapView): string | undefined {
  const { id, address, discovered, neighbors } = view;
  const gap = silence(view);
  if (gap !== undefined || 'reason' in discovered) return gap;
  // Discovery may list this replica under another address, which then responds with this id.
  const aliases = neighbors.filter((one) => responseOf(one)?.id === id);
  const own = [address, ...aliases.map((alias) => alias.address)];
  if (!own.some((one) => discovered.includes(one))) {
    return `discovery does not list ${address}. ${MUST_LIST}`;
  }
  return undefined;
}

function silence({ discovered, neighbors, expected, nowMs }: BootstrapView): string | undefined {
  if ('reason' in discovered) return `discovery fails: ${discovered.reason}`;
  const silent = neighbors.flatMap((neighbor) => {
    const { address, result, resultAtMs } = neighbor;
    const isFree = expected !== undefined && isVacant(neighbor);
    if (result !== undefined && 'reason' in result && !isFree) {
      return [`${address} (${result.reason})`];
    }
    return result === undefined || nowMs - resultAtMs > FRESH_MS ? [address] : [];
  });
  if (silent.length > 0)
    return `a cluster may exist at ${named(silent)}, which must respond before a new one is made`;
  return undefined;
}

function existingCluster(view: BootstrapView, members: readonly OfferResponse[]): string {
  const addresses = named(members.map((one) => one.address));
  const exists = `a cluster exists at ${addresses}`;
  const foreign = 'If a cluster belongs to another service, give each service its own clusterName';
  if (view.listsCluster && !members.some(({ clusterId }) => view.listsCluster?.(clusterId))) {
    return `${exists}, but discovery lists none of its replicas: check \`discover\`. ${foreign}`;
  }
  if (new Set(members.flatMap(({ clusterId }) => clusterId || [])).size > 1) {
    return `replicas at ${addresses} belong to several clusters: check \`discover\`. ${foreign}`;
  }
  if (members.some(({ node, listsSender }) => node?.isLeader === true && listsSender === false)) {
    const problem = `its leader's discovery does not list ${view.address}`;
    return `${exists}, but ${problem}. ${MUST_LIST}. ${foreign}`;
  }
  return `${exists}, but no leader of it responds. ${IF_LOST}`;
}

function named(texts: readonly string[]): string {
  const more = texts.length - MAX_NAMED;
  return texts.toSorted().slice(0, MAX_NAMED).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
