import { exactNumber } from './large-numbers.ts';

/** Like `JSON.stringify`, for the values that users record. Database drivers return BigInts. */
export function jsonText(value: unknown): string {
  return JSON.stringify(value, (_, one: unknown) =>
    typeof one === 'bigint' ? exactNumber(String(one)) : one,
  );
}
