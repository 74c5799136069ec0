/** Converts the clients' results into the form that the models compare. */
import { HoldfastError } from '../../src/base/index.ts';
import { short } from '../history/describe.ts';
import type { Call } from './clients/connection.ts';
import type { PlanStep } from './plan.ts';

/**
 * Normalizes a client's result. Values become strings, since they are compared with the strings
 * that were written.
 * @throws HoldfastError `invalid-argument` for a result that is invalid for such a call
 */
export function outputOf({ f, value }: Call, result: unknown): unknown {
  switch (f) {
    case 'get':
      return valueOf(result);
    case 'read':
      return listOf(f, result).map(valueOf);
    case 'cas':
      return isTrue(result);
    case 'txn':
      return stepsOf(value as readonly PlanStep[], result);
    default:
      return null;
  }
}

/** Normalizes a value that was read; null if there is none. An empty string counts as a value. */
function valueOf(result: unknown): unknown {
  if (result === undefined || result === null) return null;
  if (typeof result === 'number' || typeof result === 'bigint') return String(result);
  return result instanceof Uint8Array ? Buffer.from(result).toString() : result;
}

/** The steps of a transaction, with the lists that its reads returned. */
function stepsOf(steps: readonly PlanStep[], result: unknown): unknown {
  if (!steps.some(([f]) => f === 'r')) return steps;
  const returned: unknown = typeof result === 'string' ? JSON.parse(result) : result;
  if (!Array.isArray(returned)) throw wrong('txn', returned, 'its steps');
  return steps.map((step, i) => {
    const [f, key] = step;
    const response: unknown = returned[i];
    if (f !== 'r' || !Array.isArray(response)) return step;
    return [f, key, listOf('a step r of txn', response[2]).map(valueOf)];
  });
}

/**
 * Normalizes a result to a list. A string has one element per line, as a command prints them; no
 * result is an empty list.
 */
function listOf(f: string, result: unknown): readonly unknown[] {
  if (result === undefined || result === null) return [];
  if (result instanceof Set) return [...(result as Set<unknown>)];
  if (typeof result === 'string') return result.split('\n').filter((line) => line !== '');
  if (Array.isArray(result)) return result as unknown[];
  throw wrong(f, result, 'a list');
}

/**
 * Interprets a result as a boolean, including text such as the `0` and `1` that `redis-cli` prints.
 */
function isTrue(result: unknown): boolean {
  if (typeof result !== 'string') return Boolean(result);
  return !['', '0', 'false', 'no'].includes(result.trim().toLowerCase());
}

function wrong(f: string, result: unknown, wanted: string): HoldfastError {
  const message = `client: ${f} returned ${short(result)}, not ${wanted}`;
  return new HoldfastError('invalid-argument', message);
}
