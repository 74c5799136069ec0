/** Converts the values of a map to bytes and back, and checks them. */
import { HoldfastError, isBytes, messageOf } from '../../base/index.ts';
import { issuesText } from '../../base/standard-schema.ts';
import { unawaited } from '../../system/index.ts';
import { codecs } from '../values/codecs.ts';
import { jsonText } from '../values/json-text.ts';
import { parseWith, type AnySchema, type Checked } from '../values/schemas.ts';
import type { ValueRules } from '../api/any-map-options.ts';
import type { Codec } from '../api/common.ts';

export type Decoded<T> = Checked<T>;

const encoder = new TextEncoder();

/** The default codec of a map. */
const json: Codec<unknown> = {
  encode: (value) => {
    try {
      return encoder.encode(jsonText(value));
    } catch (cause) {
      const why = ArrayBuffer.isView(value)
        ? 'it is binary data: open the map with `codec: codecs.bytes`, or use base64 text'
        : messageOf(cause);
      throw new HoldfastError('invalid-value', `it cannot be stored as JSON: ${why}`, { cause });
    }
  },
  decode: (bytes) => codecs.json.decode(bytes),
};

/** Encodes, decodes and checks the values of one map. */
export class MapValues<Out, In> {
  readonly #schema: AnySchema | undefined;
  /** The user's `validate` function. Its result is `unknown` because it may return anything. */
  readonly #validate: ((value: unknown) => unknown) | undefined;
  readonly #codec: Codec<unknown>;

  /** The overloads of `RegistryMaps.map` ensure that the schema and codec match `Out` and `In`. */
  constructor({ schema, validate, codec }: ValueRules) {
    this.#schema = schema;
    this.#validate = validate as ((value: unknown) => unknown) | undefined;
    this.#codec = codec ?? json;
  }

  /**
   * Returns the bytes to store, and the value that they will be read as.
   * @throws HoldfastError `invalid-value`, also when the value could not be read back from its
   * bytes
   */
  encode(value: In, what: string): { readonly bytes: Uint8Array; readonly value: Out } {
    this.accept(this.#check(value), what);
    let bytes: Uint8Array;
    try {
      // Copied, because the codec may return the caller's buffer, or one that it reuses.
      bytes = copyOf(unawaited('a codec', this.#codec.encode(value)));
    } catch (cause) {
      throw rejection(what, invalid(cause));
    }
    const readBack = `${what} would be invalid when read back (change the schema or \`codec\`)`;
    return { bytes, value: this.accept(this.decode(bytes), readBack) };
  }

  /** Decodes and checks a stored value. Never throws, not even if the schema or codec does. */
  decode(bytes: Uint8Array): Decoded<Out> {
    try {
      const checked = this.#check(unawaited('a codec', this.#codec.decode(bytes)));
      // Freeze inside the `try`: freezing runs the value's getters, which may throw.
      if (checked.type === 'value') deepFreeze(checked.value);
      return checked;
    } catch (cause) {
      return invalid(cause);
    }
  }

  /**
   * Unwraps a decoded value.
   * @throws HoldfastError `invalid-value` if it is invalid, with a message that begins with `what`
   */
  accept(decoded: Decoded<Out>, what: string): Out {
    if (decoded.type === 'invalid') throw rejection(what, decoded);
    return decoded.value;
  }

  #check(value: unknown): Decoded<Out> {
    try {
      if (this.#validate !== undefined && unawaited('`validate`', this.#validate(value)) !== true) {
        return issue('the validate function of the map rejects it', undefined);
      }
      if (this.#schema === undefined) return { type: 'value', value: value as Out };
      return parseWith(this.#schema, value) as Decoded<Out>;
    } catch (cause) {
      return invalid(cause);
    }
  }
}

function copyOf(encoded: unknown): Uint8Array {
  if (isBytes(encoded)) return new Uint8Array(encoded);
  throw new HoldfastError('invalid-value', 'the codec must encode a value as a Uint8Array');
}

function invalid(cause: unknown): Extract<Decoded<never>, { type: 'invalid' }> {
  if (cause instanceof HoldfastError && cause.issues !== undefined) {
    return { type: 'invalid', issues: cause.issues, cause };
  }
  return issue(messageOf(cause), cause);
}

function issue(message: string, cause: unknown): Extract<Decoded<never>, { type: 'invalid' }> {
  return { type: 'invalid', issues: [{ path: [], message }], cause };
}

function rejection(
  what: string,
  { issues, cause }: Extract<Decoded<never>, { type: 'invalid' }>,
): HoldfastError {
  return new HoldfastError('invalid-value', `${what}: ${issuesText(issues)}`, { issues, cause });
}

/** Freezes a value, since all code in the process reads the same object. */
function deepFreeze(value: unknown): void {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (!Array.isArray(value) && prototype !== null && prototype !== Object.prototype) return;
  Object.freeze(value);
  for (const part of Object.values(value)) deepFreeze(part);
}
