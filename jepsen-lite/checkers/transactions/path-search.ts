/** Finds short paths through the dependencies, breadth first. */
import type { Edges } from './graph.ts';
import { follow, nodeOf, type State, type EdgeFilter } from './strong-components.ts';

/** After following this many edges, the search settles for a path that it has already found. */
const MANY_FOLLOWED = 2e7;

export class PathSearch {
  readonly #edges: Edges;
  readonly #filter: EdgeFilter;
  /** For each state, the edge and the previous state by which the current search reached it. */
  readonly #cameBy: Int32Array;
  readonly #cameFrom: Int32Array;
  /** The number of the search that last visited each state. */
  readonly #metIn: Int32Array;
  #searches = 0;
  #followed = 0;

  constructor(edges: Edges, filter: EdgeFilter) {
    this.#edges = edges;
    this.#filter = filter;
    this.#cameBy = new Int32Array(2 * edges.nodes);
    this.#cameFrom = new Int32Array(2 * edges.nodes);
    this.#metIn = new Int32Array(2 * edges.nodes);
  }

  get isLong(): boolean {
    return this.#followed > MANY_FOLLOWED;
  }

  /**
   * The edges of a shortest path from `start` to a goal state; undefined if there is none with
   * fewer than `limit` edges.
   */
  find(
    start: State,
    isGoal: (state: State) => boolean,
    limit: number,
  ): readonly number[] | undefined {
    const { first } = this.#edges;
    const search = ++this.#searches;
    let level = [start];
    for (let length = 1; length < limit && level.length > 0; length++) {
      const next: State[] = [];
      for (const state of level) {
        const end = first[nodeOf(state) + 1]!;
        this.#followed += end - first[nodeOf(state)]!;
        for (let edge = first[nodeOf(state)]!; edge < end; edge++) {
          const to = follow(this.#edges, this.#filter, state, edge);
          if (to === -1 || this.#metIn[to] === search) continue;
          this.#metIn[to] = search;
          this.#cameBy[to] = edge;
          this.#cameFrom[to] = state;
          if (isGoal(to)) return this.#pathFrom(start, to);
          next.push(to);
        }
      }
      level = next;
    }
    return undefined;
  }

  #pathFrom(start: State, end: State): readonly number[] {
    const path: number[] = [];
    let state = end;
    do {
      path.push(this.#cameBy[state]!);
      state = this.#cameFrom[state]!;
    } while (state !== start);
    return path.toReversed();
  }
}
