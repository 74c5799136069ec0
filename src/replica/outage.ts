/**
 * What the responses of a cluster's replicas show while the asker has no leader. A replica that
 * waits and the command `recover` both use these functions.
 */
import type { OfferResponse, Voter } from '../transport/index.ts';
import type { Outage } from './readiness.ts';

/** Why a cluster must not be recovered now, and the replica that shows it. */
export interface Obstacle {
  readonly type: 'leads' | 'follows' | 'starting' | 'other-cluster' | 'stopping';
  readonly replica: OfferResponse;
}

/** Returns the replicas that belong to a cluster. The first has the newest log. */
export function survivorsOf<T extends OfferResponse>(responses: readonly T[]): T[] {
  const members = responses.filter(({ hasCluster }) => hasCluster);
  return members.toSorted((a, b) => compareLogs(b, a) || (a.address < b.address ? -1 : 1));
}

function compareLogs({ node: a }: OfferResponse, { node: b }: OfferResponse): number {
  return (a?.lastTerm ?? 0) - (b?.lastTerm ?? 0) || (a?.lastIndex ?? 0) - (b?.lastIndex ?? 0);
}

/** Returns the weightiest obstacle to a recovery of this cluster; undefined if there is none. */
export function obstacleAmong(
  survivors: readonly OfferResponse[],
  clusterId: string,
): Obstacle | undefined {
  const tests: Record<Obstacle['type'], (one: OfferResponse) => boolean> = {
    leads: ({ node, placement }) => node?.isLeader === true || placement !== undefined,
    follows: ({ leader }) => leader !== undefined,
    starting: (one) => isOpeningStore(one) || one.clusterId === '',
    'other-cluster': (one) => one.clusterId !== clusterId,
    stopping: ({ startId }) => startId === undefined,
  };
  for (const [type, test] of Object.entries(tests)) {
    const replica = survivors.find(test);
    if (replica !== undefined) return { type: type as Obstacle['type'], replica };
  }
  return undefined;
}

/** A replica that starts or recovers reports a log without voters. A spare reports no log. */
export function isOpeningStore({ node }: OfferResponse): boolean {
  return node?.voters === 0;
}

/**
 * Returns why the cluster of these replicas does not serve.
 * @param survivors one at least, as `survivorsOf` returns them
 */
export function outageOf(survivors: readonly OfferResponse[], clusterId?: string): Outage {
  const obstacle = obstacleAmong(survivors, clusterId ?? survivors[0]!.clusterId);
  if (obstacle !== undefined && obstacle.type !== 'stopping') {
    const { type, replica } = obstacle;
    const { address, leader = address } = replica;
    return type === 'leads' || type === 'follows'
      ? { type: 'led', address: leader }
      : { type, address };
  }
  const candidate = survivors.find((one) => canBeElected(one, survivors));
  if (candidate !== undefined) return { type: 'electing', address: candidate.address };
  const voters = survivors.find(({ node }) => node?.electorates)?.node?.electorates?.flat() ?? [];
  const missing = voters.filter((voter) => !survivors.some((one) => isVoter(one, voter)));
  const names = new Set(missing.map(({ id, address }) => `${id} at ${address}`));
  const addresses = survivors.map(({ address }) => address);
  return { type: 'lost-majority', missing: [...names], survivors: addresses };
}

/** Whether enough of its voters run to elect this replica, by Raft's rules. */
function canBeElected(candidate: OfferResponse, survivors: readonly OfferResponse[]): boolean {
  const electorates = candidate.node?.electorates ?? [];
  const grants = (voter: Voter): boolean =>
    survivors.some((one) => isVoter(one, voter) && compareLogs(one, candidate) <= 0);
  const isVoting = electorates.flat().some((voter) => isVoter(candidate, voter));
  return isVoting && electorates.every((set) => 2 * set.filter(grants).length > set.length);
}

/** A replica that has lost its store has lost its vote. */
function isVoter({ id, node }: OfferResponse, voter: Voter): boolean {
  return id === voter.id && node !== undefined && (node.storeId ?? voter.storeId) === voter.storeId;
}
