/** Checks the commands of state machines against their schemas. */
import { HoldfastError, isPromise } from '../base/index.ts';
import {
  issuesText,
  valueIssues,
  type StandardSchema,
  type Validation,
} from '../base/standard-schema.ts';

export type { StandardSchema };

/**
 * Returns a schema that only declares a type, and validates nothing.
 *
 * @example
 * defineStateMachine({
 *   name: 'counter',
 *   command: ofType<{ add: number }>(),
 *   state: () => ({ count: 0 }),
 *   apply: (state, { add }) => (state.count += add),
 * });
 */
export function ofType<T>(): StandardSchema<T, T> {
  const validate = (value: unknown): Validation<T> => ({ value: value as T });
  return { '~standard': { version: 1, vendor: 'holdfast', validate } };
}

/**
 * Returns the schema's output for a value; as a promise only if the schema is asynchronous.
 *
 * @throws HoldfastError `invalid-value` with all of the value's issues
 */
export function checkedBy<Output>(
  schema: StandardSchema<unknown, Output>,
  value: unknown,
): Output | Promise<Output> {
  const outcome = schema['~standard'].validate(value);
  return isPromise(outcome) ? outcome.then(valueIn) : valueIn(outcome);
}

function valueIn<Output>(outcome: Validation<Output>): Output {
  if (outcome.issues === undefined) return outcome.value;
  const issues = valueIssues(outcome.issues);
  throw new HoldfastError('invalid-value', `the command: ${issuesText(issues)}`, { issues });
}
