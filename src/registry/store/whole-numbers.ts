/** Values as the numbers that increments, comparisons and sorts read. */
import { byteStringOf, compareStored, type StoredValue } from './key-version.ts';

/** A longer value is no number, even if it has only leading zeros. */
export const MAX_NUMBER_BYTES = 1024;
const WHOLE_NUMBER = /^-?[0-9]+$/;
const DECIMAL = /^-?[0-9]+(\.[0-9]+)?(e[+-]?[0-9]+)?$/i;

/** Returns undefined unless the value is the decimal text of a whole number below 2^53. */
export function wholeNumberIn(
  value: StoredValue,
  maxBytes: number = MAX_NUMBER_BYTES,
): number | undefined {
  if (value.length > maxBytes) return undefined;
  const text = byteStringOf(value);
  const number = WHOLE_NUMBER.test(text) ? Number(text) : NaN;
  return Number.isSafeInteger(number) ? number : undefined;
}

/** Returns Infinity unless the value is the decimal text of a finite number. */
function rankOf(value: StoredValue): number {
  if (value.length > MAX_NUMBER_BYTES) return Infinity;
  const text = byteStringOf(value);
  const number = DECIMAL.test(text) ? Number(text) : NaN;
  return Number.isFinite(number) ? number : Infinity;
}

/** Orders numbers by their size, and after them all other values by their bytes. */
export function compareAsNumbers(a: StoredValue, b: StoredValue): number {
  const left = rankOf(a);
  const right = rankOf(b);
  if (left !== right) return left < right ? -1 : 1;
  return left === Infinity ? compareStored(a, b) : 0;
}
