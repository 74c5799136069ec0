/**
 * Decides whether the survivor of two voters may go on alone.
 *
 * Every commit of two voters is on both, and voters change only through a joint membership, which
 * needs both too. So the survivor has every acknowledged write, and the other voter can commit
 * nothing by itself. What remains is that both must not go on. Each therefore needs the evidence of
 * a bootstrap, and a store that no later process can use.
 */
import type { Membership, NodeId } from '../raft/index.ts';
import { evidenceGap, type BootstrapView } from './bootstrap-rule.ts';
import { responseOf } from './neighbors.ts';

/** Returns the other voter, if this node with this store is one of exactly two. */
export function otherOfTwo(
  { voters, outgoing, members }: Membership,
  id: NodeId,
  storeId: string,
): NodeId | undefined {
  const own = members[id];
  const isWhole = voters.includes(id) && own?.storeId === storeId && own.standsDown !== true;
  const isOfTwo = isWhole && voters.length === 2 && outgoing.length === 0;
  return isOfTwo ? voters.find((voter) => voter !== id) : undefined;
}

export interface SurvivorView extends BootstrapView {
  readonly clusterId: string;
  /** The node's current term. */
  readonly term: number;
  readonly lostId: string;
  /** Whether discovery has long stopped listing this address. */
  readonly isGone: (address: string) => boolean;
}

/** Whether the other voter has ended for good, as far as a replica can know. */
export function isSoleSurvivor(view: SurvivorView): boolean {
  const { clusterId, term, lostId, isGone } = view;
  const neighbors = view.neighbors.filter((one) => responseOf(one) || !isGone(one.address));
  const isContinued = neighbors.some((neighbor) => {
    const response = responseOf(neighbor);
    // An entry of a term that this node has not seen shows that the other voter has gone on.
    const isAhead = response?.clusterId === clusterId && (response.node?.lastTerm ?? 0) > term;
    return isAhead || response?.id === lostId;
  });
  return !isContinued && evidenceGap({ ...view, neighbors }) === undefined;
}
