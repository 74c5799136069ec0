/** Schemas of any library that follows Standard Schema, such as zod, valibot and ArkType. */
import type { ValueIssue } from './errors.ts';

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** What a schema returns: the value that it made, or the rules that are broken. */
export type Validation<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly Issue[] };

/** The part of Standard Schema (version 1) that is needed here. */
export interface StandardSchema<Input, Output> {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => Validation<Output> | Promise<Validation<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

/** The text for errors about a value that is not a schema. */
export const SCHEMA_LIBRARIES =
  'one of zod 3.24 or later, valibot, ArkType or another library that follows Standard Schema';

export function isStandardSchema(schema: unknown): schema is StandardSchema<unknown, unknown> {
  const found = schema as Partial<StandardSchema<unknown, unknown>> | null | undefined;
  return typeof found?.['~standard']?.validate === 'function';
}

/** Converts the issues of a schema, whose paths may hold objects. */
export function valueIssues(issues: readonly Issue[]): readonly ValueIssue[] {
  return Array.from(issues, ({ message, path = [] }) => ({
    message,
    path: Array.from(path, (part) => (typeof part === 'object' ? part.key : part)),
  }));
}

/** Formats all issues in one line, each after its path. */
export function issuesText(issues: readonly ValueIssue[]): string {
  const texts = issues.map(({ message, path }) =>
    path.length === 0 ? message : `${path.map(String).join('.')}: ${message}`,
  );
  return texts.join('; ');
}
