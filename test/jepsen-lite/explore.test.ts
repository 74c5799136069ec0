/** Exploring all orders: how many states there are, which bugs it finds, and what it says. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { settingOf, type Plan } from '../../jepsen-lite/exploration/budget.ts';
import { explore } from '../../jepsen-lite/exploration/explorer.ts';
import type { Mutant } from '../../jepsen-lite/mutants/mutant.ts';
import { mutants } from '../../jepsen-lite/mutants/index.ts';
import { inThird, thirdOf } from '../support/thirds.ts';
import { runJepsenLite } from './support/run-jepsen-lite.ts';

const COMPARE = fileURLToPath(new URL('support/compare-texts.js', import.meta.url));
const LIMITS = { ms: 3_600_000, bytes: 2 ** 30 };

/** What a budget reaches changes only with the core, or with what counts as a step. */
const SIZES: readonly (readonly [Plan, number])[] = [
  [{ isEmpty: true, timeouts: 1 }, 133],
  [{ commands: 1, slowWrites: 2 }, 114],
];
const LARGE_SIZES: typeof SIZES = [
  [{ timeouts: 1, commands: 1 }, 7261],
  [{ isEmpty: true, timeouts: 2 }, 43804],
  [{ timeouts: 1, commands: 1, crashes: 1 }, 58400],
];

async function checkSizes(sizes: typeof SIZES): Promise<void> {
  for (const [plan, states] of sizes) {
    const result = await explore(settingOf(plan), LIMITS);
    const { ended, finding } = result;
    const expected = { ended: 'all', finding: undefined, states };
    assert.deepEqual({ ended, finding, states: result.states }, expected, JSON.stringify(plan));
  }
}

test('[EXPLORE-1] small budgets have a fixed number of states, and the core passes', async () => {
  await checkSizes(SIZES);
});

test('[EXPLORE-1] larger budgets, too', inThird(3), async () => {
  await checkSizes(LARGE_SIZES);
});

/** Also explores with texts that leave out nothing. */
function compareTexts(plan: Plan): void {
  const output = execFileSync(process.execPath, [COMPARE, JSON.stringify(settingOf(plan))]);
  const { merged, apart, lost, invented } = JSON.parse(output.toString());
  assert.deepEqual({ lost, invented }, { lost: [], invented: [] });
  assert.ok(merged < apart, `${merged} of ${apart}`);
}

test('[EXPLORE-1] states that count as equal lead to the same situations', () => {
  compareTexts({ isEmpty: true, timeouts: 1, commands: 1 });
});

test('[EXPLORE-1] this holds for everything that may happen', inThird(1), () => {
  compareTexts({ timeouts: 1, commands: 1 });
  compareTexts({ isEmpty: true, timeouts: 1, commands: 1, reads: 1, slowWrites: 1 });
  compareTexts({ commands: 1, snapshots: 1, cuts: 1 });
  compareTexts({ changes: 1, cuts: 1 });
  compareTexts({ ticks: 3 });
});

interface ExploredMutant extends Mutant {
  readonly explored: Plan;
}

const explored = mutants.filter((one): one is ExploredMutant => one.explored !== undefined);
/** They need a read, a change of membership, a slow disk and a lease. */
const QUICK = ['17', '33', '34', '43'];

for (const mutant of thirdOf(explored)) {
  const isLong = !QUICK.includes(mutant.id);
  test(`[EXPLORE-2] explore finds planted bug ${mutant.id}`, async () => {
    const { finding, states } = await explore(settingOf(mutant.explored), LIMITS, { mutant });
    assert.notEqual(finding, undefined);
    assert.ok(isLong || states < 10_000, `${states} states`);
  });
}

test('[EXPLORE-2] without a bug, the same plans find nothing', inThird(2), async () => {
  const plans = new Map(explored.map((one) => [JSON.stringify(one.explored), one.explored]));
  for (const [text, plan] of plans) {
    const { finding } = await explore(settingOf(plan), { ...LIMITS, ms: 5_000 });
    assert.equal(finding, undefined, text);
  }
});

test('[EXPLORE-2] a violation is a list of steps that can be taken again', inThird(3), async () => {
  const flags = ['--mutant', '17', '--timeouts', '1', '--reads', '1'];
  const { code, stdout } = await runJepsenLite('explore', ...flags);
  assert.equal(code, 1);
  assert.match(stdout, /^violation of read-fresh: a serves a read at entry 1, though entry 2/);
  const steps = / --steps ([\d.]+)\n$/.exec(stdout)?.[1] ?? '';
  const again = await runJepsenLite('explore', ...flags, '--steps', steps);
  assert.equal(again.code, 0);
  const reported = stdout.split('\n').slice(1, -2).join('\n');
  assert.equal(again.stdout, `${reported}\n`);
  assert.match(reported, /\n +\d+  a is asked for a read\n +violation of read-fresh$/);
});

test('[EXPLORE-4] explore finds a cluster that never elects a leader', async () => {
  const { code, stdout } = await runJepsenLite('explore', '--mutant', '4');
  assert.match(stdout, /^violation of liveness: no leader emerges, though nothing goes wrong any/);
  assert.match(stdout, /\n +\d+  and so on\n +violation of liveness\n$/);
  assert.equal(code, 1);
});

test('[EXPLORE-3] explore says which orders were tried', inThird(1), async () => {
  const small = ['--timeouts', '1'];
  const all = await runJepsenLite('explore', ...small);
  assert.match(all.stdout, /^passed in all orders: \d+ states, /);
  assert.equal(all.code, 0);
  const some = await runJepsenLite('explore', ...small, '--surprises', '1');
  assert.match(some.stdout, /^passed in all orders with up to 1 surprise: /);
  assert.equal(some.code, 0);
  const late = await runJepsenLite('explore', '--commands', '9', '--time', '1ms');
  assert.match(late.stdout, /^no violation before the time was up, /);
  assert.equal(late.code, 3);
});

test('[EXPLORE-3] explore rejects with exit code 2 what it cannot do', async () => {
  for (const [flags, why] of [
    [['--crashes', '16'], '--crashes takes a whole number from 0 to 15'],
    [['--slow-writes', 'x'], '--slow-writes takes a whole number from 0 to 15'],
    [['--nodes', '6'], '--nodes takes at most 5'],
    [['--mutant', '27'], 'only src/raft is explored'],
    [['--file', 'my.json'], '--file needs --mutant'],
    [['--steps', 'a'], '--steps takes numbers with dots between them'],
  ] as const) {
    const { code, stderr } = await runJepsenLite('explore', ...flags);
    assert.ok(stderr.includes(why), stderr);
    assert.equal(code, 2);
  }
});
