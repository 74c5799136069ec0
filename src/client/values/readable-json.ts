/** Lets `JSON.stringify` show the bytes in results as text, in place of `{"0":104,"1":105}`. */
import { isUtf8 } from 'node:buffer';
import { isBytes } from '../../base/index.ts';

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Copies the fields. Bytes become text, or a list of numbers if they are not UTF-8. */
export function readableFields(result: object): Record<string, unknown> {
  const fields: Record<string, unknown> = { ...result };
  for (const [name, value] of Object.entries(fields)) {
    if (isBytes(value)) fields[name] = isUtf8(value) ? decoder.decode(value) : [...value];
  }
  return fields;
}

function toJSON(this: object): unknown {
  return readableFields(this);
}

/** Gives a plain object a `toJSON`, which comparisons and copies do not see. */
export function withReadableJson<T extends object>(result: T): T {
  return Object.defineProperty(result, 'toJSON', { value: toJSON });
}
