/**
 * Compares a run with its repetition. If any step differs, something besides the seed decided it.
 */
import type { RunOverrides } from './configuration.ts';
import type { RunRecord } from './run-record.ts';
import { runSimulation, type SimulationResult } from './run.ts';
import { jsonText } from '../history/json.ts';

/**
 * Repeats the run from its seed, including everything that is drawn from it. If the runs differ,
 * the result has a violation.
 */
export async function rerun(
  first: SimulationResult,
  overrides: RunOverrides,
): Promise<SimulationResult> {
  if (first.record.violation !== undefined) return first;
  const { record } = await runSimulation({ seed: first.schedule.seed, overrides });
  const difference = differenceOf(first.record, record);
  if (difference === undefined) return first;
  const violation = {
    check: 'determinism',
    message: `the same seed gave two different runs: ${difference}`,
    atMs: first.record.durationMs,
    nodes: [],
    operations: [],
  };
  return { ...first, record: { ...first.record, violation } };
}

function differenceOf(first: RunRecord, second: RunRecord): string | undefined {
  if (first.traceHash !== second.traceHash) {
    return `trace ${first.traceHash}, then ${second.traceHash}`;
  }
  const position = first.history.findIndex(
    (operation, i) => jsonText(operation) !== jsonText(second.history[i]),
  );
  if (position >= 0) return `operation ${position} of the history differs`;
  const [one, two] = [first.history.length, second.history.length];
  return one === two ? undefined : `${one} operations, then ${two}`;
}
