import { recognizeInAllCopies } from './copies.ts';

/** The remedy in each message that only a bug can cause. */
export const REPORT_BUG = 'this is a bug in Holdfast: please report it';

/** Ends a `switch` over a union type: it does not compile when a case is missing. */
export function unreachable(value: never): never {
  throw new Error(`unreachable case: ${JSON.stringify(value)}; ${REPORT_BUG}`);
}

/**
 * Checks a condition that only a bug can break. Throws an `InvariantError`; the node then stops
 * before it writes anything more.
 */
export function invariant(condition: boolean, message: string, state?: unknown): asserts condition {
  if (!condition) throw new InvariantError(message, state);
}

/** An invariant was broken; `state` shows how. */
export class InvariantError extends Error {
  readonly state: unknown;
  constructor(message: string, state?: unknown) {
    super(state === undefined ? message : `${message}: ${JSON.stringify(state)}`);
    this.name = 'InvariantError';
    this.state = state;
  }
}
recognizeInAllCopies(InvariantError, 'InvariantError');
