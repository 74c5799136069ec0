/**
 * Lossless JSON serialization. `JSON.stringify` silently drops or alters values that JSON lacks,
 * such as functions or `NaN`; this module rejects them.
 */

const INSTANCE_ERRORS = new WeakSet<Error>();

/**
 * Serializes the value of a key, a map or a table, or the data of a job. Undefined properties are
 * left out. `keys.put` calls this in `apply`, so a change of a rule or a text needs a new level.
 * @throws TypeError that names the part that JSON cannot express
 */
export function jsonText(value: unknown): string {
  if (ArrayBuffer.isView(value))
    throw new TypeError('it is binary data: use a plain Uint8Array, or base64 text');
  const json = JSON.stringify(value, reject);
  if (json === undefined) throw new TypeError(`it is ${typeof value}`);
  return json;
}

/**
 * A replacer for `JSON.stringify` that throws for values that JSON cannot express. It checks
 * `this[name]`, the original value, because `value` has already passed through `toJSON`.
 */
function reject(this: Readonly<Record<string, unknown>>, name: string, value: unknown): unknown {
  const isItem = Array.isArray(this);
  const defect = defectOf(this[name], name, isItem);
  if (defect === undefined) return value;
  const part = isItem ? `[${name}]` : `'${name}'`;
  const error = new TypeError(`${name === '' ? 'it' : part} is ${defect}`);
  if (typeof this[name] === 'object') INSTANCE_ERRORS.add(error);
  throw error;
}

/** Whether `jsonText` threw this error for an object that is not plain, such as a `Date`. */
export function isAboutInstance(error: unknown): boolean {
  return INSTANCE_ERRORS.has(error as Error);
}

/** Describes a part that JSON would drop or alter. Returns undefined for any other. */
function defectOf(part: unknown, name: string, isItem: boolean): string | undefined {
  // JSON turns an undefined item of an array into null.
  if (part === undefined) return isItem ? 'undefined' : undefined;
  if (typeof part === 'number')
    return Number.isFinite(part) ? undefined : `${part}, which is no JSON number`;
  // A program may have given `BigInt` a `toJSON`.
  if (typeof part === 'bigint') return 'toJSON' in Object(part) ? undefined : 'a BigInt';
  // The name '' is the root value, which `jsonText` checks itself.
  if (typeof part === 'function' || typeof part === 'symbol')
    return name === '' ? undefined : `a ${typeof part}`;
  if (typeof part !== 'object' || part === null || isPlain(part)) return undefined;
  const kind = kindOf(part);
  return `${kind === 'Object' ? 'an instance of a class' : `of the type ${kind}`}: convert it`;
}

/** Returns the name of an object's built-in type, such as `Date`. */
export function kindOf(value: object): string {
  return Object.prototype.toString.call(value).slice(8, -1);
}

/**
 * Whether the value is an array or plain object, of any realm. A `Date`, a `Map` or an instance of
 * a class would not be the same when it is read.
 */
export function isPlain(value: object): boolean {
  if (Array.isArray(value)) return true;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
