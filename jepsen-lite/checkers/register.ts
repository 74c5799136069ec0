/** A register per key: put, get, compare-and-swap, delete, increment, append. */
import { canonicalText } from '../history/json.ts';
import type { Operation } from '../history/operation.ts';
import type { Access, Model } from './model.ts';
import { withExactSums } from './exact-sums.ts';
import { textAccesses } from './growing-text.ts';
import { checkLinearizable, linearizationOrders } from './linearizability.ts';
import { calledWith } from './values.ts';
import type { Checker } from './verdict.ts';

/** The key's value as JSON text; '' if the key is absent. */
type RegisterState = string;

const ABSENT: RegisterState = '';
const READS: ReadonlySet<string> = new Set(['get', 'read']);

export const registerModel: Model<RegisterState> = {
  name: 'register',
  initial: ABSENT,
  part: ({ f, key }) => (Object.hasOwn(STEPS, f) ? (key ?? '') : undefined),
  step: (state, operation) => STEPS[operation.f]!(state, operation),
  textOf: shown,
  access: accessOf,
  accesses: (operations) => accessesOf(operations, ABSENT),
  kindOf: calledWith,
  readsOnly: ({ f }) => READS.has(f),
  takes: 'a completed get, cas or increment, or a delete that returns the old value',
  tells: ({ f, output }) =>
    READS.has(f) ||
    f === 'cas' ||
    ((f === 'increment' || f === 'delete') && !revealsNothing(output)),
};

function shown(state: RegisterState): string {
  return state === ABSENT ? 'absent' : state;
}

function accessOf({ f, type, value, output }: Operation): Access | undefined {
  if (f === 'increment' || f === 'append') return undefined;
  if (READS.has(f)) return { reads: shown(textOf(output)) };
  if (f === 'delete') {
    const before = type === 'ok' && !revealsNothing(output) ? { reads: shown(textOf(output)) } : {};
    return { ...before, writes: shown(ABSENT) };
  }
  if (f !== 'cas') return { writes: shown(textOf(value)) };
  const [from, to] = Array.isArray(value) ? (value as unknown[]) : [];
  if (type === 'ok' && output === false) return { not: shown(textOf(from)) };
  return { reads: shown(textOf(from)), writes: shown(textOf(to)) };
}

/**
 * Infers the state that each append read from the other operations. Returns undefined unless the
 * register starts empty and has appends.
 */
function accessesOf(
  operations: readonly Operation[],
  initial: RegisterState,
): readonly (Access | undefined)[] | undefined {
  const isEmpty = initial === ABSENT || initial === textOf('');
  if (!isEmpty || !operations.some(({ f }) => f === 'append')) return undefined;
  const stateOf = (value: unknown): string => shown(textOf(value));
  return textAccesses(operations, { empty: shown(initial), stateOf });
}

type Step = (state: RegisterState, operation: Operation) => RegisterState | undefined;

const get: Step = (state, { output }) => (textOf(output) === state ? state : undefined);
const put: Step = (_state, { value }) => textOf(value);
const remove: Step = (state, { type, output }) => {
  // Null can mean an absent key or an output that was not recorded; any other value is the previous
  // value.
  if (type === 'ok' && !revealsNothing(output) && textOf(output) !== state) return undefined;
  return ABSENT;
};

/** Applies a compare-and-swap. Output `true` or none means swapped; `false` means a mismatch. */
const compareAndSwap: Step = (state, { type, value, output }) => {
  const [from, to] = Array.isArray(value) ? (value as unknown[]) : [];
  const swaps = textOf(from) === state;
  if (type === 'ok' && swaps !== (output !== false)) return undefined;
  return swaps ? textOf(to) : state;
};

/** Applies an increment. An absent key counts as 0; the output is the new sum. */
const increment: Step = (state, { type, value, output }) => {
  const before: unknown = state === ABSENT ? 0 : JSON.parse(state);
  const sum = Number(before) + Number(value ?? 1);
  if (type === 'ok' && !revealsNothing(output) && Number(output) !== sum) return undefined;
  return textOf(typeof before === 'string' ? String(sum) : sum);
};

/** Adds text to the end of the value. An absent key counts as empty text. */
const append: Step = (state, { value }) => {
  const added = JSON.stringify(String(value));
  if (state === ABSENT) return added;
  const before = state.startsWith('"') ? state : JSON.stringify(state);
  return before.slice(0, -1) + added.slice(1);
};

const STEPS: Readonly<Record<string, Step>> = {
  get,
  read: get,
  put,
  write: put,
  delete: remove,
  cas: compareAndSwap,
  increment,
  append,
};

function revealsNothing(output: unknown): boolean {
  return output === undefined || output === null || typeof output === 'boolean';
}

function textOf(value: unknown): RegisterState {
  // The same text as `canonicalText` returns, but faster.
  if (Number.isSafeInteger(value)) return String(value);
  return value === undefined || value === null ? ABSENT : canonicalText(value);
}

/** The model of registers that start with the value `initial`, or absent if it is undefined. */
function startingWith(initial: unknown): Model<RegisterState> {
  if (initial === undefined) return registerModel;
  const state = textOf(initial);
  const accesses = (
    operations: readonly Operation[],
  ): readonly (Access | undefined)[] | undefined => accessesOf(operations, state);
  return { ...registerModel, initial: state, accesses };
}

export const register: Checker = withExactSums({
  name: registerModel.name,
  promise:
    'each key behaves as if its operations happened one by one, each between call and return',
  check: (history, options) => {
    return checkLinearizable(startingWith(options?.initial), history, options);
  },
  orders: (history, options) => {
    return linearizationOrders(startingWith(options?.initial), history, options);
  },
});
