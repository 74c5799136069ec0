/**
 * Searches for an order of the writes that no read orders. The problem is NP-complete
 * (Papadimitriou, 1979), but the times of a history suggest an order that is nearly right. The
 * search decides only between chains that overlap in the present schedule. If neither can come
 * first, it reverses the latest decision that is to blame (conflict-directed backjumping).
 */
import type { Chain } from './chains.ts';
import type { Schedule } from './schedule.ts';
import type { Transaction } from './transaction.ts';

/** Two chains of one key, the earlier one first. */
type Pair = readonly [Chain, Chain];

/** The proof that some decisions cannot hold together. */
export interface Conflict {
  /** The stack indexes of the conflicting decisions. If the set is empty, no order exists. */
  readonly decisions: Set<number>;
  /** The pairs that were tried in both orders, and the transactions on the cycles. */
  readonly pairs: Pair[];
  readonly transactions: Set<Transaction>;
}

type WriteOrder =
  | { readonly type: 'found' | 'gaveUp' }
  | { readonly type: 'none'; readonly conflict: Conflict };

interface Decision {
  readonly pair: Pair;
  /** The number of the first edge that this decision added to the schedule. */
  readonly firstEdge: number;
  /** Why the opposite order is impossible, if that was tried. */
  readonly opposite: Conflict | undefined;
}

/** @param keys the chains of each key, which the search reorders */
export function searchWriteOrder(
  schedule: Schedule,
  keys: readonly Chain[][],
  isLate: () => boolean,
): WriteOrder {
  const search = new Search(schedule);
  const { position } = schedule.order;
  for (let isChanged = true; isChanged;) {
    isChanged = false;
    for (const chains of keys) {
      chains.sort((a, b) => position[a.first.at]! - position[b.first.at]!);
      for (let i = 1; i < chains.length; i++) {
        const [a, b] = [chains[i - 1]!, chains[i]!];
        while (search.overlap(a, b) >= 0) {
          isChanged = true;
          if (search.overlap(b, a) < 0) {
            [chains[i - 1], chains[i]] = [b, a];
            break;
          }
          if (isLate()) return { type: 'gaveUp' };
          const conflict = search.separate(a, b);
          if (conflict !== undefined) return { type: 'none', conflict };
        }
      }
    }
  }
  return { type: 'found' };
}

class Search {
  readonly #schedule: Schedule;
  readonly #stack: Decision[] = [];
  /** The number of edges before the search began. Later edges come from decisions. */
  readonly #knownEdges: number;
  readonly #decisionOfEdge: number[] = [];

  constructor(schedule: Schedule) {
    this.#schedule = schedule;
    this.#knownEdges = schedule.order.edges;
  }

  /**
   * Returns by how many positions the schedule misses having `a` before `b`; negative if `a`
   * already precedes `b`.
   */
  overlap(a: Chain, b: Chain): number {
    const { position } = this.#schedule.order;
    let max = position[a.last.at]! - position[this.#schedule.startOf(b.first)]!;
    for (const reader of a.readers) {
      max = Math.max(max, position[this.#schedule.startOf(reader)]! - position[b.first.at]!);
    }
    return max;
  }

  /** Orders two chains, or reverses an earlier decision. Returns a conflict if nothing helps. */
  separate(a: Chain, b: Chain): Conflict | undefined {
    let conflict = this.#decide(this.overlap(a, b) <= this.overlap(b, a) ? [a, b] : [b, a]);
    while (conflict !== undefined && conflict.decisions.size > 0) {
      const latest = [...conflict.decisions].reduce((max, one) => Math.max(max, one));
      const { pair, firstEdge, opposite } = this.#stack[latest]!;
      conflict.decisions.delete(latest);
      this.#stack.length = latest;
      this.#schedule.order.truncate(firstEdge);
      if (opposite === undefined) conflict = this.#decide([pair[1], pair[0]], conflict);
      else merge(conflict, opposite, pair);
    }
    return conflict;
  }

  /** Pushes a decision, and returns the conflict if one of its edges would close a cycle. */
  #decide(pair: Pair, opposite?: Conflict): Conflict | undefined {
    const [schedule, [a, b]] = [this.#schedule, pair];
    const decision = this.#stack.push({ pair, firstEdge: schedule.order.edges, opposite }) - 1;
    const edges = [
      [a.last.at, schedule.startOf(b.first)] as const,
      ...a.readers.map((reader) => [schedule.startOf(reader), b.first.at] as const),
    ];
    for (const [from, to] of edges) {
      this.#decisionOfEdge[schedule.order.edges - this.#knownEdges] = decision;
      const cycle = schedule.order.insert(from, to);
      if (cycle === undefined) continue;
      const decided = cycle.filter((edge) => edge >= this.#knownEdges);
      const decisions = decided.map((edge) => this.#decisionOfEdge[edge - this.#knownEdges]!);
      const nodes = [from, ...cycle.map((edge) => schedule.order.sourceOf(edge))];
      return {
        decisions: new Set([decision, ...decisions]),
        pairs: [],
        transactions: new Set(nodes.flatMap((node) => schedule.transactionAt(node) ?? [])),
      };
    }
    return undefined;
  }
}

/** Merges the conflict of a pair's opposite order into `conflict`. */
function merge(conflict: Conflict, opposite: Conflict, pair: Pair): void {
  for (const decision of opposite.decisions) conflict.decisions.add(decision);
  for (const transaction of opposite.transactions) conflict.transactions.add(transaction);
  for (const one of [...opposite.pairs, pair]) {
    const isKnown = conflict.pairs.some((other) => other.every((chain) => one.includes(chain)));
    if (!isKnown) conflict.pairs.push(one);
  }
}
