/** The listings of the page "Test your use of locks" fail and pass as the page says. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { simulate, type RegistryTest, type RunsResult } from '../../jepsen-lite/index.ts';
import { IS_QUICK } from '../support/forms.ts';
import { inThird } from '../support/thirds.ts';
import { inPackage } from './compile.ts';
import { blocksOf } from './pages.ts';

const blocks = blocksOf('docs/fault-testing/your-locks.md');
const listings = (name: string): string[] =>
  blocks.map(({ text }) => text).filter((text) => text.startsWith(`// ${name}\n`));
const [unfenced = '', fenced = ''] = listings('counter.js');
const isLong = process.env.HOLDFAST_LONG === '1' && !IS_QUICK;
/** A longer sweep: `LOCK_SEEDS=1..500 TEST_TIMEOUT_S=0 node test/run.mjs test/docs/your-locks`. */
const seeds = process.env.LOCK_SEEDS ?? (isLong ? '2..6' : '3');

function withListings<T>(counter: string, work: (directory: string) => T | Promise<T>): Promise<T> {
  return inPackage((directory) => {
    writeFileSync(join(directory, 'counter.js'), counter);
    for (const name of ['counter-test.js', 'steps-test.js']) {
      writeFileSync(join(directory, name), listings(name)[0]!);
    }
    return work(directory);
  });
}

function run(name: string, counter: string, chosen: string): Promise<RunsResult> {
  return withListings(counter, async (save) => {
    const module = (await import(pathToFileURL(join(save, name)).href)) as {
      default: RegistryTest;
    };
    return await simulate({ ...module.default, seeds: chosen, shrink: 0, save });
  });
}

test('[KIT-652] the test file of the page finds the lost update', async () => {
  const program = listings('counter.test.js')[0]!;
  const { status, stdout } = await withListings(unfenced, (cwd) => {
    const quick = program.replace("report: 'run.html'", "$&, seeds: '2..6', shrink: 0, save: '.'");
    assert.notEqual(quick, program);
    writeFileSync(join(cwd, 'counter.test.js'), quick);
    const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
    return spawnSync(process.execPath, ['counter.test.js'], { cwd, env, encoding: 'utf8' });
  });
  assert.equal(status, 1, stdout);
  assert.match(stdout, /yours: violation of check: \d+ was written twice/);
});

test('[KIT-652] a look at the signal does not fix the counter', inThird(2), async () => {
  const careful = unfenced
    .replace('async () =>', 'async ({ signal }) =>')
    .replace('await database.write', 'signal.throwIfAborted(); $&');
  assert.match(careful, /\{ signal \}[^]*throwIfAborted/);
  const { failure, summary } = await run('counter-test.js', careful, '2..20');
  assert.match(failure?.violation.message ?? '', /was written twice/, summary);
});

for (const name of ['counter-test.js', 'steps-test.js']) {
  test(`[KIT-651] the correct holder of ${name} passes, although it loses locks`, async () => {
    const { passed, lostLocks, warnings, summary } = await run(name, fenced, seeds);
    assert.ok(passed && lostLocks && !warnings, summary);
  });
}
