/** Simulated nodes that restart with an older copy of their disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bothDirections } from '../../jepsen-lite/faults/partition-links.ts';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import { drawConfiguration } from '../../jepsen-lite/simulation/configuration.ts';
import type { RunRecord } from '../../jepsen-lite/simulation/run-record.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

/** The last node reverts to an older disk while the one before it lacks the latest writes. */
async function runOf(...others: readonly Fault[]): Promise<RunRecord> {
  const seed = 3;
  const overrides = { workload: 'register', faultsMs: 4_000, nodes: 3, clients: 1, extras: [] };
  const configuration = { ...drawConfiguration(seed, overrides), newestLevels: undefined };
  const links = bothDirections(['n2'], ['n1', 'n3']);
  const faults: readonly Fault[] = [
    { type: 'transfer', atMs: 0, forMs: 0, to: 'n1' },
    { type: 'oldDisk', atMs: 1_000, forMs: 1_000, node: 'n3' },
    { type: 'partition', atMs: 1_200, forMs: 2_500, shape: 'one', flapMs: 0, links },
    ...others,
  ];
  const { record } = await runSimulation({ seed, configuration, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  return record;
}

test('[JEPSEN-400] a leader that knows better rejects a node on an older disk', async () => {
  const { sometimes } = await runOf();
  assert.equal(sometimes.oldDisk, 1);
  assert.equal(sometimes.olderCopyRefused, 1);
});

test('[JEPSEN-400] an older disk is replaced if no leader can reject it in time', async () => {
  const links = bothDirections(['n1'], ['n3']);
  const cut = { type: 'partition', shape: 'pair', flapMs: 0, links } as const;
  const { sometimes } = await runOf({ ...cut, atMs: 2_001, forMs: 500 });
  assert.equal(sometimes.oldDisk, 1);
  assert.equal(sometimes.olderCopyRefused, 0);
});
