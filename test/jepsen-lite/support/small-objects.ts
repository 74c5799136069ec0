/**
 * Two versions of each object: one that executes, and one that checks results. Neither uses a
 * checker.
 */
import type { Operation } from '../../../jepsen-lite/history/operation.ts';
import type { SlowObject } from './all-orders.ts';
import { oneOf, type Plan, type Random, type SmallHistoryOptions } from './small-histories.ts';

export interface SmallObject extends SmallHistoryOptions {
  readonly slow: SlowObject<string>;
}

type Cells = Record<string, number | undefined>;

function numberIn(value: unknown): number {
  return Number(value);
}

function planRegister(random: Random): Plan {
  const key = oneOf(random, ['a', 'a', 'b']);
  const value = oneOf(random, [1, 2]);
  const f = oneOf(random, ['get', 'get', 'put', 'put', 'cas', 'delete', 'increment']);
  if (f === 'cas') return { f, key, value: [oneOf(random, [1, 2, null]), value] };
  return f === 'put' || f === 'increment' ? { f, key, value } : { f, key };
}

/** The result of an operation on a register; changes `cells`. */
function resultOf(cells: Cells, { f, key = '', value }: Plan): unknown {
  const before = cells[key];
  if (f === 'get') return before;
  if (f === 'put') cells[key] = numberIn(value);
  if (f === 'increment') cells[key] = (before ?? 0) + numberIn(value);
  if (f === 'increment') return cells[key];
  if (f === 'delete') delete cells[key];
  if (f === 'delete') return before;
  if (f !== 'cas') return null;
  const [from, to] = value as readonly (number | null)[];
  if ((before ?? null) !== from) return false;
  cells[key] = to!;
  return true;
}

/** All registers are one state here, which tests that the checker may separate the keys. */
export const registers: SmallObject = {
  most: 7,
  plan: planRegister,
  object: () => {
    const cells: Cells = {};
    return (plan) => resultOf(cells, plan);
  },
  wrong: (random, { f }) =>
    f === 'cas' ? random() < 0.5 : oneOf(random, f === 'put' ? [null] : [null, 1, 2, 3]),
  isWrite: ({ f }, response) => f !== 'get' && response !== false,
  slow: {
    initial: '{}',
    step(state, operation) {
      const cells = JSON.parse(state) as Cells;
      const response = resultOf(cells, operation) ?? null;
      const { f, type, output } = operation;
      // Null as the output of a delete or an increment means that the output is unknown.
      const isReported = f === 'get' || f === 'cas' || output !== null;
      const isWrong = f !== 'put' && isReported && output !== response;
      if (type === 'ok' && isWrong) return undefined;
      const sorted = Object.entries(cells).toSorted(([a], [b]) => (a < b ? -1 : 1));
      return JSON.stringify(Object.fromEntries(sorted));
    },
  },
};

/** One register without increments: what each operation finds and leaves is known. */
export const cells: SmallObject = {
  ...registers,
  most: 8,
  plan: (random) => {
    const f = oneOf(random, ['get', 'get', 'get', 'put', 'put', 'cas', 'cas', 'delete']);
    const value = oneOf(random, [1, 2, 3]);
    if (f === 'cas') return { f, key: 'a', value: [oneOf(random, [1, 2, 3, null]), value] };
    return f === 'put' ? { f, key: 'a', value } : { f, key: 'a' };
  },
};

/** The same, with values that are hardly ever written twice. */
export const distinctCells: SmallObject = {
  ...cells,
  plan: (random) => {
    const f = oneOf(random, ['get', 'get', 'get', 'put', 'put', 'cas']);
    const fresh = 1 + Math.floor(random() * 50);
    if (f === 'cas') return { f, key: 'a', value: [oneOf(random, [null, 1, 2]), fresh] };
    return f === 'put' ? { f, key: 'a', value: fresh } : { f, key: 'a' };
  },
};

function resultOfText(text: string | null, { f, value }: Plan): string | null {
  if (f === 'put') return String(value);
  return f === 'append' ? `${text ?? ''}${String(value)}` : text;
}

const PIECES = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h', 'ab'];

/** A text that grows. Some pieces are written twice, and one begins with another. */
export const texts: SmallObject = {
  most: 8,
  plan: (random) => {
    const f = oneOf(random, ['get', 'get', 'get', 'append', 'append', 'append', 'put']);
    return { f, key: 'a', ...(f !== 'get' && { value: oneOf(random, PIECES) }) };
  },
  object: () => {
    let text: string | null = null;
    return (plan) => {
      text = resultOfText(text, plan);
      return plan.f === 'get' ? text : null;
    };
  },
  wrong: (random, { f, output }) => {
    if (f !== 'get') return null;
    return oneOf(random, [null, 'a', 'ba', `a${String(output)}`, String(output).slice(1)]);
  },
  isWrite: ({ f }) => f !== 'get',
  slow: {
    initial: 'null',
    step(state, operation) {
      const text = resultOfText(JSON.parse(state) as string | null, operation);
      const { f, type, output } = operation;
      return f === 'get' && type === 'ok' && output !== text ? undefined : JSON.stringify(text);
    },
  },
};

/**
 * One register that is mostly incremented by one, by calls that are mostly equal and never return.
 */
export const tallies: SmallObject = {
  ...registers,
  types: ['ok', 'ok', 'ok', 'info', 'info', 'info'],
  plan: (random) => {
    const f = oneOf(random, ['get', 'increment', 'increment', 'increment', 'put']);
    return { f, key: 'a', ...(f !== 'get' && { value: oneOf(random, [1, 1, 1, 2]) }) };
  },
  wrong: (random, { f }) => (f === 'put' ? null : oneOf(random, [1, 2, 5])),
};

const OPENING = { x: 2, y: 2 };

function stepBank(balances: Record<string, number>, { f, value }: Plan): unknown {
  if (f === 'read') return { ...balances };
  const { from, to, amount } = value as { from: string; to: string; amount: number };
  if (balances[from]! < amount) return false;
  balances[from]! -= amount;
  balances[to]! += amount;
  return true;
}

/** Accounts that are opened before any other call. */
export const accounts: SmallObject = {
  most: 6,
  plan: (random) => {
    if (random() < 0.4) return { f: 'read' };
    const [from, to] = random() < 0.5 ? ['x', 'y'] : ['y', 'x'];
    return { f: 'transfer', value: { from, to, amount: oneOf(random, [1, 2, 3]) } };
  },
  object: () => {
    const balances = { ...OPENING };
    return (plan) => stepBank(balances, plan);
  },
  wrong: (random, { f }) =>
    f === 'read'
      ? oneOf(random, [OPENING, { x: 1, y: 3 }, { x: 0, y: 4 }, { x: 3, y: 1 }, { x: 1, y: 2 }])
      : random() < 0.5,
  isWrite: ({ f }, response) => f === 'transfer' && response !== false,
  slow: {
    initial: JSON.stringify(OPENING),
    step(state, operation) {
      const balances = JSON.parse(state) as Record<string, number>;
      const response = stepBank(balances, operation);
      const isWrong = JSON.stringify(response) !== JSON.stringify(operation.output);
      return operation.type === 'ok' && isWrong ? undefined : JSON.stringify(balances);
    },
  },
};

/** Comes before all other operations. */
export const openingOfAccounts: Operation = {
  process: 99,
  f: 'accounts',
  value: OPENING,
  call: -2,
  return: -1,
  type: 'ok',
  output: null,
};
