/** Finds strongly connected components: Tarjan's algorithm, without recursion. */
import { RW, RW_ON, type Edges } from './graph.ts';

/** The edges that count for a kind of anomaly. */
export interface EdgeFilter {
  readonly kinds: number;
  /** Whether to exclude paths with two consecutive `RW` edges. */
  readonly apart: boolean;
}

/**
 * A search state: `2 * node`, plus 1 if it was reached by an `RW` edge and the filter forbids a
 * second one.
 */
export type State = number;

export function nodeOf(state: State): number {
  return state >> 1;
}

/** Returns the state that `edge` leads to; -1 if the filter excludes the edge in this state. */
export function follow(
  { to, kinds }: Edges,
  filter: EdgeFilter,
  state: State,
  edge: number,
): State {
  const kind = kinds[edge]!;
  if ((kind & filter.kinds) === 0) return -1;
  const next = 2 * to[edge]!;
  if (!filter.apart || (kind !== RW && kind !== RW_ON)) return next;
  return kind === RW && (state & 1) === 1 ? -1 : next + 1;
}

/** Returns the strongly connected components of more than one state that the given nodes reach. */
export function strongComponents(
  edges: Edges,
  filter: EdgeFilter,
  nodes: Iterable<number>,
): State[][] {
  const search = new Search(edges, filter);
  for (const node of nodes) {
    search.from(2 * node);
    if (filter.apart) search.from(2 * node + 1);
  }
  return search.parts;
}

class Search {
  readonly parts: State[][] = [];
  readonly #edges: Edges;
  readonly #filter: EdgeFilter;
  /** The discovery index of each state, from 1. */
  readonly #met: Int32Array;
  /**
   * Tarjan's low-link: the lowest discovery index that each state reaches; 0 once its component is
   * complete.
   */
  readonly #low: Int32Array;
  readonly #nextEdge: Int32Array;
  readonly #open: State[] = [];
  #count = 0;

  constructor(edges: Edges, filter: EdgeFilter) {
    this.#edges = edges;
    this.#filter = filter;
    this.#met = new Int32Array(2 * edges.nodes);
    this.#low = new Int32Array(2 * edges.nodes);
    this.#nextEdge = new Int32Array(2 * edges.nodes);
  }

  from(start: State): void {
    if (this.#met[start] !== 0) return;
    const path = [start];
    this.#enter(start);
    while (path.length > 0) {
      const state = path.at(-1)!;
      const next = this.#advance(state);
      if (next !== undefined) {
        this.#enter(next);
        path.push(next);
        continue;
      }
      path.pop();
      if (this.#low[state] === this.#met[state]) this.#close(state);
      else this.#lower(path.at(-1)!, this.#low[state]!);
    }
  }

  #enter(state: State): void {
    this.#met[state] = this.#low[state] = ++this.#count;
    this.#nextEdge[state] = this.#edges.first[nodeOf(state)]!;
    this.#open.push(state);
  }

  /** The next unvisited state; undefined if no edge is left. */
  #advance(state: State): State | undefined {
    const end = this.#edges.first[nodeOf(state) + 1]!;
    while (this.#nextEdge[state]! < end) {
      const next = follow(this.#edges, this.#filter, state, this.#nextEdge[state]!++);
      if (next === -1) continue;
      if (this.#met[next] === 0) return next;
      if (this.#low[next] !== 0) this.#lower(state, this.#met[next]!);
    }
    return undefined;
  }

  #lower(state: State, to: number): void {
    if (to < this.#low[state]!) this.#low[state] = to;
  }

  #close(first: State): void {
    const part: State[] = [];
    let state: State;
    do {
      state = this.#open.pop()!;
      this.#low[state] = 0;
      part.push(state);
    } while (state !== first);
    if (part.length > 1) this.parts.push(part);
  }
}
