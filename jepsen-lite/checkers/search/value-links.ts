/**
 * Links the operations of an object that holds one value at a time, where each value was written
 * once: a write is followed by the operations that read its value, then the swap that replaced it,
 * and so on. No other operation can come between the operations of such a *run*.
 */
import type { Operation } from '../../history/operation.ts';
import { endOf } from '../values.ts';
import { NONE, type Accesses } from './accesses.ts';

/**
 * A write with the reads and swaps that depend on it. Operations and states are given as indexes.
 */
export interface Run {
  /**
   * The run's first state, and the write that produced it; `writer` is `NONE` for the initial
   * state.
   */
  readonly from: number;
  readonly writer: number;
  /** The operation that ended first, and the one that was called last. */
  readonly first: number;
  readonly last: number;
  /**
   * The return time of `first` and the call time of `last`. For the run of the initial state, `end`
   * is -Infinity.
   */
  readonly end: number;
  readonly start: number;
  /** The number of operations in the run. */
  readonly size: number;
}

export class ValueLinks {
  readonly #operations: readonly Operation[];
  readonly #writes: number[];
  /**
   * For each state, a linked list of the operations that only read it, and the swap that replaced
   * it.
   */
  readonly #reader: number[];
  readonly #lastReader: number[];
  readonly #nextReader: number[];
  readonly #swap: number[];

  constructor(operations: readonly Operation[], { writes, states }: Accesses) {
    this.#operations = operations;
    this.#writes = writes;
    this.#reader = Array<number>(states).fill(NONE);
    this.#lastReader = Array<number>(states).fill(NONE);
    this.#nextReader = Array<number>(operations.length).fill(NONE);
    this.#swap = Array<number>(states).fill(NONE);
  }

  addReader(state: number, operation: number): typeof NONE {
    const last = this.#lastReader[state]!;
    if (last === NONE) this.#reader[state] = operation;
    else this.#nextReader[last] = operation;
    this.#lastReader[state] = operation;
    return NONE;
  }

  /** Records that a swap replaced `state`. Returns an earlier swap that did so too, or `NONE`. */
  addSwap(state: number, operation: number): number {
    const other = this.#swap[state]!;
    if (other === NONE) this.#swap[state] = operation;
    return other;
  }

  /** Builds the run that starts with `writer`; undefined if its order contradicts the times. */
  runFrom(from: number, writer: number): Run | undefined {
    const operations = this.#operations;
    let [first, last, size] = [writer, writer, writer === NONE ? 0 : 1];
    let [end, start] = [Infinity, -Infinity];
    if (writer !== NONE) [end, start] = [endOf(operations[writer]!), operations[writer]!.call];
    for (let state = from; ;) {
      // The latest call among the operations that precede this state.
      const called = start;
      for (let i = this.#reader[state]!; i !== NONE; i = this.#nextReader[i]!) {
        const one = operations[i]!;
        if (endOf(one) < called) return undefined;
        if (endOf(one) < end) [first, end] = [i, endOf(one)];
        if (one.call > start) [last, start] = [i, one.call];
        size++;
      }
      const swap = this.#swap[state]!;
      if (swap === NONE) break;
      const one = operations[swap]!;
      if (endOf(one) < start) return undefined;
      if (endOf(one) < end) [first, end] = [swap, endOf(one)];
      if (one.call > start) [last, start] = [swap, one.call];
      size++;
      state = this.#writes[swap]!;
    }
    return { from, writer, first, last, end: writer === NONE ? -Infinity : end, start, size };
  }

  /** The operations of a run, in groups that alternate between a write and its readers. */
  groupsOf({ from, writer }: Pick<Run, 'from' | 'writer'>): number[][] {
    const groups: number[][] = [writer === NONE ? [] : [writer]];
    for (let state = from; ;) {
      const readers: number[] = [];
      for (let i = this.#reader[state]!; i !== NONE; i = this.#nextReader[i]!) readers.push(i);
      groups.push(readers);
      const swap = this.#swap[state]!;
      if (swap === NONE) return groups;
      groups.push([swap]);
      state = this.#writes[swap]!;
    }
  }
}
