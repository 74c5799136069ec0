/** The faults and the costly checks that only the search for planted bugs has. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runReplicas } from '../../jepsen-lite/replicas/run.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { Autopilot } from '../../src/node/autopilot/autopilot.ts';
import { Raft } from '../../src/raft/index.ts';
import { LockQueue } from '../../src/registry/store/lock-queue.ts';
import { Tickets } from '../../src/registry/store/tickets.ts';
import type { Offer } from '../../src/transport/index.ts';

async function thoroughViolation() {
  const small = { workload: 'contention', nodes: 1, clients: 1, faultsMs: 300, extras: [] };
  const { record } = await runSimulation({ seed: 1, overrides: { ...small, isThorough: true } });
  return record.violation;
}

const FIRST_START = {
  ...({ size: 3, voters: 3, omitted: 0, staleMs: 0, fillMs: 0, neighborSize: 0 } as const),
  steps: [{ change: { type: 'create' }, faultsMs: 0 }],
} as const;

test('[JEPSEN-794] a storm has many faults, and more that follow rare messages', async () => {
  const overrides = { workload: 'commands', nodes: 3, faultsMs: 1_500, extras: [], isStorm: true };
  const { record, schedule } = await runSimulation({ seed: 5, overrides });
  assert.equal(record.violation, undefined);
  assert.ok(schedule.faults.length >= 5, `${schedule.faults.length} faults`);
  assert.ok(record.faults.length > schedule.faults.length);
});

test('[JEPSEN-796] a restore that loses what only a duplicate needs is found', async (t) => {
  t.mock.method(Tickets.prototype, 'captureSpent', () => []);
  assert.match((await thoroughViolation())!.message, /has other results of duplicates/);
});

test('[JEPSEN-796] a thorough run checks the queues of locks', async (t) => {
  t.mock.method(LockQueue.prototype, 'admits', () => true);
  assert.equal((await thoroughViolation())?.check, 'lock-queues');
});

test('[JEPSEN-797] two people who run init at once get one cluster', async () => {
  const scenario = { ...FIRST_START, hasSecondInit: true };
  const { violation, situations } = await runReplicas({ seed: 1, scenario });
  assert.equal(violation, undefined);
  assert.deepEqual([situations['secondInit'], situations['bootstrapped']], [1, 1]);
});

test('[JEPSEN-797] a leader that reports the removal of a member is found', async (t) => {
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its object
  const { place } = Autopilot.prototype;
  const status = t.mock.method(Raft.prototype, 'status');
  t.mock.method(Autopilot.prototype, 'place', function (this: Autopilot, offer: Offer) {
    const placement = place.call(this, offer);
    return placement && { ...placement, removedAt: status.mock.calls.at(-1)!.result!.commitIndex };
  });
  const { violation } = await runReplicas({ seed: 1, scenario: FIRST_START });
  assert.match(violation!.message, /that it is removed, which is not committed$/);
});
