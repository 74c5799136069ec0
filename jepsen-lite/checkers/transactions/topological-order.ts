/**
 * A topological order of a graph that gains and loses edges: Pearce and Kelly, "A Dynamic
 * Topological Sort Algorithm for Directed Acyclic Graphs". A new edge moves only nodes that lie
 * between its ends.
 */

const NONE = -1;

/** The edges of each node in one direction, as linked lists that begin with the newest edge. */
class Adjacency {
  readonly first: Int32Array;
  readonly next: number[] = [];
  /** For each edge, the node whose list contains it. */
  readonly owner: number[] = [];

  constructor(nodes: number) {
    this.first = new Int32Array(nodes).fill(NONE);
  }

  push(node: number): void {
    this.next.push(this.first[node]!);
    this.first[node] = this.owner.push(node) - 1;
  }

  pop(): void {
    this.first[this.owner.pop()!] = this.next.pop()!;
  }
}

/** Edges are numbered from 0, in the order in which they were added. */
export class TopologicalOrder {
  /** Each node's position in the order. Every edge leads from a lower position to a higher one. */
  readonly position: Int32Array;
  readonly #out: Adjacency;
  readonly #in: Adjacency;

  constructor(nodes: number) {
    this.position = new Int32Array(nodes).fill(NONE);
    this.#out = new Adjacency(nodes);
    this.#in = new Adjacency(nodes);
  }

  get edges(): number {
    return this.#out.owner.length;
  }

  sourceOf(edge: number): number {
    return this.#out.owner[edge]!;
  }

  /** Adds an edge before `sort`. These edges must form no cycle. */
  link(from: number, to: number): void {
    this.#out.push(from);
    this.#in.push(to);
  }

  /** Places the preferred nodes in order and then all others, each after its predecessors. */
  sort(preferred: readonly number[]): void {
    const { position } = this;
    const pending = this.#in.first.slice();
    const path: number[] = [];
    let placed = 0;
    const place = (start: number): void => {
      if (position[start] === NONE) path.push(start);
      while (path.length > 0) {
        const node = path.at(-1)!;
        const edge = pending[node]!;
        if (edge === NONE) {
          position[path.pop()!] = placed++;
          continue;
        }
        pending[node] = this.#in.next[edge]!;
        if (position[this.sourceOf(edge)] === NONE) path.push(this.sourceOf(edge));
      }
    };
    for (const node of preferred) place(node);
    for (let node = 0; node < position.length; node++) place(node);
  }

  /** Adds an edge after `sort`. If it would close a cycle, returns the cycle's other edges. */
  insert(from: number, to: number): readonly number[] | undefined {
    const { position } = this;
    if (position[from]! >= position[to]!) {
      const later = this.#reach(to, from, this.#out, this.#in);
      if (later.has(from)) return this.#pathTo(from, later);
      const earlier = this.#reach(from, to, this.#in, this.#out);
      const byPosition = (a: number, b: number): number => position[a]! - position[b]!;
      const moved = [earlier, later].flatMap((nodes) => [...nodes.keys()].toSorted(byPosition));
      const positions = Int32Array.from(moved, (node) => position[node]!).toSorted();
      for (const [i, node] of moved.entries()) position[node] = positions[i]!;
    }
    this.link(from, to);
    return undefined;
  }

  /** Removes the newest edges, so that this many remain. No node moves. */
  truncate(edges: number): void {
    while (this.edges > edges) {
      this.#out.pop();
      this.#in.pop();
    }
  }

  /** The nodes that `start` reaches without passing `end`, each with the edge that led to it. */
  #reach(start: number, end: number, along: Adjacency, against: Adjacency): Map<number, number> {
    const { position } = this;
    const low = Math.min(position[start]!, position[end]!);
    const high = Math.max(position[start]!, position[end]!);
    const reached = new Map([[start, NONE]]);
    for (const node of reached.keys()) {
      if (reached.has(end)) break;
      for (let edge = along.first[node]!; edge !== NONE; edge = along.next[edge]!) {
        const next = against.owner[edge]!;
        const isBetween = position[next]! >= low && position[next]! <= high;
        if (isBetween && !reached.has(next)) reached.set(next, edge);
      }
    }
    return reached;
  }

  #pathTo(end: number, reached: ReadonlyMap<number, number>): readonly number[] {
    const path: number[] = [];
    for (let edge = reached.get(end)!; edge !== NONE; edge = reached.get(this.sourceOf(edge))!) {
      path.push(edge);
    }
    return path;
  }
}
