/** Types of successful results, and checks that a result's type matches its request. */
import { bugError, type Outcome, type HoldfastError } from '../../base/index.ts';
import type { QueryResponse, RegistryResult } from '../../registry/schema/index.ts';

export type CommandResult = Exclude<RegistryResult, { type: 'error' }>;
export type QueryResult = Exclude<QueryResponse, { type: 'error' }>;

/** Returns the error for a response whose type does not match the request. */
export function unexpectedResult(type: string, outcome: Outcome = 'not-applied'): HoldfastError {
  return bugError(`unexpected response to a registry call: ${type}`, {
    outcome,
  });
}

/** Narrows a command or query result to the expected type. Throws for any other type. */
export function resultOf<Result extends CommandResult | QueryResult, Type extends Result['type']>(
  result: Result,
  type: Type,
): Extract<Result, { type: Type }> {
  if (isOfType(result, type)) return result;
  throw unexpectedResult(result.type);
}

function isOfType<Union extends { readonly type: string }, Type extends Union['type']>(
  value: Union,
  type: Type,
): value is Extract<Union, { type: Type }> {
  return value.type === type;
}

/** A command's result, and the send time of the attempt that returned it. */
export interface Applied {
  readonly result: CommandResult;
  readonly sentAtMs: number;
}
