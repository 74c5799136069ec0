/** Machines beside the registry get the same causes as a machine in its place. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { simulate, type ClusterTest, type RunsResult } from '../../jepsen-lite/index.ts';
import { defineStateMachine, type NamedMachine } from '../../src/index.ts';
import type { MachineSource } from '../../src/server/lifecycle/machine-options.ts';
import { testInThirds } from '../support/thirds.ts';
import { stockTest } from './support/stock-test.ts';

const test = testInThirds();
const save = mkdtempSync(join(tmpdir(), 'holdfast-causes-'));
after(() => rmSync(save, { recursive: true, force: true }));
const choice = { seeds: '7', time: '500ms', nodes: 3, clients: 1, shrink: 0, save } as const;

type Machine = MachineSource & NamedMachine<{ propose(by: number): Promise<unknown> }>;

function run(
  sums: Machine,
  more: Partial<ClusterTest> & { nodes?: number } = {},
): Promise<RunsResult> {
  return simulate({
    machines: { sums },
    async workload({ invoke, machine, pause, stopped }) {
      for (let by = 1; !stopped(); by++, await pause(20)) {
        await invoke('add', {}, () => machine(sums).propose(by));
      }
    },
    ...choice,
    ...more,
  });
}

const base = { name: 'sums', state: () => ({ sum: 0 }) };
const first = defineStateMachine({ ...base, apply: (state, by: number) => (state.sum += by) });

test('[KIT-442] replicas that differ get their differences, the line and the remedy', async () => {
  const { summary } = await simulate({ ...stockTest(true), ...choice });
  assert.match(summary, /state\.count: [\d.]+ at n\d, [\d.]+ at n\d/);
  assert.match(summary, /Cause: in stock, entry \d+, 1, depends on random numbers/);
  assert.match(summary, /result\.registryCalls\[0\]: "change put stock [\d.]+ /);
  assert.match(summary, /apply calls Math\.random\(\) at \S*stock-test\.[jt]s:\d+/);
});

test('[KIT-442] the clock in a timed command is found, though no node differed', async () => {
  const validUntil = Date.now() + 900_000;
  const sums = defineStateMachine({
    ...base,
    apply(state, by: number, context) {
      if (by > 0) context.after(5, 0);
      else if (Date.now() < validUntil) state.sum += 1;
    },
  });
  const { summary } = await run(sums);
  assert.match(summary, /^seed 7, yours: violation of state-equal: apply calls Date\.now\(\) at /);
  assert.match(summary, /entry \d+, 0 from a timer, depends on the clock/);
});

test('[KIT-442] a variable beside the state is found', async () => {
  let calls = 0;
  const sums = defineStateMachine({ ...base, apply: (_state, by: number) => by + calls++ });
  assert.match((await run(sums, { nodes: 1 })).summary, /a variable outside of the state/);
});

test('[KIT-442] keys, schedules and rejected commands raise no alarm', async () => {
  const sums = defineStateMachine({
    ...base,
    writes: ['sum'],
    apply(state, by: number, { keys, schedule, date, random }) {
      state.sum = Number(keys.get('sum')?.text() ?? 0) + by;
      keys.put('sum', String(state.sum));
      if (by === 1) schedule('nightly', { cron: '0 3 * * *', timeZone: 'Europe/Berlin' }, 0);
      if (by % 3 === 2) keys.demand('no such lock', 1);
      return [new Date(date).toISOString(), random()];
    },
  });
  const { passed, summary } = await run(sums);
  assert.equal(passed, true, summary);
});

test('[KIT-443] with earlier, a rule that does not ask for the version is found', async () => {
  const sums = defineStateMachine({
    ...base,
    version: 2,
    apply: (state, by: number) => (state.sum += 2 * by),
  });
  const { summary } = await run(sums, { earlier: { machines: { sums: first } } });
  assert.match(summary, /has another effect in the newer code, though version 1 is active/);
});

const migrating = (step: () => void): Machine =>
  defineStateMachine({
    ...base,
    version: 2,
    migrate: { 2: step },
    apply: (state, by: number, { version }) => (state.sum += version * by),
  });

test('[KIT-443] with earlier, every run migrates, and the migration is watched', async () => {
  const earlier = { machines: { sums: first } };
  let migrations = 0;
  const sound = await run(
    migrating(() => void migrations++),
    { earlier },
  );
  assert.equal(sound.passed, true, sound.summary);
  assert.ok(migrations >= 3, 'each node has migrated');
  const { summary } = await run(
    migrating(() => void Date.now()),
    { earlier },
  );
  assert.match(summary, /Cause: in sums, the migration to version 2 depends on the clock/);
  assert.match(summary, /migrate calls Date\.now\(\) at /);
});

test('[KIT-445] runs in which every command is rejected have tested nothing', async () => {
  const sums = defineStateMachine({
    ...base,
    apply(_state, _by: number): number {
      throw new Error('not yet');
    },
  });
  const { passed, failure, testedNothing, summary } = await run(sums);
  assert.deepEqual([passed, failure, testedNothing?.[0]], [false, undefined, 'writes']);
  assert.match(summary, /^1 run: 0 passed, .* 1 unknown; tested nothing: no write succeeded/);
});
