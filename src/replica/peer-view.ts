/** Sums up for the gate what the other replicas have responded. */
import { replaces } from '../base/index.ts';
import type { OfferResponse } from '../transport/index.ts';
import { silence, type BootstrapView } from './bootstrap-rule.ts';
import type { LogPosition, Peers } from './gate-view.ts';
import { responseOf } from './neighbors.ts';
import { outageOf, survivorsOf } from './outage.ts';

/** A spare belongs to every term of its cluster. */
export function logOf({ clusterId, node }: OfferResponse): LogPosition {
  return { clusterId, term: node?.lastTerm ?? Infinity, index: node?.lastIndex ?? 0 };
}

/** @param own what this replica responds to the others */
export function peersOf(view: BootstrapView, own: OfferResponse): Omit<Peers, 'agree'> {
  const others = view.neighbors
    .flatMap((one) => responseOf(one) ?? [])
    .filter((one) => one.startId !== own.startId && isRelated(one, own, view));
  const ranked = survivorsOf([own, ...others]);
  const ahead = own.node === undefined ? ranked : ranked.slice(0, ranked.indexOf(own));
  const survivors = survivorsOf(others).map((one) => ({
    log: logOf(one),
    // Only a replica with data acts for one that abstains.
    isAhead: ahead.includes(one) && (one.stance !== 'abstains' || own.node === undefined),
    isManual: (one.stance ?? 'manual') === 'manual',
  }));
  return { running: runningAmong(ranked, own), survivors, missing: missingIn(view) };
}

/**
 * The replicas of a cluster that this one has replaced are about to yield. Those of a cluster that
 * is not listed have only taken over an address.
 */
function isRelated({ clusterId }: OfferResponse, own: OfferResponse, view: BootstrapView): boolean {
  if (clusterId === '' || clusterId === own.clusterId) return true;
  return !replaces(own.clusterId, clusterId) && view.listsCluster?.(clusterId) !== false;
}

function runningAmong(ranked: readonly OfferResponse[], own: OfferResponse): Peers['running'] {
  const running = [...new Set(ranked.map(({ clusterId }) => clusterId))].filter((id) => {
    return outageOf(ranked.filter(({ clusterId }) => clusterId === id)).type !== 'lost-majority';
  });
  if (running.length === 0) return 'none';
  return running.includes(own.clusterId) ? 'own' : 'other';
}

function missingIn(view: BootstrapView): Peers['missing'] {
  const { discovered } = view;
  if ('reason' in discovered) return 'silent';
  const neighbors = view.neighbors.filter(({ address }) => discovered.includes(address));
  const gap = silence({ ...view, neighbors });
  if (gap?.type !== 'silent') return undefined;
  return gap.neighbors.every((one) => one.isVacant && !one.isRejected) ? 'closed' : 'silent';
}
