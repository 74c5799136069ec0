/** Transactions over lists and registers, as a history has them. */
import { canonicalText } from '../../history/json.ts';
import type { Operation } from '../../history/operation.ts';

/** One step of a transaction. */
export interface Access {
  readonly f: 'append' | 'write' | 'read';
  readonly key: string;
  /** What was written or read; null if nothing was there. */
  readonly value: unknown;
}

export interface Transaction {
  /** Its index among the transactions of the history. */
  readonly at: number;
  /** The name in messages: `T7` is the seventh operation of the history. */
  readonly name: string;
  readonly operation: Operation;
  readonly accesses: readonly Access[];
}

const NAMES: Readonly<Record<string, Access['f']>> = {
  append: 'append',
  w: 'write',
  write: 'write',
  put: 'write',
  r: 'read',
  read: 'read',
  get: 'read',
};

/** The names that a step of a transaction may have. */
export const ACCESS_NAMES: readonly string[] = Object.keys(NAMES);

export function transactionsOf(history: readonly Operation[]): Transaction[] {
  const transactions: Transaction[] = [];
  for (const [i, operation] of history.entries()) {
    if (operation.f !== 'txn') continue;
    const name = `T${i + 1}`;
    transactions.push({
      at: transactions.length,
      name,
      operation,
      accesses: accessesOf(operation),
    });
  }
  return transactions;
}

/**
 * Returns a transaction's steps, preferably from its output, which includes the results of reads.
 */
function accessesOf({ type, value, output }: Operation): Access[] {
  const steps = type === 'ok' && Array.isArray(output) ? output : value;
  if (!Array.isArray(steps)) return [];
  return (steps as readonly (readonly [string, unknown, unknown])[]).map(([f, key, result]) => {
    return { f: NAMES[f]!, key: String(key), value: result ?? null };
  });
}

/**
 * Returns a map key for a JSON value: objects become JSON text, so that equal ones compare equal.
 */
export function idOf(value: unknown): unknown {
  return typeof value === 'object' && value !== null ? canonicalText(value) : value;
}
