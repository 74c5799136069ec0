/** Checks values against the user's schema, for codecs and maps. */
import { z } from 'zod';
import { HoldfastError, isPromise, messageOf, type ValueIssue } from '../../base/index.ts';
import {
  isStandardSchema,
  SCHEMA_LIBRARIES,
  valueIssues,
  type StandardSchema,
} from '../../base/standard-schema.ts';

export type AnySchema<T = unknown> = z.core.$ZodType<T> | StandardSchema<unknown, T>;

export type Checked<T> =
  | { readonly type: 'value'; readonly value: T }
  | { readonly type: 'invalid'; readonly issues: readonly ValueIssue[]; readonly cause: unknown };

/**
 * Checks that `schema` implements Standard Schema.
 * @throws HoldfastError `invalid-argument`, with a message that begins with `what`
 */
export function checkSchema(what: string, schema: unknown): void {
  if (isStandardSchema(schema)) return;
  throw new HoldfastError('invalid-argument', `${what} is not a schema: take ${SCHEMA_LIBRARIES}`);
}

/**
 * Whether a schema is from zod 4, which gets special handling: it can also encode, and its errors
 * have more detail than Standard Schema exposes.
 */
export function isZod4<T>(schema: AnySchema<T>): schema is z.core.$ZodType<T> {
  return '_zod' in schema;
}

/** Parses a value with a schema. Throws if the schema is asynchronous, or itself throws. */
export function parseWith<T>(schema: AnySchema<T>, value: unknown): Checked<T> {
  if (isZod4(schema)) return checkedOf(z.safeParse(schema, value));
  const outcome = schema['~standard'].validate(value);
  if (isPromise(outcome)) {
    // Avoid an unhandled rejection: zod 3 returns a rejected promise if a check throws.
    outcome.catch(() => undefined);
    throw new Error('a check waits for a promise or throws: use only synchronous checks');
  }
  if (outcome.issues === undefined) return { type: 'value', value: outcome.value };
  return { type: 'invalid', issues: valueIssues(outcome.issues), cause: outcome };
}

export function checkedOf<T>(result: z.ZodSafeParseResult<T>): Checked<T> {
  if (result.success) return { type: 'value', value: result.data };
  return { type: 'invalid', issues: result.error.issues, cause: result.error };
}

/** The error for a schema with which no value can be stored. */
export function unusableSchema(cause: unknown): HoldfastError {
  const message = `this schema cannot be used for values: ${messageOf(cause)}`;
  return new HoldfastError('invalid-argument', message, { cause });
}
