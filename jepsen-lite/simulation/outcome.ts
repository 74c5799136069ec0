/** Whether a run passed, found a violation, or has an unknown outcome. */
import type { RunRecord } from './run-record.ts';
import { isVacuous } from './vacuity.ts';

export type Outcome = 'passed' | 'violation' | 'unknown';

/**
 * Returns the outcome of a run. A violation counts even if no checker could reach a verdict. If the
 * harness itself failed with real processes, only the history counts. A run on real processes that
 * tested nothing is unknown. Simulated runs are short and many, so `Tally` checks whether they
 * tested something as a whole.
 */
export function outcomeOf(record: RunRecord): Outcome {
  const { harness, violation } = record;
  const verdicts = record.results.map(({ verdict }) => verdict.type);
  if (verdicts.includes('illegal')) return 'violation';
  if (harness === 'real' && violation?.check === 'harness') return 'unknown';
  if (violation !== undefined) return 'violation';
  if (harness === 'real' && isVacuous(record)) return 'unknown';
  return verdicts.includes('unknown') ? 'unknown' : 'passed';
}
