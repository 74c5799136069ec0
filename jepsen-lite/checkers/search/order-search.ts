/** The search for an order that explains a history; see `linearizability.ts`. */
import type { Operation } from '../../history/operation.ts';
import { VisitedPositions } from './visited-positions.ts';
import { PendingList } from './pending-list.ts';
import type { Rules } from './rules.ts';
import { IMPOSSIBLE } from './rules.ts';
import { UsedCalls } from './used-calls.ts';

/** The result of a search. Operations are given as indexes into the searched list. */
export interface Found {
  readonly type: 'order' | 'none' | 'gaveUp';
  /** The order, or the longest one found. */
  readonly order: readonly number[];
  /** The operation that cannot be placed after `order`; -1 if there is none. */
  readonly stuck: number;
}

/** Steps between two checks of the time limit. */
export const STEPS_PER_CHECK = 4096;
/** The choice number of a step that had no alternative. */
const FORCED = -1;

/** A search that can be resumed after its time slice has ended. */
export class OrderSearch {
  readonly #operations: readonly Operation[];
  readonly #rules: Rules;
  readonly #isOptional: (operation: number) => boolean;
  readonly #pending: PendingList;
  readonly #used = new UsedCalls();
  readonly #met = new VisitedPositions();
  /** The operations placed so far, the state before each, and which of the choices it was. */
  readonly #order: number[] = [];
  readonly #before: number[] = [];
  readonly #chosen: number[] = [];
  #state: number;
  /** The number of completed operations that are not placed yet. */
  #left: number;
  /** The number of choices already tried at the current position. */
  #tried = 0;
  /** Whether the search backtracked to this position from a dead end. */
  #isBack = false;
  /** The longest order so far, and the operation that did not fit. */
  readonly #furthest: number[] = [];
  #stuck = -1;
  /**
   * The length of the prefix that `#furthest` shares with `#order`, which need not be copied again.
   */
  #shared = 0;

  /**
   * @param operations sorted by the time of their calls
   * @param isOptional whether a completed operation may also be placed without any effect
   */
  constructor(
    operations: readonly Operation[],
    rules: Rules,
    isOptional: (operation: number) => boolean = () => false,
  ) {
    this.#isOptional = isOptional;
    this.#operations = operations;
    this.#rules = rules;
    this.#pending = new PendingList(operations);
    this.#state = rules.initial;
    this.#left = operations.reduce((sum, one) => (one.return === null ? sum : sum + 1), 0);
  }

  /** The number of cached positions. */
  get size(): number {
    return this.#met.size;
  }

  /** Continues the search until there is a result, or until `isOver` returns true. */
  run(isOver: () => boolean): Found {
    for (let steps = 1; ; steps++) {
      if (steps % STEPS_PER_CHECK === 0 && isOver()) return this.#longest('gaveUp');
      if (!this.#isBack) this.#placeFree();
      if (this.#left === 0) return { type: 'order', order: this.#order, stuck: -1 };
      const isKnown =
        !this.#isBack &&
        this.#met.covers(this.#rules.futureOf(this.#state), this.#pending, this.#used);
      const choice = isKnown ? undefined : this.#nextChoice();
      if (choice !== undefined) this.#place(choice, this.#tried);
      if (choice !== undefined || (!isKnown && this.#omitNext())) {
        [this.#tried, this.#isBack] = [0, false];
        continue;
      }
      if (!isKnown) this.#noteStuck();
      if (!this.#goBack()) return this.#longest('none');
    }
  }

  /** Places the operations that cannot constrain those that follow. */
  #placeFree(): void {
    const pending = this.#pending;
    let node = pending.first;
    while (this.#left > 0 && !pending.isReturn(node)) {
      const operation = pending.operationAt(node);
      if (this.#rules.isFree(this.#state, operation)) node = this.#place(operation, FORCED);
      else node = pending.after(node);
    }
  }

  /** The last choice: places the operation that returns next without effect, if it is optional. */
  #omitNext(): boolean {
    const operation = this.#pending.operationAt(this.#pending.firstReturn);
    if (!this.#isOptional(operation)) return false;
    const state = this.#state;
    this.#place(operation, FORCED);
    this.#state = state;
    return true;
  }

  #nextChoice(): number | undefined {
    const choices = this.#rules.choices(this.#state, this.#pending);
    while (this.#tried < choices.length) {
      const operation = choices[this.#tried++]!;
      const next = this.#rules.next(this.#state, operation);
      if (next === IMPOSSIBLE || this.#isNeedless(operation, next)) continue;
      return operation;
    }
    return undefined;
  }

  /**
   * Whether the search can skip the operation here. It can if the operation has an unknown outcome
   * and changes nothing. It also can if the previous call has an unknown outcome and omitting that
   * call gives the same state, since the search tries that order too.
   */
  #isNeedless(operation: number, next: number): boolean {
    if (next === this.#state && this.#operations[operation]!.return === null) return true;
    const last = this.#order.at(-1);
    if (last === undefined || this.#operations[last]!.return !== null) return false;
    return this.#rules.next(this.#before.at(-1)!, operation) === next;
  }

  /**
   * Appends the operation to the order. Returns the node of `#pending` at which a scan continues.
   */
  #place(operation: number, choice: number): number {
    this.#order.push(operation);
    this.#before.push(this.#state);
    this.#chosen.push(choice);
    this.#state = this.#rules.next(this.#state, operation);
    this.#rules.take(operation);
    if (this.#operations[operation]!.return !== null) {
      this.#left--;
      return this.#pending.lift(operation);
    }
    this.#used.add(this.#rules.kindOf(operation));
    return this.#pending.first;
  }

  /** Backtracks to the last position with a choice; false if there is none. */
  #goBack(): boolean {
    for (;;) {
      const operation = this.#order.pop();
      if (operation === undefined) return false;
      this.#state = this.#before.pop()!;
      this.#tried = this.#chosen.pop()!;
      this.#rules.giveBack(operation);
      if (this.#operations[operation]!.return === null) {
        this.#used.removeLast();
      } else {
        this.#pending.putBack(operation);
        this.#left++;
      }
      this.#shared = Math.min(this.#shared, this.#order.length);
      if (this.#tried === FORCED) continue;
      this.#isBack = true;
      return true;
    }
  }

  #noteStuck(): void {
    if (this.#stuck !== -1 && this.#order.length <= this.#furthest.length) return;
    for (let i = this.#shared; i < this.#order.length; i++) this.#furthest[i] = this.#order[i]!;
    this.#shared = this.#order.length;
    this.#stuck = this.#pending.operationAt(this.#pending.firstReturn);
  }

  #longest(type: 'none' | 'gaveUp'): Found {
    return { type, order: this.#furthest, stuck: this.#stuck };
  }
}
