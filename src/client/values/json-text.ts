/**
 * Lossless JSON serialization. `JSON.stringify` silently drops or alters values that JSON lacks,
 * such as functions or `NaN`; this module rejects them.
 */

/**
 * Serializes a value as JSON.
 * @throws TypeError that names the part that JSON cannot express. That includes `undefined` in an
 * object, unless `undefinedIsAbsent`.
 */
export function jsonText(value: unknown, undefinedIsAbsent = false): string {
  if (ArrayBuffer.isView(value))
    throw new TypeError('it is binary data: use a plain Uint8Array, or base64 text');
  const json = JSON.stringify(value, undefinedIsAbsent ? rejectExceptUndefined : reject);
  if (json === undefined) throw new TypeError(`it is ${typeof value}`);
  return json;
}

/**
 * A replacer for `JSON.stringify` that throws for values that JSON cannot express. It checks
 * `this[name]`, the original value, because `value` has already passed through `toJSON`.
 */
function reject(this: unknown, name: string, value: unknown): unknown {
  const original = (this as Readonly<Record<string, unknown>>)[name];
  // The name '' is the root value, which `jsonText` checks itself for a better message.
  if (name !== '' && original === undefined) throw new TypeError(`'${name}' is undefined`);
  return checkKind(name, original, value);
}

/**
 * Like `reject`, but allows undefined properties. Still throws for an undefined array item, which
 * JSON would turn into null.
 */
function rejectExceptUndefined(this: unknown, name: string, value: unknown): unknown {
  const original = (this as Readonly<Record<string, unknown>>)[name];
  if (original === undefined && Array.isArray(this)) throw new TypeError(`[${name}] is undefined`);
  return checkKind(name, original, value);
}

function checkKind(name: string, original: unknown, value: unknown): unknown {
  if (typeof original === 'number' && !Number.isFinite(original)) {
    throw new TypeError(`${original} is no JSON number`);
  }
  const type = typeof original;
  if (name !== '' && (type === 'function' || type === 'symbol')) {
    throw new TypeError(`'${name}' is a ${type}`);
  }
  if (typeof original === 'object' && original !== null && !isPlain(original)) {
    const kind = Object.prototype.toString.call(original).slice(8, -1);
    throw new TypeError(`${name === '' ? 'it' : `'${name}'`} is no plain object but ${kind}`);
  }
  return value;
}

/**
 * Whether the value is an array or plain object, of any realm. A `Date`, a `Map` or an instance of
 * a class would not be the same when it is read.
 */
function isPlain(value: object): boolean {
  if (Array.isArray(value)) return true;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
