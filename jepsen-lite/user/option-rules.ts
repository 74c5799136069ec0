/** Option rules that simulations share with plans, which do not load the simulator. */
import { z } from 'zod';
import { HoldfastError } from '../../src/base/index.ts';
import { describeIssues, plainRules } from '../../src/protocol/index.ts';

export function callable(rule: string): z.ZodType {
  return z.custom((value) => typeof value === 'function', rule);
}

export function upTo(max: number): z.ZodType {
  const rule = `a whole number from 1 to ${max}`;
  return z.int(rule).min(1, rule).max(max, rule).optional();
}

export function isCheck(value: unknown): boolean {
  if (typeof value === 'function') return true;
  if (typeof value !== 'object' || value === null || !('check' in value)) return false;
  return typeof value.check === 'function';
}

/** @throws HoldfastError `invalid-argument` with every rule that is broken */
export function checkOptions(what: string, schema: z.ZodType, options: unknown): void {
  const parsed = schema.safeParse(options, plainRules);
  if (parsed.success) return;
  throw new HoldfastError('invalid-argument', `${what}: ${describeIssues(parsed.error)}`);
}
