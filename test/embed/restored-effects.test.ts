/** The effects of timers and schedules that a restored cluster repeats. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  defineStateMachine,
  Holdfast,
  MemoryLogStore,
  ofType,
  restoreBackup,
  saveBackup,
  type HoldfastNode,
  type PendingEffect,
} from '../../src/index.ts';
import { until } from '../support/until.ts';
import { freeAddresses } from '../support/ports.ts';
import { SETTINGS } from './support/cluster.ts';

const planner = (name: string) =>
  defineStateMachine({
    name,
    effect: ofType<string>(),
    state: () => ({ runs: 0 }),
    apply(state, command: string, { effect, after, at, schedule, unschedule, date }) {
      if (command === 'plan') {
        schedule('nächtlich', { cron: '* * * * * *', missed: 'all' }, 'run');
        after('1s', 'after');
        at(date + 1000, 'at');
        return;
      }
      if (command === 'run' && ++state.runs === 2) unschedule('nächtlich');
      const what = command === 'run' ? `run ${state.runs}` : command;
      for (const to of ['north', 'south']) effect(`${name} ${what} ${to}`);
    },
  });
const machines = { one: planner('one'), other: planner('other') };

/** Waits for all effects of both machines, and returns their ids by their contents. */
async function idsOf(node: HoldfastNode): Promise<Map<string, string>> {
  const calls: PendingEffect<string>[] = [];
  for (const machine of Object.values(machines)) {
    void node.machine(machine).effects((_, call) => void calls.push(call));
  }
  await until('all effects', () => calls.length === 16);
  for (const { index, number } of calls) assert.ok(index > 0 && number < 2, `${index} ${number}`);
  return new Map(calls.map(({ effect, id }) => [effect, id]));
}

test('[SM-892] timers and schedules repeat their effects with the same ids', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-restored-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'backup');
  const peers = { a: (await freeAddresses(1))[0]! };
  const options = { id: 'a', peers, machines, settings: SETTINGS, log: () => undefined };
  let before: Map<string, string>;
  {
    await using node = await Holdfast.start({ ...options, store: new MemoryLogStore() });
    await Promise.all(Object.values(machines).map((one) => node.machine(one).propose('plan')));
    await saveBackup(node.backup(), file);
    before = await idsOf(node);
  }
  const store = new MemoryLogStore();
  await restoreBackup({ file, store, id: 'a', peers });
  await using restored = await Holdfast.start({ ...options, store });
  // A handler that comes late gets these effects from the state, and the others as they are made.
  const pending = () => restored.machine(machines.one).pendingEffects();
  await until('a pending effect', async () => (await pending()).length > 0);
  assert.deepEqual(await idsOf(restored), before);
  assert.equal(new Set(before.values()).size, 16);
});
