/** The store of "Write a log store" passes the test that the page gives for it. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { lacks } from '../support/tools.ts';
import { inPackage } from './compile.ts';
import { blocksOf } from './pages.ts';

const PAGE = 'docs/developers/how-to/custom-log-store.md';
const TEST_FILE = 'one-file-store.test.js';
/** Each method, the lock, and power cuts. The other cases take a minute. */
const CHOSEN = String.raw`\[L([2-8]|1\d)\]|LOG-(11|19|36)|a power cut loses none`;
const skip = lacks('a C compiler for Linux');

/** Saves the page's two files, and runs the cases whose names match. */
function runSuite(names: string, edit = (text: string) => text) {
  return inPackage(async (cwd) => {
    for (const name of ['one-file-store.js', TEST_FILE]) {
      const listing = blocksOf(PAGE).find(({ text }) => text.startsWith(`// ${name}\n`));
      writeFileSync(join(cwd, name), edit(listing!.text));
    }
    const args = ['--test-reporter=tap', `--test-name-pattern=${names}`, TEST_FILE];
    const env = { ...process.env, NODE_TEST_CONTEXT: undefined };
    return spawnSync(process.execPath, args, { cwd, env, encoding: 'utf8' });
  });
}

test("[LOG-80] the manual's store passes the conformance suite", { skip }, async () => {
  const { status, stdout } = await runSuite(CHOSEN);
  assert.equal(status, 0, stdout);
  assert.ok(Number(/^# pass (\d+)/m.exec(stdout)?.[1]) >= 15, stdout);
});

test("[LOG-80] without its sync, the manual's store fails at a power cut", { skip }, async () => {
  const { stdout } = await runSuite('a power cut loses none', (text) =>
    text.replace('flush: true', ''),
  );
  assert.match(stdout, /^not ok .*a power cut loses none/m);
});
