/** Shortens the results of transactions that come through etcd's API. */
import type { TxnBranchResult, TxnCommand, TxnOpResult } from './schema/types.ts';

const BARE_PUT: TxnOpResult = { type: 'put', view: { record: undefined, lock: undefined } };

/**
 * Omits the record of each put by lease id from a transaction's result. Only etcd's API sends such
 * puts, and its responses do not need the records. Otherwise each value would be copied into the
 * result, and sent back to the follower that forwarded the command. `result` must be the one that
 * `txn` has just produced.
 */
export function shortTxnResult<Result extends TxnBranchResult>(
  txn: TxnCommand,
  result: Result,
): Result {
  const ops = result.succeeded ? txn.success : txn.failure;
  const results = result.results.map((one, i) => {
    const op = ops[i]!;
    if (op.type === 'leasePut' && !op.isSession) return BARE_PUT;
    return op.type === 'txn' && one.type === 'txn' ? shortTxnResult(op, one) : one;
  });
  return { ...result, results };
}
