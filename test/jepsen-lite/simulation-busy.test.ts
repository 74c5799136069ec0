/** Simulated services whose processes are busy. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runOneMachine } from '../../jepsen-lite/one-machine/run.ts';
import { runBackups } from '../../jepsen-lite/replicas/backups/run.ts';
import { runReplicas, type ReplicaRunResult } from '../../jepsen-lite/replicas/run.ts';

const LOAD = { on: 'all', forMs: 25_000 } as const;
const IN_MEMORY = { isInMemory: true };
const SERVICES = [
  { name: 'in memory', run: runReplicas, scenario: IN_MEMORY },
  { name: 'on disks', run: runReplicas, scenario: { isInMemory: false } },
  { name: 'with backups', run: runBackups, scenario: IN_MEMORY },
];
const KILLS = [
  { iterationMs: 600, event: 'killDuring' },
  { iterationMs: 2_000, event: 'killAfter' },
] as const;

function assertPassed({ violation, situations }: ReplicaRunResult, situation: string): void {
  assert.equal(violation, undefined, violation?.message);
  assert.ok(situation in situations, situation);
}

for (const { name, run, scenario } of SERVICES) {
  for (const kill of KILLS) {
    test(`[KIT-433] replicas ${name} outlast a kill at ${kill.iterationMs} ms`, async () => {
      assertPassed(await run({ seed: 1, scenario, busy: { ...LOAD, ...kill } }), kill.event);
    });
  }
}

for (const event of ['deploy', 'scale'] as const) {
  test(`[KIT-433] busy replicas ${event}`, async () => {
    const busy = { ...LOAD, iterationMs: 600, event };
    assertPassed(await runReplicas({ seed: 2, busy }), event);
  });
}

test('[KIT-434] busy processes that share a store fail no call, and keep their locks', async () => {
  assertPassed(await runOneMachine({ seed: 1, busy: { iterationMs: 600, forMs: 20_000 } }), 'busy');
});

test('[DURABLE-4] votes move to busy successors that always lag', async () => {
  assertPassed(await runReplicas({ seed: 187 }), 'deploy');
});
