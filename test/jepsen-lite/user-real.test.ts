/** `runReal`: real processes from a test. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after } from 'node:test';
import { pathToFileURL } from 'node:url';
import { readHistory, runReal } from '../../jepsen-lite/index.ts';
import { testInThirds } from '../support/thirds.ts';

const test = testInThirds();
const folder = mkdtempSync(join(tmpdir(), 'holdfast-run-real-'));
after(() => rmSync(folder, { recursive: true, force: true }));

const small = { time: '1s', nodes: 2, clients: 2 } as const;

function moduleOf(name: string, source: string): URL {
  writeFileSync(join(folder, name), source);
  return pathToFileURL(join(folder, name));
}

test("[REAL-670] a sound state machine passes on a user's store", async () => {
  const library = new URL('../../src/index.js', import.meta.url).href;
  const source = `import { FileLogStore } from '${library}';
    export const createOwn = (directory) => new FileLogStore({ path: directory + '/log' });`;
  const store = new URL('#createOwn', moduleOf('store.mjs', source));
  const machine = new URL('./support/stock-test.js', import.meta.url);
  const report = join(folder, 'reports', 'run.html');
  const result = await runReal({ ...small, time: '3s', machine, store, report });
  const { passed, runs, summary, failure } = result;
  assert.deepEqual([passed, runs, failure], [true, 1, undefined], summary);
  assert.match(summary, /^seed 1, yours: passed, [^]*\n {2}store: .*store\.mjs#createOwn\n/);
  assert.match(readFileSync(report, 'utf8'), /<html/);
});

test('[REAL-670] the runs stop at the first violation, whose history is saved', async (t) => {
  const machine = new URL('./support/broken-queue.js', import.meta.url);
  const result = await runReal({ ...small, machine, store: 'file', seeds: '4..6' });
  const { passed, runs, summary, failure } = result;
  assert.ok(failure, summary);
  t.after(() => rmSync(dirname(failure.path), { recursive: true }));
  assert.deepEqual([passed, runs, failure.seed], [false, 1, 4]);
  assert.equal(failure.violation.check, 'state-equal', summary);
  assert.match(summary, /\n {2}Cause: [^]*a similar run: npx jepsen-lite real --seed 4 /);
  assert.equal((await readHistory(failure.path)).length, failure.record.history.length);
});

test('[REAL-670] invalid options and modules are rejected before a process starts', async () => {
  const empty = moduleOf('empty.mjs', '');
  const rejected: readonly (readonly [RegExp, object])[] = [
    [/^runReal: machine: the URL of a file, such as new URL/, { machine: 'test.js' }],
    [/^runReal: .*shrink/, { shrink: 0 }],
    [/^runReal: nodes: a whole number from 1 to 9/, { nodes: 0 }],
    [/^runReal: store is one of sqlite, level, file, .*not 'memory'/, { store: 'memory' }],
    [/empty\.mjs' has no default export/, { machine: empty }],
    [/empty\.mjs' exports no function createStore/, { store: empty }],
    [/^cannot load .*absent\.js/, { machine: new URL('absent.js', empty) }],
  ];
  for (const [message, options] of rejected) {
    await assert.rejects(runReal(options), { code: 'invalid-argument', message });
  }
});

test('[REAL-670] the module that calls runReal is rejected as its machine', async () => {
  const kit = new URL('../../jepsen-lite/index.js', import.meta.url).href;
  const source = `import { runReal } from '${kit}';
    export const start = () => runReal({ machine: new URL(import.meta.url) });`;
  const { start } = await import(moduleOf('both.mjs', source).href);
  await assert.rejects(start(), /machine is the module that calls runReal/);
});
