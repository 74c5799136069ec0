/** Finds dependency cycles: transactions that would each have to come before the other. */
import type { AnomalyKind } from './anomaly.ts';
import { EVERY, RW, WR, WW, type Edges } from './graph.ts';
import { nodeOf, strongComponents, type State, type EdgeFilter } from './strong-components.ts';
import { PathSearch } from './path-search.ts';

/** Edges that lead from one transaction to the next, and back to the first. */
export interface Cycle {
  readonly kind: AnomalyKind;
  readonly path: readonly number[];
}

/** The kinds of cycle to search for, starting with those that even weak isolation levels forbid. */
const SEARCHES: readonly { readonly kind: AnomalyKind; readonly filter: EdgeFilter }[] = [
  { kind: 'G0', filter: { kinds: WW, apart: false } },
  { kind: 'G1c', filter: { kinds: WW | WR, apart: false } },
  { kind: 'G-single', filter: { kinds: EVERY, apart: true } },
  { kind: 'G2', filter: { kinds: EVERY, apart: false } },
];

/**
 * Returns one short cycle for each group of mutually dependent transactions, of the first kind in
 * `SEARCHES` that the group contains.
 */
export function cyclesOf(edges: Edges, isWanted: (kind: AnomalyKind) => boolean): Cycle[] {
  const everything = { kinds: EVERY, apart: false };
  let groups = strongComponents(edges, everything, Array(edges.nodes).keys());
  const cycles: Cycle[] = [];
  for (const { kind, filter } of SEARCHES) {
    if (groups.length === 0 || !isWanted(kind)) break;
    const groupOf = new Map<number, State[]>();
    for (const group of groups) for (const state of group) groupOf.set(nodeOf(state), group);
    const done = new Set<State[]>();
    const search = new PathSearch(edges, filter);
    for (const part of strongComponents(edges, filter, groupOf.keys())) {
      const group = groupOf.get(nodeOf(part[0]!))!;
      if (done.has(group)) continue;
      done.add(group);
      const path = shortestCycle(search, part);
      cycles.push({ kind: kindOf(kind, edges, path), path });
    }
    groups = groups.filter((group) => !done.has(group));
  }
  return cycles;
}

function kindOf(kind: AnomalyKind, { kinds }: Edges, path: readonly number[]): AnomalyKind {
  if (kind !== 'G-single') return kind;
  return path.filter((edge) => kinds[edge] === RW).length === 1 ? kind : 'G-nonadjacent';
}

/** The shortest cycle among states that can all reach each other, unless that takes too long. */
function shortestCycle(search: PathSearch, part: readonly State[]): readonly number[] {
  let shortest: readonly number[] | undefined;
  for (const start of part) {
    if (shortest !== undefined && (shortest.length <= 2 || search.isLong)) break;
    const limit = shortest?.length ?? Infinity;
    shortest = search.find(start, (state) => state === start, limit) ?? shortest;
  }
  return shortest!;
}
