/**
 * Decides whether a replica goes on alone after its cluster has lost the majority.
 *
 * That needs the evidence of a bootstrap, and stores that no later process can use: then the lost
 * voters can commit nothing more. All survivors see each other's logs, which no longer change, and
 * so choose the same one of them.
 *
 * The survivor of two voters loses nothing. Every commit of two voters is on both, and voters
 * change only through a joint membership, which needs both too.
 */
import { replaces } from '../base/index.ts';
import type { Membership, NodeId } from '../raft/index.ts';
import type { OfferResponse } from '../transport/index.ts';
import { evidenceGap, shortfall, type BootstrapView } from './bootstrap-rule.ts';
import { responseOf } from './neighbors.ts';
import { chosenAmong, outageOf, survivorsOf } from './outage.ts';
import type { Outage, Wait } from './readiness.ts';

/**
 * Returns the other voters, if every quorum needs this node with this store. That also holds during
 * a change between two sets of at most two voters that both have this node.
 */
export function partnersOf(
  { voters, outgoing, members }: Membership,
  id: NodeId,
  storeId: string,
): NodeId[] {
  const own = members[id];
  const sets = outgoing.length === 0 ? [voters] : [voters, outgoing];
  const isNeeded = sets.every((set) => set.length <= 2 && set.includes(id));
  if (!isNeeded || own?.storeId !== storeId || own.standsDown === true) return [];
  return sets.flat().filter((voter) => voter !== id);
}

export interface SurvivorView extends BootstrapView {
  /** What this replica responds to the others. */
  readonly own: OfferResponse;
  /** Whether discovery has long stopped listing this address. */
  readonly isGone: (address: string) => boolean;
}

/** Returns why this survivor cannot be sure that it knows all others; undefined if it can. */
export function survivorGap(view: SurvivorView): Wait | undefined {
  const neighbors = view.neighbors.filter((one) => {
    return one.result === undefined || responseOf(one) !== undefined || !view.isGone(one.address);
  });
  return evidenceGap({ ...view, neighbors });
}

/** Returns what keeps this replica from going on alone; undefined if nothing does. */
export function recoveryBlocker(view: SurvivorView): Outage | undefined {
  const { own, listsCluster } = view;
  // The replicas of a cluster that this one has replaced are about to join it. Those of an
  // unrelated one that discovery does not list have only taken over an address.
  const counts = ({ clusterId }: OfferResponse): boolean =>
    clusterId === '' ||
    clusterId === own.clusterId ||
    replaces(clusterId, own.clusterId) ||
    (!replaces(own.clusterId, clusterId) && listsCluster?.(clusterId) !== false);
  const responses = view.neighbors.flatMap((one) => responseOf(one) ?? []);
  const others = responses.filter((one) => one.startId !== own.startId && counts(one));
  const survivors = survivorsOf([own, ...others]);
  const outage = outageOf(survivors, own.clusterId);
  if (outage.type !== 'lost-majority' || !outage.isAutomatic) return outage;
  const chosen = chosenAmong(survivors);
  const gap = survivorGap(view) ?? (chosen?.stance === 'continues' ? undefined : shortfall(view));
  if (gap !== undefined || chosen === undefined) return { ...outage, gap };
  return chosen === own ? undefined : { type: 'recovers', address: chosen.address };
}
