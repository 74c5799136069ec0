/** The timers, schedules and effects of a state machine in simulated clusters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Job } from '../../jepsen-lite/checkers/jobs/records.ts';
import { LEADER, type Fault } from '../../jepsen-lite/faults/fault.ts';
import {
  drawConfiguration,
  type RunOverrides,
} from '../../jepsen-lite/simulation/configuration.ts';
import { NOTICED } from '../../jepsen-lite/simulation/edited-code-trial.ts';
import type { RunRecord } from '../../jepsen-lite/simulation/run-record.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

const IS_LONG = process.env['HOLDFAST_LONG'] !== undefined;
const LONG = { skip: !IS_LONG };
const SEED = 3;
const LAST_DRAWN_SEED = process.env['TEST_QUICK'] === '1' ? 3 : 7;
const overrides: RunOverrides = {
  workload: 'machine-jobs',
  nodes: 3,
  clients: 3,
  faultsMs: 3_000,
  extras: [],
};

/** The run must pass, and have some of each of these. */
function assertPassed(record: RunRecord, ...kinds: readonly string[]): void {
  assert.equal(outcomeOf(record), 'passed', `seed ${record.seed}: ${record.violation?.message}`);
  const { verdict } = record.results[0]!;
  for (const kind of kinds) assert.ok(verdict.type === 'ok' && verdict.checked[kind]! > 0, kind);
}

test('[SM-240] [SM-241] each job is accounted for, and an edited machine is noticed', async () => {
  const { record, lines } = await runSimulation({
    seed: 1,
    overrides: { ...overrides, faultsMs: 7_000 },
  });
  assertPassed(record, 'timers', 'runs of schedules', 'effects', 'retried', 'events');
  assert.ok(record.history.some(({ f, error }) => f === 'forge' && error === 'denied'));
  assert.ok(lines.some((line) => line.includes(NOTICED)));
});

test(
  '[SM-240] jobs are kept, and dates go on, while the clocks of leaders leap',
  LONG,
  async () => {
    const leap = { type: 'clockLeap', forMs: 500, machine: LEADER, clock: 'wall' } as const;
    const faults: Fault[] = [
      { ...leap, atMs: 500, byMs: -3_600_000 },
      { ...leap, atMs: 1_200, byMs: 4_000 },
      { ...leap, atMs: 2_400, byMs: 86_400_000 },
    ];
    const { record } = await runSimulation({ seed: SEED, overrides, faults });
    assertPassed(record, 'timers', 'runs of schedules');
  },
);

test('[SM-240] jobs are kept while the memory is full', LONG, async () => {
  const faults: Fault[] = [{ type: 'fullMemory', atMs: 300, forMs: 2_500 }];
  const full = { ...overrides, extras: ['memory'] } as const;
  const { record } = await runSimulation({ seed: SEED, overrides: full, faults });
  assertPassed(record, 'timers', 'effects');
  assert.ok(record.sometimes.memoryFull! > 0);
});

test('[SM-241] no node differs while the level rises from 3 to 4 under jobs', LONG, async () => {
  const drawn = drawConfiguration(SEED, overrides);
  const configuration = { ...drawn, newestLevels: [3, 4, 4] };
  const upgrade = { node: 'n1', newestLevel: 4, holdsLevel: false, power: false };
  const faults: Fault[] = [{ type: 'upgrade', atMs: 1_000, forMs: 100, ...upgrade }];
  const { record } = await runSimulation({ seed: SEED, configuration, faults });
  assertPassed(record, 'timers', 'effects');
  const dated = record.history.filter(({ value }) => (value as Job | undefined)?.type === 'at');
  assert.equal(dated[0]!.error, 'wrong-version');
  assert.ok(dated.filter(({ type }) => type === 'ok').length > 5);
});

test('[SM-240] jobs are kept under the faults that seeds draw', LONG, async () => {
  for (let seed = 2; seed <= LAST_DRAWN_SEED; seed++) {
    const drawn = { workload: overrides.workload, faultsMs: 5_000 };
    assertPassed((await runSimulation({ seed, overrides: drawn })).record);
  }
});
