import { resultOf } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { Commit } from './transaction.ts';

/** Returns the function that sends a client's transactions. */
export function commitThrough(calls: RegistryCalls): Commit {
  return async (encode, needsSession, options) => {
    const command = encode(calls.settings.defaultTtlMs);
    const deadline = calls.deadline(options);
    const { session } = options;
    const { result } = await calls.propose(command, session, deadline, needsSession);
    return resultOf(result, 'txn');
  };
}
