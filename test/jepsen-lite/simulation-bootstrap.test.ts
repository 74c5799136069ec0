/** Simulated clusters on which faults begin with the very first start. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import { drawBootstrapFaults } from '../../jepsen-lite/faults/bootstrap-faults.ts';
import { drawConfiguration } from '../../jepsen-lite/simulation/configuration.ts';
import { createRandom, RandomSource } from '../../jepsen-lite/simulation/random.ts';
import { formatReplay, parseReplay } from '../../jepsen-lite/simulation/replay-file.ts';
import type { RunRecord } from '../../jepsen-lite/simulation/run-record.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

const NODES = ['n1', 'n2', 'n3'];
const drawn = drawConfiguration(3, { workload: 'register', nodes: 3, faultsMs: 3_000 });
const configuration = { ...drawn, extras: ['founding'] as const };

async function runOf(faults: readonly Fault[]): Promise<RunRecord> {
  return (await runSimulation({ seed: 3, configuration, faults })).record;
}

const late = (node: string, forMs: number): Fault => {
  return { type: 'crash', atMs: 0, forMs, node, whilePending: false, power: true };
};

function wipe(node: string, atMs: number): Fault {
  return { type: 'wipe', atMs, forMs: 100, node };
}

test('[JEPSEN-26] faults and calls begin with the very first start', async () => {
  const record = await runOf([late('n3', 1_000)]);
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  const { phases, history, nodes } = record;
  assert.deepEqual([phases[0]?.name, phases[0]?.fromMs], ['safety', 0]);
  const firstResponseNs = Math.min(...history.map(({ return: at }) => at ?? Infinity));
  assert.ok(history[0]!.call < 1e9 && firstResponseNs > 1e9, 'nobody is served before n3 is there');
  const leaders = nodes.flatMap(({ role }) => role.filter(([, value]) => value === 'leader'));
  assert.ok(leaders.every(([atMs]) => atMs > 1_000));
});

test('[JEPSEN-26] a majority keeps the disks with which it was first started', async () => {
  const { faults, sometimes } = await runOf([late('n3', 1_500), wipe('n1', 200), wipe('n2', 600)]);
  const notes = faults.map(({ note }) => note);
  const why = 'no majority of the disks that were there at first would be left';
  assert.deepEqual(notes, [undefined, undefined, `not carried out: ${why}`]);
  assert.equal(sometimes.foundingDiskLost, 1);
});

test('[JEPSEN-26] each kind of bootstrap fault is drawn, and kept in replay files', () => {
  const kinds = new Set<string>();
  const targets = { nodes: NODES, clients: 1, faultsMs: 30_000, electionTimeoutMs: 150 };
  for (let seed = 1; seed <= 50; seed++) {
    const dice = new RandomSource(createRandom(seed));
    const faults = drawBootstrapFaults(dice, { ...targets, clocksMayPart: true });
    for (const { type, atMs } of faults) kinds.add(atMs === 0 ? `${type} at once` : type);
    const schedule = { seed, configuration, faults, operations: [] };
    assert.deepEqual(parseReplay(formatReplay(schedule)), { version: 1, ...schedule });
  }
  const expected = ['crash', 'crash at once', 'partition', 'partition at once', 'wipe'];
  assert.deepEqual([...kinds].toSorted(), expected);
});
