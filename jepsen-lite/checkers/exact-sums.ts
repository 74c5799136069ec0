/** Sums beyond 2^53 are rounded, so a verdict on them could be wrong in either direction. */
import type { Operation } from '../history/operation.ts';
import { byKey } from './values.ts';
import type { Checker } from './verdict.ts';

/**
 * Returns a checker that leaves out each key whose increments could exceed 2^53. Its verdict is
 * then `unknown`, unless the other keys show a violation.
 */
export function withExactSums(checker: Checker): Checker {
  return {
    ...checker,
    check(history, options) {
      const parts = history.some(isIncrement) ? [...byKey(history)] : [];
      const inexact = parts.filter(([, part]) => mayOverflow(part, options?.initial));
      const [key] = inexact[0] ?? [];
      if (key === undefined) return checker.check(history, options);
      const omitted = new Set(inexact.flatMap(([, part]) => part));
      const others = history.filter((operation) => !omitted.has(operation));
      const verdict = checker.check(others, options);
      if (verdict.type === 'illegal') return verdict;
      const why = `the increments of '${key}' may lead beyond 2^53, where sums are not exact`;
      return { type: 'unknown', why };
    },
  };
}

function isIncrement({ f, type }: Operation): boolean {
  return f === 'increment' && type !== 'fail';
}

function mayOverflow(operations: readonly Operation[], initial: unknown): boolean {
  let [start, added] = [sizeOf(initial), 0];
  for (const operation of operations) {
    const { f, value } = operation;
    if (isIncrement(operation)) added += sizeOf(value ?? 1);
    else start = Math.max(start, sizeOf(f === 'cas' ? Object(value)[1] : value));
  }
  return added > 0 && start + added > Number.MAX_SAFE_INTEGER;
}

function sizeOf(value: unknown): number {
  // A hash such as `12e999` parses as an infinite number, and must not count as an overflow.
  const size = typeof value === 'object' ? 0 : Math.abs(Number(value));
  return Number.isFinite(size) ? size : 0;
}
