/** Users of simulated clusters, whose rights change under load. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunOverrides } from '../../jepsen-lite/simulation/configuration.ts';
import type { RunRecord } from '../../jepsen-lite/simulation/run-record.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

const workload = 'rights';
const SHORT = { workload, nodes: 3, clients: 3, faultsMs: 3_000 } as const;

async function passed(seed: number, overrides: RunOverrides): Promise<RunRecord> {
  const { record } = await runSimulation({ seed, overrides });
  assert.equal(outcomeOf(record), 'passed', `seed ${seed}: ${record.violation?.message}`);
  return record;
}

function rejectedIn({ history }: RunRecord): number {
  return history.filter(({ error }) => error === 'denied').length;
}

test('[JEPSEN-440] rights count from the revision on that changed them', async () => {
  const record = await passed(7, { ...SHORT, extras: [] });
  assert.ok(rejectedIn(record) > 50, `${rejectedIn(record)} rejected calls`);
});

test('[JEPSEN-440] a restored cluster has the rights of its backup', async () => {
  const record = await passed(7, { ...SHORT, extras: ['restores'] });
  assert.ok(record.sometimes['backupRestored']! > 0);
});

/** `npm run test:long` runs it. */
const skip = process.env['HOLDFAST_LONG'] === undefined;
/** A seed takes about 6 s. For more: `jepsen-lite simulate --workload rights --seeds 1..40`. */
const SEEDS = process.env['TEST_QUICK'] === '1' ? 2 : 10;

test('[JEPSEN-440] rights count under all faults, restores and upgrades', { skip }, async () => {
  let rejected = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    rejected += rejectedIn(await passed(seed, { workload, faultsMs: 10_000 }));
  }
  assert.ok(rejected > 50 * SEEDS, `${rejected} rejected calls`);
});
