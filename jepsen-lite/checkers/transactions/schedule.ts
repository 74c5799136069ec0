/**
 * An order of the starts and commits of transactions that keeps their known dependencies. Under
 * snapshot isolation a transaction reads at its start and writes at its commit. At stronger levels
 * both are one event.
 */
import { endOf } from '../values.ts';
import type { IsolationLevel } from './anomaly.ts';
import { RW, RW_ON, type Edges } from './graph.ts';
import { countWhile } from './time-order.ts';
import { TopologicalOrder } from './topological-order.ts';
import type { Transaction } from './transaction.ts';

/** Uses the node numbers of the dependency graph. A transaction's node stands for its commit. */
export class Schedule {
  readonly order: TopologicalOrder;
  readonly #all: readonly Transaction[];
  /** The offset from the node of a transaction's commit to the node of its start. */
  readonly #startOffset: number;

  /** `edges` must contain no cycle that the isolation level forbids. */
  constructor(edges: Edges, all: readonly Transaction[], level: IsolationLevel, skewNs: number) {
    const { nodes, first, to, kinds } = edges;
    const hasSnapshots = level === 'snapshot-isolation';
    this.#all = all;
    this.#startOffset = hasSnapshots ? nodes : 0;
    this.order = new TopologicalOrder(nodes + all.length);
    for (let node = 0; node < nodes; node++) {
      for (let edge = first[node]!; edge < first[node + 1]!; edge++) {
        if (kinds[edge] === RW) this.order.link(node + this.#startOffset, to[edge]!);
        else if (kinds[edge] === RW_ON) this.order.link(node, to[edge]!);
        else this.order.link(node, to[edge]! + this.#startOffset);
      }
    }
    const completed = all.filter(({ operation }) => operation.type === 'ok');
    if (hasSnapshots) for (const one of all) this.order.link(this.startOf(one), one.at);
    if (level === 'strict-serializable') this.#linkTimes(completed, nodes, skewNs);
    const times = Float64Array.from(all, likelyTime);
    this.order.sort(completed.map(({ at }) => at).toSorted((a, b) => times[a]! - times[b]!));
  }

  startOf({ at }: Transaction): number {
    return at + this.#startOffset;
  }

  /** The transaction that starts or commits at a node, if any does. */
  transactionAt(node: number): Transaction | undefined {
    return this.#all[node] ?? this.#all[node - this.#startOffset];
  }

  /** Each return gets a node, which comes before the next return and before all later calls. */
  #linkTimes(completed: readonly Transaction[], firstNode: number, skewNs: number): void {
    const byReturn = completed.toSorted((a, b) => endOf(a.operation) - endOf(b.operation));
    for (const [i, { at }] of byReturn.entries()) {
      this.order.link(at, firstNode + i);
      if (i > 0) this.order.link(firstNode + i - 1, firstNode + i);
    }
    const ends = byReturn.map(({ operation }) => endOf(operation) + skewNs);
    for (const { at, operation } of this.#all) {
      const ended = countWhile(ends, (end) => end < operation.call);
      if (ended > 0) this.order.link(firstNode + ended - 1, at);
    }
  }
}

/**
 * Estimates when a transaction took effect. Most stores take a snapshot soon after the call, and
 * commit shortly before the return.
 */
function likelyTime({ operation, accesses }: Transaction): number {
  return accesses.every(({ f }) => f === 'read') ? operation.call : endOf(operation);
}
