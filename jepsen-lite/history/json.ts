import { exactNumber } from './large-numbers.ts';

/** Like `JSON.stringify`, for the values that users record. Database drivers return BigInts. */
export function jsonText(value: unknown): string {
  return JSON.stringify(value, (_, one: unknown) =>
    typeof one === 'bigint' ? exactNumber(String(one)) : one,
  );
}

/** Like `JSON.stringify`, but with sorted fields at every depth: equal values have equal texts. */
export function canonicalText(value: unknown): string {
  // A replacer is slow, and most values need none.
  return isFlat(value) ? JSON.stringify(value) : JSON.stringify(value, withSortedFields);
}

function isFlat(value: unknown): boolean {
  return Array.isArray(value) ? value.every(isFlat) : typeof value !== 'object' || value === null;
}

function withSortedFields(_name: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}
