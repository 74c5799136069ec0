/** Sums up what the other replicas have responded to one without a leader. */
import { replaces } from '../base/index.ts';
import type { OfferResponse } from '../transport/index.ts';
import type { BootstrapView } from './bootstrap-rule.ts';
import type { LogPosition, Peers } from './gate-view.ts';
import { responseOf } from './neighbors.ts';
import { outageOf, survivorsOf } from './outage.ts';

/** A spare belongs to every term of its cluster. */
export function logOf({ clusterId, node }: OfferResponse): LogPosition {
  return { clusterId, term: node?.lastTerm ?? Infinity, index: node?.lastIndex ?? 0 };
}

/**
 * Returns the replicas that have a cluster and concern this one, as `survivorsOf` does.
 * @param own what this replica responds to the others
 */
export function survivorsAround(view: BootstrapView, own: OfferResponse): OfferResponse[] {
  const others = view.neighbors
    .flatMap((one) => responseOf(one) ?? [])
    .filter((one) => one.startId !== own.startId && isRelated(one, own, view));
  return survivorsOf([own, ...others]);
}

export function peersOf(view: BootstrapView, own: OfferResponse): Omit<Peers, 'agree'> {
  const ranked = survivorsAround(view, own);
  const survivors = ranked.filter((one) => one !== own).map(logOf);
  return { running: runningAmong(ranked, own), survivors };
}

/**
 * The replicas of a cluster that this one has replaced are about to yield. Those of an unrelated
 * cluster that is not listed have only taken over an address.
 */
function isRelated({ clusterId }: OfferResponse, own: OfferResponse, view: BootstrapView): boolean {
  if (clusterId === '' || clusterId === own.clusterId) return true;
  if (replaces(clusterId, own.clusterId)) return true;
  return !replaces(own.clusterId, clusterId) && view.listsCluster?.(clusterId) !== false;
}

function runningAmong(ranked: readonly OfferResponse[], own: OfferResponse): Peers['running'] {
  const running = [...new Set(ranked.map(({ clusterId }) => clusterId))].filter((id) => {
    return outageOf(ranked.filter(({ clusterId }) => clusterId === id)).type !== 'lost-majority';
  });
  if (running.length === 0) return 'none';
  return running.includes(own.clusterId) ? 'own' : 'other';
}
