/**
 * Links the operations of an object that holds one value at a time, where each value was written
 * once: a write is followed by the operations that read its value, then the swap that replaced it,
 * and so on. No other operation can come between the operations of such a *run*.
 */
import type { Operation } from '../../history/operation.ts';
import { endOf } from '../values.ts';
import { NONE, type Accesses } from './accesses.ts';

/** Operations and states are numbers. */
export interface Run {
  /** Its first state, and the write that led to it; `NONE` if it was there from the beginning. */
  readonly from: number;
  readonly writer: number;
  /** The operation that ended first, and the one that was called last. */
  readonly first: number;
  readonly last: number;
  /** The times of that end and that call. The initial state precedes all times. */
  readonly end: number;
  readonly start: number;
  /** How many operations it has. */
  readonly size: number;
}

export class ValueLinks {
  readonly #operations: readonly Operation[];
  readonly #writes: number[];
  /** For each state, the list of operations that only read it, and the one that replaced it. */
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

  /** Returns the swap that replaced the state already, or `NONE`. */
  addSwap(state: number, operation: number): number {
    const other = this.#swap[state]!;
    if (other === NONE) this.#swap[state] = operation;
    return other;
  }

  /** The run from a write on; undefined if its order contradicts the times. */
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
