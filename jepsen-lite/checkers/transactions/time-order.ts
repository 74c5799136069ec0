/** Compares the dependency order of transactions with the times of their calls and returns. */
import { endOf } from '../values.ts';
import { EVERY, type Edges } from './graph.ts';
import { nodeOf } from './strong-components.ts';
import type { Transaction } from './transaction.ts';
import { PathSearch } from './path-search.ts';

/** A path from a transaction to one that had ended before the first was called. */
export interface LatePath {
  readonly from: number;
  readonly path: readonly number[];
}

/** The maximum number of real-time violations that are compared to report the shortest path. */
const MAX_COMPARED = 100;

/**
 * For each transaction, takes the latest call among all that must precede it. If that call came
 * after the transaction's own return, there is no order. The dependencies must have no cycles.
 */
export function latePath(
  edges: Edges,
  transactions: readonly Transaction[],
  skewNs: number,
): LatePath | undefined {
  const callOf = (node: number): number => transactions[node]?.operation.call ?? -Infinity;
  const endWithSkew = (node: number): number => {
    const transaction = transactions[node];
    return transaction === undefined ? Infinity : endOf(transaction.operation) + skewNs;
  };
  const late = new Set<number>();
  const latest = Int32Array.from({ length: edges.nodes }, (_, node) => node);
  for (const node of inOrder(edges)) {
    if (callOf(latest[node]!) > endWithSkew(node) && late.size < MAX_COMPARED) {
      late.add(latest[node]!);
    }
    for (let edge = edges.first[node]!; edge < edges.first[node + 1]!; edge++) {
      const to = edges.to[edge]!;
      if (callOf(latest[node]!) > callOf(latest[to]!)) latest[to] = latest[node]!;
    }
  }
  const search = new PathSearch(edges, { kinds: EVERY, apart: false });
  let shortest: LatePath | undefined;
  for (const from of late) {
    const hadEnded = (state: number): boolean => endWithSkew(nodeOf(state)) < callOf(from);
    const path = search.find(2 * from, hadEnded, shortest?.path.length ?? Infinity);
    if (path !== undefined) shortest = { from, path };
  }
  return shortest;
}

/** All nodes in topological order. */
function inOrder({ nodes, first, to }: Edges): Int32Array {
  const waitsFor = new Int32Array(nodes);
  for (const node of to) waitsFor[node]!++;
  const order = new Int32Array(nodes);
  let [count, next] = [0, 0];
  for (let node = 0; node < nodes; node++) if (waitsFor[node] === 0) order[count++] = node;
  while (next < count) {
    const node = order[next++]!;
    for (let edge = first[node]!; edge < first[node + 1]!; edge++) {
      if (--waitsFor[to[edge]!]! === 0) order[count++] = to[edge]!;
    }
  }
  return order.subarray(0, count);
}

/** How many of the sorted numbers come before the first one that fails the test. */
export function countWhile(numbers: readonly number[], holds: (one: number) => boolean): number {
  let [low, high] = [0, numbers.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(numbers[middle]!)) low = middle + 1;
    else high = middle;
  }
  return low;
}
