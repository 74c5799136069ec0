/** Simulated nodes that restart at other addresses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AddressFault } from '../../jepsen-lite/faults/fault.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';

test('[JEPSEN-33] nodes move one by one, whatever peer list they are given', async () => {
  const move = { type: 'address', forMs: 50, isNew: true } as const;
  const faults: AddressFault[] = [
    { ...move, atMs: 300, node: 'n1', peers: 'none' },
    { ...move, atMs: 310, node: 'n2', peers: 'today' },
    { ...move, atMs: 2_000, node: 'n2', peers: 'first' },
  ];
  const overrides = { workload: 'register', nodes: 3, clients: 1, faultsMs: 4_000, extras: [] };
  const { record } = await runSimulation({ seed: 3, overrides, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.match(record.faults[1]?.note ?? '', /^not carried out: n1 is down/);
  assert.equal(record.sometimes.addressChanged, 2);
});

test('[JEPSEN-33] all nodes move at once with lists of where they are now', async () => {
  const move = { type: 'address', forMs: 500, isNew: true, peers: 'today' } as const;
  const faults: AddressFault[] = ['n1', 'n2', 'n3'].map((node) => ({ ...move, atMs: 900, node }));
  const overrides = { workload: 'register', nodes: 3, clients: 1, faultsMs: 4_000, extras: [] };
  const { record } = await runSimulation({ seed: 3, overrides, faults });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  assert.equal(record.sometimes.addressChanged, 3);
});
