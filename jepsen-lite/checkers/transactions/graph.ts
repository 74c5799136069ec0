/** The dependency graph: which transaction must come before which, and why. */
import type { Write } from './key-history.ts';

/**
 * Why one transaction comes before another: `WW`: it wrote to a key before the other did. `WR`: the
 * other read what it wrote. `RW`: it read a key without what the other wrote.
 */
export const WW = 1;
export const WR = 2;
export const RW = 4;
/** An edge out of a junction node (see `Graph`), which continues the `RW` edge into it. */
export const RW_ON = 8;
/** One process called both transactions, one after the other. */
export const PROCESS = 16;
export const EVERY: number = WW | WR | RW | RW_ON | PROCESS;

/**
 * Nodes are numbers: first the transactions, then *junctions*. A junction links many readers to the
 * many writers that they precede, which avoids an edge for each pair.
 */
export class Graph {
  readonly transactions: number;
  #nodes: number;
  readonly #from: number[] = [];
  readonly #to: number[] = [];
  readonly #kinds: number[] = [];
  readonly #causes: (Write | undefined)[] = [];

  constructor(transactions: number) {
    this.transactions = transactions;
    this.#nodes = transactions;
  }

  /** @param cause the write that the later transaction read, made, or had yet to make, if any */
  link(from: number, to: number, kind: number, cause: Write | undefined): void {
    if (from === to) return;
    this.#from.push(from);
    this.#to.push(to);
    this.#kinds.push(kind);
    this.#causes.push(cause);
  }

  junction(): number {
    return this.#nodes++;
  }

  edges(): Edges {
    const first = new Int32Array(this.#nodes + 1);
    for (const from of this.#from) first[from + 1]!++;
    for (let node = 0; node < this.#nodes; node++) first[node + 1]! += first[node]!;
    const next = first.slice();
    const [to, kinds] = [new Int32Array(this.#to.length), new Uint8Array(this.#to.length)];
    const causes = Array.from<Write | undefined>({ length: this.#to.length });
    for (const [i, from] of this.#from.entries()) {
      const edge = next[from]!++;
      to[edge] = this.#to[i]!;
      kinds[edge] = this.#kinds[i]!;
      causes[edge] = this.#causes[i];
    }
    return { transactions: this.transactions, nodes: this.#nodes, first, to, kinds, causes };
  }
}

/**
 * The graph as adjacency arrays. The edges from node `n` have the indexes `first[n]` up to, but
 * excluding, `first[n + 1]`.
 */
export interface Edges {
  readonly transactions: number;
  readonly nodes: number;
  readonly first: Int32Array;
  readonly to: Int32Array;
  readonly kinds: Uint8Array;
  readonly causes: readonly (Write | undefined)[];
}
