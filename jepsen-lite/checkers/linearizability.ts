/**
 * Checks whether a history is linearizable: whether it could come from an object that executes one
 * operation after another, each at some moment between its call and its return (Herlihy and Wing,
 * 1990).
 *
 * Most histories reveal the order, by revisions (`search/witness.ts`) or because values are
 * distinct (`search/distinct-values.ts`). Checking those takes hardly longer than reading them. The
 * checker searches only the remaining parts. The search is that of Wing and Gong, with Lowe's
 * optimisation: place a call that no pending call must precede, continue, and backtrack when no
 * call can be placed. Positions that were visited before are skipped.
 */
import type { Operation } from '../history/operation.ts';
import type { Model } from './model.ts';
import { checkPart, longestOrder, type PartSearch } from './search/part.ts';
import type { Contradiction } from './rules.ts';
import {
  knownCheckOptions,
  provesNothing,
  type CheckOptions,
  type Checker,
  type PartOrder,
  type Verdict,
} from './verdict.ts';

const DEFAULT_TIME_LIMIT_MS = 60_000;
/** The search time that each object's history gets in the first round. */
const FIRST_SHARE_MS = 10;
/** The time limit for narrowing a violation down. Only a slow model reaches it. */
const NARROWING_MS = 10_000;
/**
 * The maximum number of visited search positions that all searches together cache, to bound memory.
 */
const MAX_POSITIONS = 4_000_000;

/** The operations of one object. */
type Part = readonly Operation[];

/** Creates a linearizability checker from a model. `promise` describes what it checks. */
export function linearizability<State>(model: Model<State>, promise: string): Checker {
  return {
    name: model.name,
    promise,
    check: (history, options) => checkLinearizable(model, history, options),
    orders: (history, options) => linearizationOrders(model, history, options),
  };
}

/** Checks each part of the history that shares no state with the others. */
export function checkLinearizable<State>(
  model: Model<State>,
  history: readonly Operation[],
  options: CheckOptions = {},
): Verdict {
  knownCheckOptions(options);
  const times = timesOf(options);
  const parts = partsOf(model, history);
  const checked = { operations: 0, parts: parts.size, witnessed: 0, searched: 0 };
  const hard = new Map<string, PartSearch<State>>();
  for (const [name, part] of parts) {
    checked.operations += part.length;
    const outcome = checkPart(model, part);
    if (outcome.type === 'none') return illegal(name, outcome);
    if (outcome.type === 'search') hard.set(name, outcome);
    else checked.witnessed++;
  }
  checked.searched = hard.size;
  const verdict = searchAll(hard, times);
  if (verdict !== undefined) return verdict;
  if (!history.some((one) => model.part(one) !== undefined)) {
    return { type: 'unknown', why: `the history has no operations of the model ${model.name}` };
  }
  if (!couldFail(model, parts)) {
    return provesNothing(model.takes ?? 'a result');
  }
  return { type: 'ok', how: checked.searched === 0 ? 'witness' : 'search', checked };
}

/**
 * Gives every part the same time slice, doubled in each round, so that a hard part does not delay
 * the others. Returns undefined if every part has an order.
 */
function searchAll<State>(
  hard: Map<string, PartSearch<State>>,
  { now, deadlineMs }: Times,
): Verdict | undefined {
  let unknown: Verdict | undefined;
  /** The number of positions cached by the searches that wait for their next time slice. */
  let positions = 0;
  for (let shareMs = FIRST_SHARE_MS; hard.size > 0; shareMs *= 2) {
    for (const [name, search] of hard) {
      positions -= search.size;
      const isFull = (): boolean => positions + search.size > MAX_POSITIONS;
      const untilMs = Math.min(deadlineMs, now() + shareMs);
      const found = search.run(() => now() > untilMs || isFull());
      if (found.type === 'none') {
        const endMs = Math.min(deadlineMs, now() + NARROWING_MS);
        const isOver = (): boolean => now() > endMs;
        return illegal(name, search.narrowed(found, isOver));
      }
      if (found.type === 'gaveUp') {
        if (!isFull() && now() <= deadlineMs) {
          positions += search.size;
          continue;
        }
        const where = name === '' ? 'the history' : name;
        const why = `${where}: no order was found, nor a proof of none, within time and memory`;
        unknown ??= { type: 'unknown', why };
      }
      hard.delete(name);
    }
  }
  return unknown;
}

interface Times {
  readonly now: () => number;
  readonly deadlineMs: number;
}

export function timesOf(options: CheckOptions): Times {
  const now = options.now ?? (() => performance.now());
  return { now, deadlineMs: now() + (options.timeLimitMs ?? DEFAULT_TIME_LIMIT_MS) };
}

function illegal(name: string, { message, operations }: Contradiction): Verdict {
  return { type: 'illegal', message: name === '' ? message : `${name}: ${message}`, operations };
}

function couldFail<State>(model: Model<State>, parts: ReadonlyMap<string, Part>): boolean {
  const hasResult = (one: Operation): boolean => one.type === 'ok' && (model.tells?.(one) ?? true);
  return [...parts.values()].some((part) => part.some(hasResult));
}

/**
 * The orders that `checkLinearizable` finds, for display. For a part that is not linearizable, the
 * longest order found.
 */
export function linearizationOrders<State>(
  model: Model<State>,
  history: readonly Operation[],
  options: CheckOptions = {},
): PartOrder[] {
  const { now, deadlineMs } = timesOf(options);
  return [...partsOf(model, history)].map(([part, operations]): PartOrder => {
    const checked = checkPart(model, operations);
    const found =
      checked.type === 'search'
        ? checked.run(() => now() > deadlineMs || checked.size > MAX_POSITIONS)
        : checked;
    if (found.type === 'order') return { part, order: found.order, end: 'whole' };
    const { order, stuck } = longestOrder(model, operations);
    if (found.type === 'none') return { part, order, end: 'stuck', stuck };
    return { part, order, end: 'gaveUp' };
  });
}

/**
 * Splits a history by object. Drops operations that certainly had no effect, and reads without a
 * result.
 */
function partsOf<State>(
  model: Model<State>,
  history: readonly Operation[],
): ReadonlyMap<string, Part> {
  const parts = new Map<string, Operation[]>();
  for (const operation of history) {
    if (operation.type === 'fail') continue;
    if (operation.type === 'info' && model.readsOnly(operation)) continue;
    const name = model.part(operation);
    if (name === undefined) continue;
    const part = parts.get(name);
    if (part === undefined) parts.set(name, [operation]);
    else part.push(operation);
  }
  return parts;
}
