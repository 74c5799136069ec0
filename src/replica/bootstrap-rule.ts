/**
 * Decides whether a replica without a cluster may bootstrap one.
 *
 * Each replica contacts every address that it knows, and learns the addresses known there. The
 * contacted replica remembers the sender. So if two candidates reach a common replica, the later
 * one learns of the earlier one. Then either a cluster exists already, or only the candidate with
 * the lower address bootstraps.
 */
import type { Neighbor } from './neighbors.ts';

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

export interface BootstrapView {
  readonly id: string;
  readonly address: string;
  /** Whether the option `create` allows a bootstrap now. */
  readonly mayCreate: boolean;
  /** The addresses that discovery has listed lately, or why its last call has no result. */
  readonly discovered: readonly string[] | { readonly reason: string };
  readonly neighbors: readonly Neighbor[];
  readonly nowMs: number;
}

/** Returns what prevents a bootstrap, in human-readable form; undefined if nothing does. */
export function bootstrapBlocker(view: BootstrapView): string | undefined {
  const { id, address, discovered, neighbors, nowMs } = view;
  const responses = neighbors.flatMap(({ result }) => (result && 'id' in result ? [result] : []));
  const members = responses.filter(({ hasCluster }) => hasCluster);
  if (members.length > 0) {
    return (
      `a cluster exists at ${named(members.map((one) => one.address))}, but no leader of it ` +
      'responds. If its majority is lost for good, follow "A majority of replicas is lost" in ' +
      'docs/replicas.md'
    );
  }
  if ('reason' in discovered) return `discovery fails: ${discovered.reason}`;
  const silent = neighbors.flatMap(({ address: other, result, resultAtMs }) => {
    if (result !== undefined && 'reason' in result) return [`${other} (${result.reason})`];
    return result === undefined || nowMs - resultAtMs > FRESH_MS ? [other] : [];
  });
  if (silent.length > 0) return `a cluster may exist at ${named(silent)}, which must respond first`;
  if (!view.mayCreate) {
    return 'no cluster was found, and the option `create` does not allow a new one';
  }
  // Discovery may list this replica under another address, which then responds with this id.
  const aliases = neighbors.filter(({ result }) => result && 'id' in result && result.id === id);
  const own = [address, ...aliases.map((alias) => alias.address)];
  if (!own.some((one) => discovered.includes(one))) {
    return (
      `discovery does not list ${address}. It must list replicas that are not ready, too: in ` +
      'Kubernetes, use a headless service with publishNotReadyAddresses'
    );
  }
  const [lowest] = responses.map((one) => one.address).toSorted();
  if (lowest !== undefined && lowest < address) return `${lowest} is to bootstrap the cluster`;
  const twin = responses.find((one) => one.address === address && one.id !== id);
  return twin && `${twin.id} has the address ${address}, too: give each replica its own`;
}

function named(texts: readonly string[]): string {
  const more = texts.length - MAX_NAMED;
  return texts.toSorted().slice(0, MAX_NAMED).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
