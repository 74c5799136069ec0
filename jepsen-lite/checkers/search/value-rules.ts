/**
 * Search rules for an object that holds one value at a time. They track which values the unplaced
 * operations still need, so the search can prune most dead ends.
 */
import type { Operation } from '../../history/operation.ts';
import { NONE, type Accesses } from './accesses.ts';
import { OpenCalls } from './open-calls.ts';
import type { PendingList } from './pending-list.ts';
import { IMPOSSIBLE, type Rules } from './rules.ts';

/** The `futureOf` value of all states that no remaining operation reads. */
const FORGOTTEN = -2;

const NOTHING: readonly number[] = [];

export class ValueRules implements Rules {
  readonly initial: number;
  readonly #operations: readonly Operation[];
  readonly #reads: number[];
  readonly #writes: number[];
  readonly #avoids: number[];
  readonly #open: OpenCalls;
  readonly #foresees: boolean;
  /** For each state, the kinds of calls of unknown outcome that write it. */
  readonly #openTo: (number[] | undefined)[] = [];
  /** For each state, the number of unplaced completed operations that read it. */
  readonly #needed: number[];
  /** Like `#needed`, but including operations of unknown outcome. */
  readonly #wanted: number[];
  /** For each state, the number of unplaced operations that write it. */
  readonly #sources: number[];
  /** The number of unplaced operations that accept every state but one. */
  #avoiding = 0;
  readonly #list: number[] = [];
  /** The states required by the operations that may come next. */
  readonly #wantedNow: number[] = [];
  /**
   * Counts the calls of `choices`. The `...At` arrays store this count to mark a state, so they
   * never need clearing.
   */
  #generation = 0;
  /**
   * Marks the states that a possible next operation must read. `#urgency` has the earliest return
   * among those operations.
   */
  readonly #wantedAt: number[];
  readonly #urgency: number[];
  /**
   * Marks the states that a write among the current choices produces; `#swappedAt` does so for
   * swaps.
   */
  readonly #writtenAt: number[];
  readonly #swappedAt: number[];

  /**
   * `foresees: false` turns off the pruning of steps after which some operation can never read its
   * value. The search then finds a longer partial order for the report.
   */
  constructor(operations: readonly Operation[], accesses: Accesses, foresees = true) {
    const { reads, writes, avoids, initial, states } = accesses;
    this.initial = initial;
    this.#foresees = foresees;
    this.#operations = operations;
    [this.#reads, this.#writes, this.#avoids] = [reads, writes, avoids];
    this.#open = new OpenCalls(operations, (i) => (reads[i]! + 1) * (states + 1) + writes[i]!);
    for (let kind = 0; kind < this.#open.kinds; kind++) {
      const to = writes[this.#open.example(kind)]!;
      if (to !== NONE) (this.#openTo[to] ??= []).push(kind);
    }
    this.#needed = Array<number>(states).fill(0);
    this.#wanted = Array<number>(states).fill(0);
    this.#sources = Array<number>(states).fill(0);
    this.#wantedAt = Array<number>(states).fill(0);
    this.#writtenAt = Array<number>(states).fill(0);
    this.#swappedAt = Array<number>(states).fill(0);
    this.#urgency = Array<number>(states).fill(0);
    for (let i = 0; i < operations.length; i++) this.#count(i, 1);
  }

  next(state: number, operation: number): number {
    const reads = this.#reads[operation]!;
    if ((reads !== NONE && reads !== state) || this.#avoids[operation] === state) return IMPOSSIBLE;
    const writes = this.#writes[operation]!;
    return writes === NONE ? state : writes;
  }

  isFree(state: number, operation: number): boolean {
    const writes = this.#writes[operation]!;
    if (writes === NONE) return this.next(state, operation) === state;
    return writes === state && this.#reads[operation] === NONE && this.#isForgotten(state);
  }

  futureOf(state: number): number {
    return this.#isForgotten(state) ? FORGOTTEN : state;
  }

  kindOf(operation: number): number {
    return this.#open.kindOf(operation);
  }

  take(operation: number): void {
    this.#count(operation, -1);
    if (this.#operations[operation]!.return === null) this.#open.take(operation);
  }

  giveBack(operation: number): void {
    this.#count(operation, 1);
    if (this.#operations[operation]!.return === null) this.#open.giveBack(operation);
  }

  choices(state: number, pending: PendingList): readonly number[] {
    const [list, wanted] = [this.#list, this.#wantedNow];
    list.length = 0;
    wanted.length = 0;
    this.#generation++;
    // Whether operations still have to read the state, though nothing can write it again.
    const isLast = this.#foresees && this.#needed[state]! > 0 && this.#sources[state] === 0;
    if (isLast && this.#needed[state]! > 1) return list;
    let isAvoided = false;
    let forgotten = NONE;
    let node = pending.first;
    for (; !pending.isReturn(node); node = pending.after(node)) {
      const i = pending.operationAt(node);
      const reads = this.#reads[i]!;
      const writes = this.#writes[i]!;
      if (reads !== NONE && reads !== state) {
        if (this.#foresees && this.#sources[reads] === 0) return NOTHING;
        this.#want(reads, this.#operations[i]!.return!);
      } else if (writes === NONE) {
        isAvoided = true;
      } else if (reads === NONE && this.#isForgotten(writes)) {
        forgotten = i;
      } else {
        list.push(i);
      }
    }
    if (isLast) return list.filter((i) => this.#reads[i] === state);
    if (forgotten !== NONE) this.#putFirst(forgotten);
    if (list.length > 1) list.sort(this.#byUrgency);
    this.#dropEqual();
    const end = this.#operations[pending.operationAt(node)]!.return!;
    if (isAvoided) this.#addAnyOpen(state, end, forgotten === NONE);
    else if (wanted.length > 0) this.#addOpen(state, end, forgotten === NONE);
    return list;
  }

  /** Records that an operation which may come next, and ends by `end`, has to read the state. */
  #want(state: number, end: number): void {
    if (this.#wantedAt[state] !== this.#generation) {
      this.#wantedAt[state] = this.#generation;
      this.#urgency[state] = end;
      this.#wantedNow.push(state);
    } else if (end < this.#urgency[state]!) {
      this.#urgency[state] = end;
    }
  }

  /**
   * Drops all plain writes from the choices except `forgotten`, whose value is never read. It can
   * directly precede any other write, so no order is lost.
   */
  #putFirst(forgotten: number): void {
    const list = this.#list;
    let kept = 0;
    for (const i of list) if (this.#reads[i] !== NONE) list[kept++] = i;
    list.length = kept;
    list.push(forgotten);
  }

  /**
   * Sorts by deadline: the earliest return of the operation itself or of one that reads its value.
   */
  readonly #byUrgency = (a: number, b: number): number => {
    const [endA, endB] = [this.#operations[a]!.return!, this.#operations[b]!.return!];
    return this.#urgencyOf(a, endA) - this.#urgencyOf(b, endB) || endA - endB;
  };

  #urgencyOf(operation: number, end: number): number {
    const to = this.#writes[operation]!;
    return this.#wantedAt[to] === this.#generation ? Math.min(end, this.#urgency[to]!) : end;
  }

  /** Removes equivalent operations, except for the one that ends first. */
  #dropEqual(): void {
    const list = this.#list;
    let kept = 0;
    for (const i of list) {
      const at = this.#reads[i] === NONE ? this.#writtenAt : this.#swappedAt;
      const to = this.#writes[i]!;
      if (at[to] === this.#generation) continue;
      at[to] = this.#generation;
      list[kept++] = i;
    }
    list.length = kept;
  }

  /**
   * Adds the calls of unknown outcome that lead to a state in `#wantedNow`, directly or in a chain.
   */
  #addOpen(state: number, end: number, withWrites: boolean): void {
    // `#wantedNow` grows in this loop when a swap of unknown outcome requires yet another state.
    for (const wanted of this.#wantedNow) {
      for (const kind of this.#openTo[wanted] ?? []) this.#addKind(kind, state, end, withWrites);
    }
  }

  /**
   * Adds all calls of unknown outcome that change the state, for an operation that fits any state
   * but the current one.
   */
  #addAnyOpen(state: number, end: number, withWrites: boolean): void {
    for (let kind = 0; kind < this.#open.kinds && this.#open.isCalled(kind, end); kind++) {
      this.#addKind(kind, state, end, withWrites);
    }
  }

  #addKind(kind: number, state: number, end: number, withWrites: boolean): void {
    const i = this.#open.earliest(kind, end);
    if (i === NONE) return;
    const reads = this.#reads[i]!;
    const writes = this.#writes[i]!;
    if (writes === NONE || writes === state) return;
    if (reads === state) this.#list.push(i);
    else if (reads !== NONE) this.#want(reads, Infinity);
    else if (withWrites && this.#writtenAt[writes] !== this.#generation) this.#list.push(i);
  }

  #isForgotten(state: number): boolean {
    return this.#wanted[state] === 0 && this.#avoiding === 0;
  }

  #count(i: number, by: 1 | -1): void {
    const [reads, writes] = [this.#reads[i]!, this.#writes[i]!];
    if (reads !== NONE) {
      this.#wanted[reads]! += by;
      if (this.#operations[i]!.return !== null) this.#needed[reads]! += by;
    }
    if (writes !== NONE) this.#sources[writes]! += by;
    if (this.#avoids[i]! !== NONE) this.#avoiding += by;
  }
}
