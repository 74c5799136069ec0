/** Finds calls that are still without a result at the end of a run, after everything was healed. */
import { TRANSIENT_CODES } from '../../src/client/link/errors.ts';
import { describeOperation } from '../history/describe.ts';
import type { Operation } from '../history/operation.ts';
import { wasRejected } from '../workloads/client-record.ts';
import type { Violations } from './violations.ts';

function isStuck(operation: Operation): boolean {
  if (wasRejected(operation)) return TRANSIENT_CODES.has(operation.error ?? '');
  return operation.type === 'info';
}

/**
 * After everything is healed, every call must get a result. Checks the calls from position `from`
 * of the history on.
 */
export function checkNoStuckCalls(
  history: readonly Operation[],
  from: number,
  violations: Pick<Violations, 'report'>,
): void {
  const at = history.findIndex((one, i) => i >= from && isStuck(one));
  if (at < 0) return;
  const text = `all is healed, but ${describeOperation(history[at]!)} failed`;
  violations.report('liveness', text, [], [at]);
}
