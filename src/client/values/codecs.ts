/** Codecs for common types of values. */
import { isDeepStrictEqual } from 'node:util';
import { z } from 'zod';
import { HoldfastError, type ValueIssue, isBytes, sharedByAllCopies } from '../../base/index.ts';
import { issuesText, type StandardSchema } from '../../base/standard-schema.ts';
import { jsonText } from './json-text.ts';
import { checkedOf, checkSchema, isZod4, parseWith, unusableSchema } from './schemas.ts';
import type { AnySchema, Checked } from './schemas.ts';
import type { Codec, JsonValue } from '../api/common.ts';

interface Codecs {
  /** Bytes, unchanged. */
  readonly bytes: Codec<Uint8Array>;
  /** Text as UTF-8. Rejects text with an unpaired surrogate, and bytes that are not valid UTF-8. */
  readonly text: Codec<string>;
  /**
   * JSON values. Text is stored as JSON too, in quotes, so that a value is read with the type it
   * was put with. Properties that are `undefined` are omitted.
   */
  readonly json: Codec<JsonValue>;
  /**
   * JSON values that a schema validates when they are encoded and decoded. The schema may come from
   * zod 3.24 or later, valibot, ArkType or another library that implements Standard Schema. Errors
   * carry its issues as `issues`. A type that JSON lacks, such as `Date`, needs a schema that
   * converts both ways, like `z.codec` of zod 4. A one-way `transform` or an asynchronous check
   * throws `invalid-argument`. Properties that are `undefined` are omitted.
   *
   * @example
   * const user = codecs.schema(z.object({ name: z.string(), born: z.number().int() }));
   */
  schema<T>(schema: StandardSchema<unknown, T>): Codec<T>;
  /** The same as `schema`. */
  zod<T>(schema: z.core.$ZodType<T> | StandardSchema<unknown, T>): Codec<T>;
}

/** The `decode` functions that parse their bytes as JSON. */
const jsonDecoders = sharedByAllCopies('jsonDecoders', new WeakSet<object>());
const LONE_SURROGATE = /\p{Surrogate}/u;
const encoder = new TextEncoder();
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function invalid(message: string, cause?: unknown): HoldfastError {
  const issues: ValueIssue[] = [{ path: [], message }];
  return new HoldfastError('invalid-value', message, { issues, cause });
}

function textIn(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch (cause) {
    throw invalid('the value is not UTF-8 text: read it with `codecs.bytes`', cause);
  }
}

function jsonIn(bytes: Uint8Array): unknown {
  const text = textIn(bytes);
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw invalid(`the value is not JSON (${reasonIn(cause)})`, cause);
  }
}

function jsonDecoder<T>(convert: (json: unknown) => T): (bytes: Uint8Array) => T {
  const decode = (bytes: Uint8Array): T => convert(jsonIn(bytes));
  jsonDecoders.add(decode);
  return decode;
}

/**
 * Whether the codec is known to parse its bytes as JSON: `codecs.json`, or one from
 * `codecs.schema`.
 */
export function readsJson(codec: { readonly decode: object }): boolean {
  return jsonDecoders.has(codec.decode);
}

function jsonBytes(value: unknown): Uint8Array {
  try {
    return encoder.encode(jsonText(value));
  } catch (cause) {
    throw invalid(`the value cannot be stored as JSON: ${reasonIn(cause)}`, cause);
  }
}

const bytesCodec: Codec<Uint8Array> = {
  encode: (value) => {
    if (isBytes(value)) return value;
    throw invalid(`the value is a ${typeof value}: it must be a Uint8Array`);
  },
  decode: (bytes) => bytes,
};

const textCodec: Codec<string> = {
  encode: (value) => {
    if (typeof value !== 'string') throw invalid(`the value is a ${typeof value}: it must be text`);
    if (LONE_SURROGATE.test(value))
      throw invalid('half of a surrogate pair has no UTF-8: use `toWellFormed()`, or store bytes');
    return encoder.encode(value);
  },
  decode: textIn,
};

const jsonCodec: Codec<JsonValue> = {
  encode: jsonBytes,
  // Everything that `JSON.parse` returns is a JSON value.
  decode: jsonDecoder((json) => json as JsonValue),
};

/** Returns the checked value, or throws the schema's issues as an error. */
function checked<T>(check: () => Checked<T>): T {
  let result: Checked<T>;
  try {
    result = check();
  } catch (cause) {
    // A check throws only if the schema is asynchronous or converts one way only. No value can ever
    // pass such a schema.
    throw unusableSchema(cause);
  }
  if (result.type === 'value') return result.value;
  const { issues, cause } = result;
  throw new HoldfastError('invalid-value', issuesText(issues), { issues, cause });
}

function schemaCodec<T>(schema: AnySchema<T>): Codec<T> {
  checkSchema('the argument of the codec', schema);
  const parse = (value: unknown): T => checked(() => parseWith(schema, value));
  const decode = jsonDecoder(parse);
  if (isZod4(schema)) {
    const unparse = (value: T): Uint8Array =>
      jsonBytes(checked(() => checkedOf(z.safeEncode(schema, value))));
    const encode = (value: T): Uint8Array => {
      const bytes = unparse(value);
      // Before 4.1, zod runs a transform forwards when it encodes. This compares values and not
      // JSON, since a codec may encode one value differently each time, as one that encrypts does.
      const read = decode(bytes);
      if (isDeepStrictEqual(read, value) || isDeepStrictEqual(decode(unparse(read)), read))
        return bytes;
      throw repeatedTransform();
    };
    return { encode, decode };
  }
  const encode = (value: T): Uint8Array => {
    const bytes = jsonBytes(parse(value));
    // Check that the value survives a round trip. Standard Schema cannot reverse a transform, so
    // the transform would run again on each read.
    if (isDeepStrictEqual(jsonIn(jsonBytes(decode(bytes))), jsonIn(bytes))) return bytes;
    throw repeatedTransform();
  };
  return { encode, decode };
}

function repeatedTransform(): HoldfastError {
  const why = 'its transform changes a value again on each read';
  const remedy = 'Remove the transform, or use `z.codec` of zod 4.1 or later';
  return unusableSchema(new Error(`${why}. ${remedy}`));
}

function reasonIn(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** Codecs for bytes, text, JSON, and values of a schema. */
export const codecs: Codecs = {
  bytes: bytesCodec,
  text: textCodec,
  json: jsonCodec,
  schema: schemaCodec,
  zod: schemaCodec,
};
