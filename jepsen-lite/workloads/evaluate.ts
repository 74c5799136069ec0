/** Checks the history of a run, for simulated clusters and for real processes. */
import type { CheckOptions, Verdict } from '../checkers/verdict.ts';
import { DECLARED_DRIFT } from '../faults/draw-faults.ts';
import type { Operation } from '../history/operation.ts';
import type { CheckResult } from '../simulation/run-record.ts';
import type { Workload } from './workload.ts';

/** A guarantee that the history violates. */
export interface ViolatedGuarantee {
  readonly checker: string;
  readonly message: string;
  /** The operations involved, as positions in the history. */
  readonly operations: readonly number[];
}

export interface Evaluation {
  readonly results: readonly CheckResult[];
  /**
   * The first violated guarantee. The violation that a positive control must cause does not count.
   */
  readonly broken?: ViolatedGuarantee;
}

const OPTIONS: CheckOptions = { driftShare: DECLARED_DRIFT };

export function evaluate(
  workload: Pick<Workload, 'checkers' | 'mustFail' | 'writes'>,
  history: readonly Operation[],
): Evaluation {
  const results: CheckResult[] = [];
  let broken: ViolatedGuarantee | undefined;
  for (const checker of workload.checkers) {
    const { name, promise } = checker;
    const found = checker.check(history, OPTIONS);
    // In a short run, secondary checkers may find nothing to check. That does not make the run
    // unknown.
    const isAside = checker !== workload.checkers[0] && name !== workload.mustFail;
    if (isAside && found.type === 'unknown' && found.provesNothing === true) continue;
    const verdict = name === workload.mustFail ? ofControl(found) : found;
    results.push({ checker: name, promise, verdict });
    if (verdict.type !== 'illegal' || broken !== undefined) continue;
    const operations = verdict.operations.map((operation) => history.indexOf(operation));
    broken = { checker: name, message: verdict.message, operations };
  }
  if (history.length === 0) results.push(...withoutHistory(workload));
  return { results, ...(broken !== undefined && { broken }) };
}

/**
 * Returns the result for an empty history: unknown, unless the workload made unrecorded writes and
 * has no checkers. Those writes still test that replicas stay equal.
 */
function withoutHistory({
  checkers,
  writes = 0,
}: Pick<Workload, 'checkers' | 'writes'>): CheckResult[] {
  if (writes > 0 && checkers.length === 0) return [];
  const why =
    writes > 0
      ? 'your check got an empty history: make the calls through invoke'
      : 'no client made a call, so nothing was shown';
  const verdict: Verdict = { type: 'unknown', why, provesNothing: true };
  return [{ checker: 'history', promise: 'there is something to check', verdict }];
}

/** Reverses the verdict of a checker that must find a violation. */
function ofControl(verdict: Verdict): Verdict {
  if (verdict.type === 'illegal') {
    return { type: 'ok', how: `control shown: ${verdict.message}`, checked: {} };
  }
  const why =
    verdict.type === 'unknown' ? verdict.why : 'the expected violation did not occur in this run';
  return { type: 'unknown', why: `control not shown: ${why}` };
}
