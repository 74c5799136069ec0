/**
 * Narrows a history that has no order down to the calls that contradict each other.
 *
 * Deleting calls would invent contradictions: without the first four increments, one that returned
 * 5 is impossible by itself. So calls are *relaxed* instead. A relaxed call may have had any
 * result, or no effect. That only adds possible orders, so the calls that still have no order
 * contradict each other whatever the relaxed ones did.
 */
import type { Operation } from '../../history/operation.ts';
import type { Model } from '../model.ts';
import { byCall } from '../values.ts';
import { Accesses } from './accesses.ts';
import { ModelRules } from './model-rules.ts';
import { OrderSearch, STEPS_PER_CHECK } from './order-search.ts';

/** The search steps for one conflict. A count, unlike a time, gives each replay the same result. */
const MAX_STEPS = 600_000;
/** A larger conflict explains no more than the longest order does. */
const MAX_CALLS = 12;

export interface Conflict {
  /** The calls, sorted by call time. If any of them is relaxed too, there is an order. */
  readonly calls: readonly Operation[];
  /**
   * If the steps ran out, the last of the earlier calls that were not relaxed. The conflict then
   * presumes their results.
   */
  readonly presumed: Operation | undefined;
}

/**
 * Returns the conflict that was complete first, or undefined if no small one was found.
 * @param operations the calls of one object, which have no order, sorted by call time
 */
export function conflictOf<State>(
  model: Model<State>,
  operations: readonly Operation[],
  isOver: () => boolean,
): Conflict | undefined {
  try {
    return new ConflictSearch(model, operations, isOver).run();
  } catch {
    // A user's model may throw in a state that only relaxed calls lead to. The verdict stands.
    return undefined;
  }
}

class ConflictSearch<State> {
  readonly #model: Model<State>;
  readonly #operations: readonly Operation[];
  readonly #isOver: () => boolean;
  readonly #byReturn: readonly Operation[];
  /** Invariant: `#needed` and the first `#kept` calls of `#byReturn` together have no order. */
  readonly #needed: Operation[] = [];
  #kept: number;
  #steps = 0;

  constructor(model: Model<State>, operations: readonly Operation[], isOver: () => boolean) {
    this.#model = model;
    this.#operations = operations;
    this.#isOver = isOver;
    const completed = operations.filter((one) => one.return !== null);
    this.#byReturn = completed.toSorted((a, b) => a.return! - b.return!);
    this.#kept = completed.length;
  }

  /** Relaxes calls from the last one backwards, in strides that double until there is an order. */
  run(): Conflict | undefined {
    let stride = 1;
    /** The largest number of kept calls that is known to have an order; -1 if none is known. */
    let tooFew = -1;
    while (this.#kept > 0 && this.#needed.length <= MAX_CALLS) {
      if (tooFew === this.#kept - 1) {
        this.#needed.push(this.#byReturn[--this.#kept]!);
        [stride, tooFew] = [1, -1];
        continue;
      }
      const kept = tooFew < 0 ? Math.max(0, this.#kept - stride) : (tooFew + this.#kept) >> 1;
      const found = this.#search(new Set([...this.#byReturn.slice(0, kept), ...this.#needed]));
      if (found === 'gaveUp') break;
      if (found === 'order') tooFew = kept;
      else [this.#kept, stride] = [kept, stride * 2];
    }
    const presumed = this.#byReturn[this.#kept - 1];
    const { length } = this.#needed;
    if (length > MAX_CALLS || length < (presumed === undefined ? 1 : 2)) return undefined;
    return { calls: byCall(this.#needed), presumed };
  }

  /** Searches for an order in which all calls but `strict` are relaxed. */
  #search(strict: ReadonlySet<Operation>): 'order' | 'none' | 'gaveUp' {
    let endNs = -Infinity;
    for (const one of strict) endNs = Math.max(endNs, one.return!);
    // Relaxed reads, and relaxed calls after the last strict one, can explain nothing.
    const operations = this.#operations.filter((one) => {
      return strict.has(one) || (one.call <= endNs && !this.#model.readsOnly(one));
    });
    const isOver = (steps: number): boolean => (this.#steps += steps) > MAX_STEPS || this.#isOver();
    if (isOver(operations.length)) return 'gaveUp';
    const model = relaxed(this.#model, strict);
    const rules = new ModelRules(model, operations, Accesses.of(model, operations));
    const search = new OrderSearch(operations, rules, (i) => !strict.has(operations[i]!));
    return search.run(() => isOver(STEPS_PER_CHECK)).type;
  }
}

/** The model in which a call that is not strict also fits where its recorded result does not. */
function relaxed<State>(model: Model<State>, strict: ReadonlySet<Operation>): Model<State> {
  return {
    name: model.name,
    initial: model.initial,
    part: () => '',
    textOf: (state) => model.textOf(state),
    readsOnly: (operation) => model.readsOnly(operation),
    ...(model.kindOf !== undefined && { kindOf: (operation) => model.kindOf!(operation) }),
    step(state, operation) {
      const next = model.step(state, operation);
      if (next !== undefined || strict.has(operation)) return next;
      return model.step(state, { ...operation, type: 'info', return: null, output: null });
    },
  };
}
