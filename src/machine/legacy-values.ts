/**
 * What `keys.put` rejects in `apply` without the feature `ordinaryValues`. A rejection is
 * replicated state, so these rules and texts must stay those of the older members.
 */
import { HoldfastError, isBytes, messageOf } from '../base/index.ts';
import { isPlain, kindOf } from '../client/values/json-text.ts';
import { encodeValue } from '../client/values/records.ts';
import type { Value } from '../client/index.ts';

const RULE = 'a value is a string, a Uint8Array, or something JSON can say';

/** Like `encodeValue`, but also rejects undefined properties. */
export function encodeLegacyValue(value: Value | object): Uint8Array {
  if (typeof value === 'string' || isBytes(value)) return encodeValue(value);
  try {
    if (ArrayBuffer.isView(value))
      throw new TypeError('it is binary data: use a plain Uint8Array, or base64 text');
    const json = JSON.stringify(value, reject);
    if (json === undefined) throw new TypeError(`it is ${typeof value}`);
    return encodeValue(json);
  } catch (cause) {
    throw new HoldfastError('invalid-argument', `value: ${RULE} (${messageOf(cause)})`, { cause });
  }
}

function reject(this: Readonly<Record<string, unknown>>, name: string, value: unknown): unknown {
  const original = this[name];
  const type = typeof original;
  if (name !== '' && original === undefined) throw new TypeError(`'${name}' is undefined`);
  if (typeof original === 'number' && !Number.isFinite(original))
    throw new TypeError(`${original} is no JSON number`);
  if (name !== '' && (type === 'function' || type === 'symbol'))
    throw new TypeError(`'${name}' is a ${type}`);
  if (typeof original === 'object' && original !== null && !isPlain(original)) {
    const part = name === '' ? 'it' : `'${name}'`;
    throw new TypeError(`${part} is no plain object but ${kindOf(original)}`);
  }
  return value;
}
