/** CI leaves out no test file, and no scenario for good. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { inThird, testInThirds, thirdOf, THIRDS } from '../support/thirds.ts';

const RUNS_OF_CI = [[], ['--long', '--real'], ['--long', '--simulated'], ['--extremes']];

function withThird<T>(third: number | string, read: () => T): T {
  const before = process.env['TEST_THIRD'] ?? '';
  process.env['TEST_THIRD'] = String(third);
  try {
    return read();
  } finally {
    process.env['TEST_THIRD'] = before;
  }
}

test('CI runs each test file once', () => {
  const listed = RUNS_OF_CI.flatMap((flags) => {
    const args = ['test/run.mjs', '--list', '--quick', ...flags];
    return execFileSync(process.execPath, args, { encoding: 'utf8' }).trim().split('\n');
  });
  const all = readdirSync('test', { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.test.ts'))
    .map((name) => `test/${name}`);
  assert.deepEqual(listed.toSorted(), all.toSorted());
});

test('each scenario belongs to one third, and all run without a choice', () => {
  const scenarios = ['a', 'b', 'c', 'd', 'e'];
  const chosen = [...THIRDS, ''].map((third) =>
    withThird(third, () => thirdOf(scenarios).join('')),
  );
  assert.deepEqual(chosen, ['ad', 'be', 'c', 'abcde']);
  for (const own of THIRDS) {
    const running = [...THIRDS, ''].filter((third) => !withThird(third, () => inThird(own).skip));
    assert.deepEqual(running, [own, '']);
  }
  assert.throws(() => withThird(4, () => thirdOf(scenarios)), /set it to 1, 2 or 3/);
});

function runningTests(): string {
  let names = '';
  const one = testInThirds((name, { skip }) => skip || (names += name));
  for (const name of 'abcd') one(name, () => undefined);
  one('e', { skip: 'it lacks a tool' }, () => undefined);
  return names;
}

test('a file that divides its tests runs each in one third, unless the test itself skips', () => {
  const chosen = [...THIRDS, ''].map((third) => withThird(third, runningTests));
  assert.deepEqual(chosen, ['ad', 'b', 'c', 'abcd']);
});
