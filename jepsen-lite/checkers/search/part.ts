/** Checks the operations of one object, by the fastest method that applies to them. */
import { describeOperation } from '../../history/describe.ts';
import type { Operation } from '../../history/operation.ts';
import { timeText } from '../../history/unit.ts';
import type { Model } from '../model.ts';
import type { Contradiction } from '../rules.ts';
import { byCall } from '../values.ts';
import { Accesses } from './accesses.ts';
import { conflictOf, type Conflict } from './conflict.ts';
import { checkDistinct } from './distinct-values.ts';
import { ModelRules } from './model-rules.ts';
import { OrderSearch } from './order-search.ts';
import { ValueRules } from './value-rules.ts';
import { orderOfWitness } from './witness.ts';

export type PartResult =
  | { readonly type: 'order'; readonly order: readonly Operation[] }
  | ({ readonly type: 'none' } & Contradiction)
  | { readonly type: 'gaveUp' };

/** The longest partial order found when no complete order exists. */
export interface LongestOrder {
  readonly order: readonly Operation[];
  /** The operation that cannot be placed after `order`. */
  readonly stuck: Operation;
}

/** How many ordered operations a violation shows before the one that cannot be placed. */
const SHOWN_BEFORE = 8;
/** Histories of at most this many operations are first searched without pruning. */
const SHORT = 1_000;
/** The search for the longest order ends after this many checks of its time limit. */
const MAX_TIME_CHECKS = 50;

/** Returns the result if it needs no search, and otherwise a search that has not begun. */
export function checkPart<State>(
  model: Model<State>,
  part: readonly Operation[],
): PartResult | PartSearch<State> {
  const witness = orderOfWitness(model, part);
  if (witness !== undefined) return { type: 'order', order: witness };
  const operations = byCall(part);
  const accesses = Accesses.of(model, operations);
  const checked = accesses.isWhole ? checkDistinct(operations, accesses) : undefined;
  if (checked === undefined) return new PartSearch(model, operations, accesses);
  if (checked.type === 'none') return checked;
  return { type: 'order', order: checked.order.map((i) => operations[i]!) };
}

/** A search that can be resumed after its time slice has ended. */
export class PartSearch<State> {
  readonly type = 'search';
  readonly #model: Model<State>;
  readonly #operations: readonly Operation[];
  readonly #accesses: Accesses;
  /** Whether the search prunes branches in which a required value will be missing. */
  #foresees: boolean;
  #search: OrderSearch;

  constructor(model: Model<State>, operations: readonly Operation[], accesses: Accesses) {
    this.#model = model;
    this.#operations = operations;
    this.#accesses = accesses;
    // A short history is searched nearly as fast without pruning, and only an unpruned search finds
    // the longest partial order for the report.
    this.#foresees = accesses.isWhole && operations.length > SHORT;
    this.#search = searchOf(model, operations, accesses, this.#foresees);
  }

  /** The number of cached positions. */
  get size(): number {
    return this.#search.size;
  }

  run(isOver: () => boolean): PartResult {
    const { type, order, stuck } = this.#search.run(isOver);
    if (type === 'order') return { type, order: order.map((i) => this.#operations[i]!) };
    if (type === 'none') {
      const longest = this.#foresees
        ? longestOrder(this.#model, this.#operations)
        : longestOf(this.#operations, order, stuck);
      return explained(this.#model, longest);
    }
    if (this.#accesses.isWhole && !this.#foresees) {
      this.#foresees = true;
      this.#search = searchOf(this.#model, this.#operations, this.#accesses, true);
    }
    return { type };
  }

  /** Narrows what `run` found to the calls that contradict each other, as far as time allows. */
  narrowed(found: Contradiction, isOver: () => boolean): Contradiction {
    const conflict = conflictOf(this.#model, this.#operations, isOver);
    if (conflict === undefined) return found;
    return { message: conflictText(conflict), operations: conflict.calls };
  }
}

function searchOf<State>(
  model: Model<State>,
  operations: readonly Operation[],
  accesses: Accesses,
  foresees: boolean,
): OrderSearch {
  const rules = accesses.isWhole
    ? new ValueRules(operations, accesses, foresees)
    : new ModelRules(model, operations, accesses);
  return new OrderSearch(operations, rules);
}

/** The longest order that a short search finds for a part without a complete order. */
export function longestOrder<State>(model: Model<State>, part: readonly Operation[]): LongestOrder {
  const operations = byCall(part);
  const search = searchOf(model, operations, Accesses.of(model, operations), false);
  let checks = 0;
  const { order, stuck } = search.run(() => ++checks > MAX_TIME_CHECKS);
  return longestOf(operations, order, stuck);
}

function longestOf(
  operations: readonly Operation[],
  order: readonly number[],
  stuck: number,
): LongestOrder {
  return { order: order.map((i) => operations[i]!), stuck: operations[stuck]! };
}

function explained<State>(model: Model<State>, { order, stuck }: LongestOrder): PartResult {
  let state = model.initial;
  for (const one of order) state = model.step(state, one)!;
  const message =
    `no order explains it: ${whenPlaced(order.length)} the state is ${model.textOf(state)}, ` +
    `and ${describeOperation(stuck)} fits nowhere`;
  return { type: 'none', message, operations: byCall([...order.slice(-SHOWN_BEFORE), stuck]) };
}

function conflictText({ calls, presumed }: Conflict): string {
  const texts = calls.map(describeOperation);
  const last = texts.pop()!;
  const what =
    texts.length === 0
      ? `${last} is impossible`
      : `${texts.join(', ')} and ${last} contradict each other`;
  const others =
    presumed === undefined
      ? 'whatever the other calls did'
      : `given the calls that returned by ${timeText(presumed.return!)}`;
  return `no order explains it: ${what}, ${others}`;
}

function whenPlaced(operations: number): string {
  if (operations === 0) return 'before any operation';
  return operations === 1 ? 'after one operation' : `after ${operations} operations`;
}
