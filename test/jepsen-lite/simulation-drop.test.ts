/** A state machine that is dropped while clients use it, under faults. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { exactlyOnce } from '../../jepsen-lite/checkers/exactly-once.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { STARTUP_ATTEMPTS, whenActive } from '../../jepsen-lite/workloads/machine-activation.ts';
import type { Workload } from '../../jepsen-lite/workloads/workload.ts';
import type { HoldfastError } from '../../src/base/index.ts';
import { defineStateMachine, ofType } from '../../src/machine/index.ts';

const defineCounter = (name: string) =>
  defineStateMachine({
    name,
    event: ofType<number>(),
    state: () => ({ sum: 0 }),
    apply(state, isTimer: boolean, { after, emit }) {
      if (isTimer) return 0;
      after(200, true);
      emit(state.sum);
      return (state.sum += 1);
    },
  });
const machines = { kept: defineCounter('kept'), dropped: defineCounter('dropped') };
const PAUSE_MS = 10;
const DROPPED_AFTER = 12;

function dropsUnderLoad(): Workload {
  let calls = 0;
  let isDropped = false;
  return {
    name: 'drops',
    promise: 'a dropped machine never returns, and replicas stay equal',
    checkers: [exactlyOnce],
    machines,
    setup: (context) => whenActive(context, machines, STARTUP_ATTEMPTS),
    async run(context) {
      while (!context.stopped()) {
        for (const [key, machine] of Object.entries(machines)) {
          const add = () => context.machine(machine).propose(false);
          await context.invoke('increment', { key }, add, ({ result }) => ({ output: result }));
        }
        calls += 1;
        if (calls >= DROPPED_AFTER && !isDropped) {
          isDropped = await context.registry.dropMachine('dropped').then(() => true, isGone);
          if (isDropped) context.note('gone', {});
        }
        await context.pause(context.random() * PAUSE_MS);
      }
    },
  };
}

/** An attempt without a response may have dropped the machine. */
function isGone(error: HoldfastError): boolean {
  return error.code === 'no-such-machine';
}

test('[SM-102] a machine that is dropped under faults never returns', async () => {
  const own = { hasRegistry: true, hasSetup: false, trustsClocks: true };
  const overrides = { nodes: 3, clients: 3, faultsMs: 2_000, own, extras: [] };
  const { record } = await runSimulation({ seed: 1, workload: dropsUnderLoad, overrides });
  assert.equal(outcomeOf(record), 'passed', record.violation?.message);
  const gone = record.history.find(({ f }) => f === 'gone');
  assert.ok(gone !== undefined);
  const later = record.history.filter(({ call }) => call > gone.call);
  const done = (machine: string): number =>
    later.filter(({ key, type }) => key === machine && type === 'ok').length;
  assert.equal(done('dropped'), 0);
  assert.ok(done('kept') > 10, `${done('kept')} commands of the other one`);
});
