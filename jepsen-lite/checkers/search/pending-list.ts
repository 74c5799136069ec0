/**
 * The calls and returns of completed operations, sorted by time. An operation is lifted out when
 * the search places it, and put back when the search backtracks. (This is the list of Wing and
 * Gong's search, as described by Lowe: "Testing for linearizability", 2017.)
 */
import type { Operation } from '../../history/operation.ts';

/** The sentinel node of the circular list, before the first node and after the last. */
const END = 0;

export class PendingList {
  /** For each node, the operation whose call or return it is. */
  readonly #operationOf: number[];
  readonly #isReturn: number[];
  readonly #next: number[];
  readonly #previous: number[];
  /** For each operation, the nodes of its call and return; 0 if it never returned. */
  readonly #callOf: number[];
  readonly #returnOf: number[];

  /** `operations` are sorted by the time of their calls. Those that never returned are left out. */
  constructor(operations: readonly Operation[]) {
    const count = operations.length;
    const completed: number[] = [];
    const ends: number[] = [];
    for (const [i, { return: end }] of operations.entries()) {
      if (end !== null) completed.push(i);
      ends.push(end ?? Infinity);
    }
    const byReturn = completed.toSorted((a, b) => ends[a]! - ends[b]!);
    const size = 2 * completed.length + 1;
    this.#operationOf = Array<number>(size).fill(0);
    this.#isReturn = Array<number>(size).fill(0);
    this.#next = Array<number>(size).fill(0);
    this.#previous = Array<number>(size).fill(0);
    this.#callOf = Array<number>(count).fill(0);
    this.#returnOf = Array<number>(count).fill(0);
    let node = 0;
    let called = 0;
    for (const returned of byReturn) {
      const end = ends[returned]!;
      // At equal times calls come first: intervals are closed, so operations that touch are
      // concurrent.
      while (called < completed.length && operations[completed[called]!]!.call <= end) {
        const i = completed[called++]!;
        this.#operationOf[++node] = i;
        this.#callOf[i] = node;
      }
      this.#operationOf[++node] = returned;
      this.#isReturn[node] = 1;
      this.#returnOf[returned] = node;
    }
    for (node = 0; node < size; node++) {
      this.#next[node] = node + 1 === size ? END : node + 1;
      this.#previous[node] = node === 0 ? size - 1 : node - 1;
    }
  }

  /** The first node; 0 when there is none. */
  get first(): number {
    return this.#next[END]!;
  }

  /** The first return still in the list. Only calls before it can be placed next. */
  get firstReturn(): number {
    let node = this.first;
    while (node !== END && this.#isReturn[node] === 0) node = this.#next[node]!;
    return node;
  }

  /** Returns the next node; 0 after the last. */
  after(node: number): number {
    return this.#next[node]!;
  }

  operationAt(node: number): number {
    return this.#operationOf[node]!;
  }

  isReturn(node: number): boolean {
    return this.#isReturn[node] === 1;
  }

  /** Removes the call and the return. Returns the node that now follows the call's position. */
  lift(operation: number): number {
    const node = this.#callOf[operation]!;
    const before = this.#previous[node]!;
    this.#takeOut(node);
    this.#takeOut(this.#returnOf[operation]!);
    return this.#next[before]!;
  }

  /** Undoes the latest `lift` that is not undone yet. */
  putBack(operation: number): void {
    this.#putIn(this.#returnOf[operation]!);
    this.#putIn(this.#callOf[operation]!);
  }

  #takeOut(node: number): void {
    const previous = this.#previous[node]!;
    const next = this.#next[node]!;
    this.#next[previous] = next;
    this.#previous[next] = previous;
  }

  #putIn(node: number): void {
    this.#next[this.#previous[node]!] = node;
    this.#previous[this.#next[node]!] = node;
  }
}
