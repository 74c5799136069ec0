/** Types of successful results and answers, and checks that an answer fits its request. */
import { HoldfastError, type Outcome } from '../../base/index.ts';
import type { RegistryAnswer, RegistryResult } from '../../registry/schema/index.ts';

export type CommandResult = Exclude<RegistryResult, { type: 'error' }>;
export type QueryAnswer = Exclude<RegistryAnswer, { type: 'error' }>;

/** The error for an answer of a type that the request cannot have. */
export function unexpectedAnswer(type: string, outcome: Outcome = 'not-applied'): HoldfastError {
  return new HoldfastError('internal', `a registry call was answered with ${type}`, { outcome });
}

/** Narrows a result or an answer to the one type that its request has. */
export function answerOf<Answer extends CommandResult | QueryAnswer, Type extends Answer['type']>(
  answer: Answer,
  type: Type,
): Extract<Answer, { type: Type }> {
  if (isOfType(answer, type)) return answer;
  throw unexpectedAnswer(answer.type);
}

function isOfType<Union extends { readonly type: string }, Type extends Union['type']>(
  value: Union,
  type: Type,
): value is Extract<Union, { type: Type }> {
  return value.type === type;
}
