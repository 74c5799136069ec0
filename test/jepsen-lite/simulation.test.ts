/**
 * Whole clusters on virtual time. A failure names its seed; run it alone with
 * `HOLDFAST_SEEDS=n..n node --test dist/test/jepsen-lite/simulation.test.js`.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';

const DEFAULT_SEEDS = process.env['HOLDFAST_LONG'] === undefined ? '1..3' : '1..8';
const [first, last] = (process.env.HOLDFAST_SEEDS ?? DEFAULT_SEEDS).split('..').map(Number) as [
  number,
  number,
];
/** Long enough for some faults in each run. */
const overrides = { workload: 'register', faultsMs: 3_000 };
/** Any few seeds must reach at least this many different situations. */
const LEAST_MET = 8;

test('[NODE-60] [NODE-61] [JEPSEN-10] clusters keep every promise, and runs repeat', async () => {
  const failed: string[] = [];
  const met = new Set<string>();
  for (let seed = first; seed <= last; seed++) {
    const { record, schedule } = await runSimulation({ seed, overrides });
    const why = record.violation?.message ?? outcomeOf(record);
    if (outcomeOf(record) !== 'passed') failed.push(`seed ${seed}: ${why}`);
    for (const [name, count] of Object.entries(record.sometimes)) if (count > 0) met.add(name);
    const again = await runSimulation(schedule);
    if (again.record.traceHash !== record.traceHash) failed.push(`seed ${seed}: its rerun differs`);
  }
  assert.deepEqual(failed, []);
  // Faults without effect would prove nothing.
  assert.ok(met.size >= LEAST_MET, `they met only ${[...met].join(', ')}`);
});
