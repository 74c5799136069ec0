/** Many seeds give the same reports on one thread or several. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seedRuns } from '../../jepsen-lite/cli/seed-runs.ts';
import type { SeedOrder, SeedReport } from '../../jepsen-lite/cli/seed-report.ts';
import { rerun } from '../../jepsen-lite/simulation/rerun.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

const OVERRIDES = { faultsMs: 300, nodes: 1, clients: 2, workload: 'register' };
const ORDER: SeedOrder = { overrides: OVERRIDES, twice: 0, whole: false };

async function reports(jobs: number, order: SeedOrder): Promise<SeedReport[]> {
  const all: SeedReport[] = [];
  for await (const report of seedRuns({ from: 1, to: 4 }, jobs, order)) all.push(report);
  return all;
}

/** A report without the time it took. */
function summary({ seed, line, json, counts }: SeedReport): unknown {
  return { seed, line, json: { ...json, wallMs: 0 }, counts: { ...counts, wallMs: 0 } };
}

test('[KIT-9] threads change neither the reports of seeds nor their order', async () => {
  const alone = await reports(1, { ...ORDER, whole: true });
  const together = await reports(2, ORDER);
  assert.deepEqual(
    together.map(({ seed }) => seed),
    [1, 2, 3, 4],
  );
  assert.deepEqual(together.map(summary), alone.map(summary));
  // The whole run is included only if it is wanted or needed.
  assert.equal(alone[0]?.result?.record.traceHash, together[0]?.json['traceHash']);
  assert.equal(together[0]?.result, undefined);
});

test('[KIT-9] a simulated lack of memory ends no thread', async () => {
  const overrides = { ...OVERRIDES, nodes: 3, faultsMs: 3_000, extras: ['apply'] } as const;
  const runs = await reports(2, { ...ORDER, overrides, whole: true });
  assert.ok(runs.some(({ result }) => result!.record.sometimes.applyFailed! > 0));
  for (const { line } of runs) assert.match(line, /: passed/);
});

test('[KIT-9] ending the iteration ends the threads; an error in a run is thrown', async () => {
  for await (const { seed } of seedRuns({ from: 1, to: 1_000_000 }, 2, ORDER)) {
    if (seed === 2) break;
  }
  const order = { ...ORDER, overrides: { ...OVERRIDES, workload: 'none such' } };
  await assert.rejects(reports(2, order), /no workload none such/);
});

test('[KIT-9] a repeated run finds influences besides the seed', async () => {
  const first = await runSimulation({ seed: 1, overrides: OVERRIDES });
  assert.equal((await rerun(first, OVERRIDES)).record.violation, undefined);
  const otherwise = await runSimulation({ seed: 1, overrides: { ...OVERRIDES, clients: 3 } });
  assert.equal((await rerun(otherwise, OVERRIDES)).record.violation?.check, 'determinism');
});
