/** The conformance suite kills the mutants of a reference store as `mutants/README.md` says. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { messageOf } from '../../src/base/index.ts';
import { testLogStore } from '../../src/log-store/conformance/index.ts';
import { skipFileWithout } from '../support/tools.ts';
import { thirdOf } from '../support/thirds.ts';
import { mutants, referenceSource } from './mutants/mutate.ts';

skipFileWithout('a C compiler for Linux');

/** The cases that are tried, in this order, by their names in the table. */
const CASES = {
  'power cut': /a power cut/,
  kill: /kill at any system call/,
  'short or failed call': /a short write/,
  'flipped bit': /between two records/,
  restart: /recovered after a kill/,
};
/** Names a method of the store and a file, or else the offset of a flipped bit. */
const MESSAGE = /^(?=.*\b(open|write|store\w+|deleteRange|saveSnapshot)\(|.*byte \d+ of).*'[^']+'/s;

const rows = readFileSync('test/log-store/mutants/README.md', 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('| '))
  .slice(1)
  .map((line) => line.slice(2, -2).split(' | '));
const table = new Map(rows.map(([name, verdict]) => [name!, verdict!]));

// The thousands of syncs of this test need no real disk.
const home = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'holdfast-mutants-'));
const { TMPDIR = tmpdir() } = process.env;
after(() => rmSync(home, { recursive: true, force: true }));

type Case = (context?: { diagnostic(text: string): void }) => Promise<void>;

/** Returns a function that finds a case of the suite for the store with this source. */
async function suiteFor(source: string): Promise<(pattern: RegExp) => Case> {
  const module = pathToFileURL(join(mkdtempSync(join(home, 'store-')), 'store.mjs'));
  writeFileSync(module, source);
  const cases: { name: string; run: Case }[] = [];
  const { createStore: create } = await import(module.href);
  testLogStore({ test: (name, run) => cases.push({ name, run }), create, module, long: false });
  return (pattern) => cases.find(({ name }) => pattern.test(name))!.run;
}

/** Returns the name of the first case that fails. */
async function killerOf(source: string): Promise<string | undefined> {
  const find = await suiteFor(source);
  for (const [killer, pattern] of Object.entries(CASES)) {
    const run = find(pattern);
    const message = await run().then(() => undefined, messageOf);
    if (message === undefined) continue;
    assert.match(message, MESSAGE);
    return killer;
  }
  return undefined;
}

test('[LOG-22] the table lists exactly the mutants of the reference store', () => {
  assert.deepEqual(
    rows.map(([name]) => name),
    mutants().map(({ name }) => name),
  );
});

describe('[LOG-22] mutants of the reference store', { concurrency: 4 }, () => {
  before(() => void (process.env['TMPDIR'] = home));
  after(() => void (process.env['TMPDIR'] = TMPDIR));
  test('the reference store itself passes', async () => {
    assert.equal(await killerOf(referenceSource()), undefined);
  });
  test('[LOG-35] a store that serves recovered data without syncing them fails', async () => {
    const source = referenceSource().replace(/kind = .*/, '$& syncsAtOpen = true;');
    await assert.rejects(
      (await suiteFor(source))(CASES.restart)(),
      /killed before fsync of '\d+\.journal'.* power cut after open\(\) had resolved.* instead of/,
    );
  });
  test('a store with relative and absolute symbolic links passes', async () => {
    const linked = `const real = join(this.#directory, 'real');
      const between = join(this.#directory, 'between');
      fs.mkdirSync(real, { recursive: true });
      for (const link of [between, this.#snapshots]) fs.rmSync(link, { force: true });
      fs.symlinkSync(real, between);
      fs.symlinkSync('between', this.#snapshots);`;
    const source = referenceSource().replace(/fs\.mkdirSync\(.*/, linked);
    assert.notEqual(source, referenceSource());
    await (await suiteFor(source))(CASES['power cut'])();
  });
  for (const { name, source } of thirdOf(mutants())) {
    test(name, async () => {
      const verdict = table.get(name) ?? 'a row in the table';
      assert.equal(await killerOf(source), /^survives: .{40}/.test(verdict) ? undefined : verdict);
    });
  }
});

// This store blocks the event loop, which would use up the deadlines of concurrent cases.
describe('a store that writes through another process', () => {
  before(() => void (process.env['TMPDIR'] = home));
  after(() => void (process.env['TMPDIR'] = TMPDIR));
  test('[LOG-34] a pass names the files whose writes the suite could not see', async () => {
    const imports = `import { execFileSync } from 'node:child_process';\n`;
    const elsewhere = `execFileSync('sh', ['-c', flags === 'a' ? 'cat >>$0' : 'cat >$0', path], {
      input: bytes,
    }); return;`;
    const source = referenceSource()
      .replace(/function write\(.*/, (head) => `${head} ${elsewhere}`)
      .replace(/function sync\(.*/, '$& return;');
    const said: string[] = [];
    const find = await suiteFor(imports + source);
    await find(CASES['power cut'])({ diagnostic: (text) => said.push(text) });
    assert.match(said.join(), /^not tested: whether the store syncs .*'1\.journal'/);
  });
});
