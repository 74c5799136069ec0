import type { TxnCommand } from '../../registry/schema/index.ts';
import type { SessionRef } from '../api/sessions.ts';
import { resultOf } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { Commit } from './transaction.ts';

/** The fences of the client's locks, as transactions use them. */
interface TxnFences {
  ofTxn(txn: TxnCommand, session: SessionRef | undefined): TxnCommand | Promise<never>;
  rejected(txn: TxnCommand, session: SessionRef | undefined, error: unknown): Promise<never>;
}

/** Returns the function that sends a client's transactions, with its fences if they are given. */
export function commitThrough(calls: RegistryCalls, fences?: TxnFences): Commit {
  return async (encode, needsSession, options, within) => {
    const command = encode(calls.settings.defaultTtlMs, calls.link.level ?? 0);
    const deadline = within ?? calls.deadline(options);
    const { session } = options;
    const txn = fences?.ofTxn(command, session) ?? command;
    if (txn instanceof Promise) return await txn;
    try {
      const { result } = await calls.propose(txn, session, deadline, needsSession);
      return resultOf(result, 'txn');
    } catch (error) {
      if (fences === undefined) throw error;
      return await fences.rejected(txn, session, error);
    }
  };
}
