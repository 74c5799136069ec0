import type { TxnCommand } from '../../registry/schema/index.ts';
import type { SessionRef } from '../api/sessions.ts';
import { resultOf } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { Commit } from './transaction.ts';

/** Returns the function that sends a client's transactions, with the fences that `fenced` adds. */
export function commitThrough(
  calls: RegistryCalls,
  fenced: (txn: TxnCommand, session: SessionRef | undefined) => TxnCommand | Promise<never>,
): Commit {
  return async (encode, needsSession, options) => {
    const command = encode(calls.settings.defaultTtlMs);
    const deadline = calls.deadline(options);
    const { session } = options;
    const txn = fenced(command, session);
    if (txn instanceof Promise) return await txn;
    const { result } = await calls.propose(txn, session, deadline, needsSession);
    return resultOf(result, 'txn');
  };
}
