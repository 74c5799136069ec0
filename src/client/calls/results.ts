/** Types of successful results and answers, and checks that an answer fits its request. */
import { HoldfastError, type Outcome } from '../../base/index.ts';
import type { QueryResponse, RegistryResult } from '../../registry/schema/index.ts';

export type CommandResult = Exclude<RegistryResult, { type: 'error' }>;
export type QueryResult = Exclude<QueryResponse, { type: 'error' }>;

/** The error for an answer of a type that the request cannot have. */
export function unexpectedResult(type: string, outcome: Outcome = 'not-applied'): HoldfastError {
  return new HoldfastError('internal', `a registry call was answered with ${type}`, { outcome });
}

/** Narrows a result or an answer to the one type that its request has. */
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
