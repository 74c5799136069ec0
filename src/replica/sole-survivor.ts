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

/** Somewhat less than the time after which the other voter may take this one for gone. */
const ABSENT_MS = 20_000;
/** A process that has been frozen believes in its old leader for less than this time. */
const CONFIRMED_MS = 10_000;

/** Notices that this process was frozen for so long that the other voter may have gone on alone. */
export class Absence {
  #seenAtMs: number | undefined;
  /** When the doubt ends if a leader is known until then; undefined without a doubt. */
  #endsAtMs: number | undefined;

  get isInDoubt(): boolean {
    return this.#endsAtMs !== undefined;
  }

  tick(nowMs: number, hasLeader: boolean): void {
    const wasAbsent = nowMs - (this.#seenAtMs ?? nowMs) > ABSENT_MS;
    this.#seenAtMs = nowMs;
    if (wasAbsent || (this.isInDoubt && !hasLeader)) this.#endsAtMs = nowMs + CONFIRMED_MS;
    else if (nowMs >= (this.#endsAtMs ?? Infinity)) this.#endsAtMs = undefined;
  }
}
