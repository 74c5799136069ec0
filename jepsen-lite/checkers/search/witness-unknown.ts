/**
 * Inserts operations without a revision into the order that the revisions give. A write of unknown
 * outcome is placed where another operation cannot be explained without it. A read is placed where
 * its output matches. Not every combination is tried, so a failure to find an order proves nothing.
 */
import type { Operation } from '../../history/operation.ts';
import type { Model } from '../model.ts';

export interface WitnessParts {
  /** Operations with a revision, sorted by revision. */
  readonly dated: readonly Operation[];
  /** Completed operations without a revision, sorted by the time of their calls. */
  readonly undated: readonly Operation[];
  /** Operations of unknown outcome, sorted by the time of their calls. */
  readonly open: readonly Operation[];
}

/**
 * At most this many writes of unknown outcome, the latest first, are placed together before an
 * operation that does not fit.
 */
const MAX_TOGETHER = 3;
/** The maximum number of attempts to place one operation. */
const MAX_TRIED = 20_000;

export function orderWithUnknown<State>(
  model: Model<State>,
  parts: WitnessParts,
): readonly Operation[] | undefined {
  return new Filling(model, parts).run();
}

class Filling<State> {
  readonly #model: Model<State>;
  readonly #dated: readonly Operation[];
  /**
   * For each index of `#dated`, the earliest return from that index on. An operation called after
   * that time cannot be placed before the index.
   */
  readonly #firstReturn: readonly number[];
  readonly #open: Operation[];
  /**
   * The unplaced operations without a revision. Each moves to `#waiting` once its call time is
   * reached.
   */
  readonly #coming: Operation[];
  #waiting: Operation[] = [];
  readonly #order: Operation[] = [];
  #state: State;
  #triesLeft = 0;

  constructor(model: Model<State>, { dated, undated, open }: WitnessParts) {
    this.#model = model;
    this.#dated = dated;
    this.#open = open.toReversed();
    this.#coming = undated.toReversed();
    this.#state = model.initial;
    const firstReturn: number[] = [Infinity];
    for (const { return: end } of dated.toReversed()) {
      firstReturn.push(Math.min(firstReturn.at(-1)!, end ?? Infinity));
    }
    this.#firstReturn = firstReturn.toReversed();
  }

  run(): readonly Operation[] | undefined {
    for (const [i, operation] of this.#dated.entries()) {
      if (!this.#placeWaiting(this.#firstReturn[i]!, operation.call)) return undefined;
      if (!this.#place(operation, this.#firstReturn[i]!)) return undefined;
    }
    return this.#placeWaiting(Infinity, Infinity) ? this.#order : undefined;
  }

  /**
   * Places the waiting reads that fit the current state, and all waiting operations that returned
   * before the time `before`. Returns false if one cannot be placed.
   */
  #placeWaiting(calledBy: number, before: number): boolean {
    while (this.#coming.length > 0 && this.#coming.at(-1)!.call <= calledBy) {
      this.#waiting.push(this.#coming.pop()!);
    }
    const left: Operation[] = [];
    for (const operation of this.#waiting) {
      const isLate = operation.return! < before;
      const fits =
        this.#model.readsOnly(operation) && this.#model.step(this.#state, operation) !== undefined;
      if (!isLate && !fits) left.push(operation);
      else if (!this.#place(operation, calledBy)) return false;
    }
    this.#waiting = left;
    return true;
  }

  /** Places the operation after as few writes of unknown outcome as possible. */
  #place(operation: Operation, calledBy: number): boolean {
    this.#triesLeft = MAX_TRIED;
    for (let count = 0; count <= MAX_TOGETHER; count++) {
      if (this.#placeBehind(count, operation, calledBy)) return true;
    }
    return false;
  }

  /** Places the operation after `count` writes of unknown outcome. */
  #placeBehind(count: number, operation: Operation, calledBy: number): boolean {
    if (count === 0) return this.#step(operation);
    const before = this.#state;
    for (let i = 0; i < this.#open.length && this.#triesLeft > 0; i++) {
      const unknown = this.#open[i]!;
      if (unknown.call > calledBy) continue;
      this.#triesLeft -= 1;
      if (!this.#step(unknown)) continue;
      this.#open.splice(i, 1);
      if (this.#placeBehind(count - 1, operation, calledBy)) return true;
      this.#open.splice(i, 0, unknown);
      this.#order.pop();
      this.#state = before;
    }
    return false;
  }

  #step(operation: Operation): boolean {
    const next = this.#model.step(this.#state, operation);
    if (next === undefined) return false;
    this.#state = next;
    this.#order.push(operation);
    return true;
  }
}
