import assert from 'node:assert/strict';
import { HoldfastError } from '../../../src/index.ts';

/** Returns the error of a call that has to fail. */
export async function failure(promise: Promise<unknown>): Promise<HoldfastError> {
  const error: unknown = await promise.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  assert.ok(error instanceof HoldfastError, `no HoldfastError: ${String(error)}`);
  return error;
}
