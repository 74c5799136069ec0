/** `simulate` passes only what it has run, and names what is suspicious. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { simulate, type SimulateClusterOptions } from '../../jepsen-lite/index.ts';
import { defineStateMachine, type CommandContext } from '../../src/index.ts';
import { testInThirds } from '../support/thirds.ts';

const test = testInThirds();
const save = mkdtempSync(join(tmpdir(), 'holdfast-coverage-'));
after(() => rmSync(save, { recursive: true, force: true }));

interface Bank {
  sum: number;
  readonly owner: { name: string };
}
type Rules = (bank: Bank, command: string, context: CommandContext<never, string>) => void;

const bankWith = (rules: Rules, migration?: (bank: Bank) => void) =>
  defineStateMachine({
    name: 'bank',
    ...(migration && { version: 2, migrate: { 2: migration } }),
    state: (): Bank => ({ sum: 0, owner: { name: '' } }),
    apply: rules,
  });

const count: Rules = (bank) => void bank.sum++;

/** One short run, in which a client proposes `first`, and then `next` again and again. */
function run(bank: ReturnType<typeof bankWith>, more: Partial<SimulateClusterOptions> = {}) {
  return simulate({
    machines: { bank },
    async workload({ machine, invoke, pause, stopped }) {
      for (let command = 'first'; !stopped(); command = 'next') {
        await invoke(command, {}, () => machine(bank).propose(command));
        await pause(100);
      }
    },
    ...({ seeds: '7', time: '1s', nodes: 3, clients: 1, shrink: 0, save } as const),
    ...more,
  });
}

test('[KIT-695] a version that never becomes active fails the run', async () => {
  const earlier = { machines: { bank: bankWith(count) } };
  const faulty = bankWith(count, () => assert.fail('no such column'));
  const { failure, summary } = await run(faulty, { earlier });
  assert.equal(failure?.violation.check, 'version-active', summary);
  assert.match(summary, /version 2 of machine bank is not active: .*no such column/);
  const stepwise = bankWith(count, function* (bank) {
    for (let i = 0; i < 10; i++) yield bank.sum++;
  });
  const sound = await run(stepwise, { earlier });
  assert.deepEqual([sound.passed, sound.warnings], [true, undefined], sound.summary);
});

const PLANS: Readonly<Record<string, Rules>> = {
  'a timer': (_, __, context) => void context.after('15m', 'draw'),
  'a timer that a timer sets': (_, command, { at, date }) => {
    at(date + 30 * 86_400_000, command === 'first' ? 'again' : 'draw');
  },
  'a yearly schedule beside a frequent one': (_, __, { schedule }) => {
    schedule('often', '* * * * * *', 'next');
    schedule('yearly', { cron: '0 0 1 7 *', missed: 'skip' }, 'draw');
  },
};

for (const [name, plan] of Object.entries(PLANS)) {
  test(`[KIT-696] ${name} fires after the end of the run`, async () => {
    const { summary, passed } = await run(
      bankWith((bank, command, context) => {
        if (command === 'draw') bank.sum = Math.random();
        else if (command !== 'next') plan(bank, command, context);
      }),
    );
    assert.equal(passed, false, summary);
    assert.match(summary, /apply calls Math\.random\(\)/);
  });
}

test('[KIT-697] errors, functions of the runtime and unfired timers are warnings', async () => {
  const suspect = bankWith((bank, command, context) => {
    if (command === 'first') bank.owner.name = 'frozen';
    bank.sum = Math.pow(1.05, context.index % 9) + Math.pow(2, context.index % 9);
    bank.sum += Math.log(2 + bank.sum);
    context.cancel(context.after('1m', 'never'));
  });
  const { passed, warnings = [], summary } = await run(suspect, { harmless: ['Math.log()'] });
  assert.deepEqual([passed, warnings.length], [true, 4], summary);
  assert.match(warnings[0]!, /machine bank threw.*TypeError: .*user-coverage\.test/);
  assert.match(warnings[1]!, /^apply calls Math\.pow\(\) at .*user-coverage\.test.*Node\.js$/);
  assert.match(warnings[2]!, /^no run fired any timer of machine bank/);
  assert.match(warnings[3]!, /^'first' never succeeded, and failed 1 time with invalid-command/);
  for (const warning of warnings) assert.ok(summary.includes(`warning: ${warning}`));
});

test('[KIT-697] `Intl` with a locale is a warning, also if its object is older', async () => {
  const [euros, names] = [new Intl.NumberFormat('de'), new Intl.Collator('de')];
  const formatting = bankWith((bank) => {
    bank.sum = euros.format(1e4).length + (1e4).toLocaleString('de').length;
    bank.sum += ['b', 'a'].toSorted(names.compare).length;
  });
  const { passed, warnings = [], summary } = await run(formatting);
  assert.equal(passed, true, summary);
  assert.deepEqual(
    warnings.map((warning) => /^apply calls (\S+) at .*Node\.js$/.exec(warning)?.[1]),
    ['numberFormat.format()', 'number.toLocaleString()', 'collator.compare()'],
  );
});

test('[KIT-697] failing timers and a migration that never ran are warnings', async () => {
  const untested = bankWith(
    (_, command, context) => {
      if (command === 'late') throw new Error('no such account');
      context.after('1h', 'late');
    },
    () => assert.fail('no such column'),
  );
  const { passed, warnings, summary } = await run(untested);
  assert.equal(passed, true, summary);
  assert.deepEqual(warnings, [
    'no command of any timer of machine bank succeeded: no such account',
    'no run migrated machine bank to version 2: give `earlier`',
  ]);
});
