/** `real` and `crash-images` on a user's store, which is given as a module. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';
import { testInThirds } from '../support/thirds.ts';
import { lacks } from '../support/tools.ts';
import { MAIN } from './support/run-jepsen-lite.ts';

const test = testInThirds();
const COMPILES = { skip: lacks('a C compiler for Linux') };

const INDEX = new URL('../../src/index.js', import.meta.url).href;
const REFERENCE = new URL('../log-store/mutants/reference-store.js', import.meta.url);
/** A small correct store with a journal, as a module that runs from any directory. */
const SOURCE = readFileSync(REFERENCE, 'utf8')
  .replaceAll(/from ["'](\.[^"']+)["']/g, (_, path) => `from '${new URL(path, REFERENCE).href}'`)
  .replace(/^\/\/# sourceMappingURL.*/m, '');
const home = mkdtempSync(join(tmpdir(), 'holdfast-own-store-'));
after(() => rmSync(home, { recursive: true, force: true }));

/** Runs a command on the store of this source, and returns its exit code and all its output. */
function run(source: string, line: string): { status: number | null; text: string } {
  writeFileSync(join(home, 'store.mjs'), source);
  const options = { cwd: home, encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [MAIN, ...line.split(' ')],
    options,
  );
  return { status, text: stdout + stderr };
}

function edited(text: string | RegExp, replacement: string): string {
  const source = SOURCE.replace(text, replacement);
  assert.notEqual(source, SOURCE);
  return source;
}

const IMAGES = 'crash-images --images 16 --recorder library --store store.mjs';

test("[REAL-420] a user's store recovers from its crash images", COMPILES, () => {
  const { status, text } = run(SOURCE, IMAGES);
  assert.match(text, /store\.mjs: 16 of 16 images recovered/);
  assert.equal(status, 0);
});

test("[REAL-420] crash images find a user's store that does not sync", COMPILES, () => {
  const { status, text } = run(edited('await sync(this.#journal);', ''), IMAGES);
  assert.match(text, /operations acknowledged/);
  assert.equal(status, 1);
});

test(
  '[REAL-420] a store whose writes cannot be recorded is neither passed nor blamed',
  COMPILES,
  () => {
    const linked = edited(
      'this.#values.clear();',
      "$& fs.symlinkSync('x', join(this.#directory, 'l'));",
    );
    const { status, text } = run(linked, IMAGES);
    assert.match(text, /cannot test this store: 'l' is changed by .*holdfast\/conformance/);
    assert.equal(status, 3);
  },
);

test('[REAL-420] a module that cannot be tested is rejected with the remedy', () => {
  const memory = `import { MemoryLogStore } from '${INDEX}';
    export const createStore = () => new MemoryLogStore();
    export const later = async () => new MemoryLogStore();`;
  for (const [line, says] of [
    ['real --store store.mjs', /keeps no files in the directory.*holdfast\/conformance/],
    ['real --store store.mjs#later', /must return a LogStore, not a driver or a promise/],
    ['crash-images --store store.mjs#other', /exports no function other/],
    ['crash-images --store missing.mjs', /cannot load 'missing\.mjs'/],
    ['crash-images --store store.mjs --unsafe', /--unsafe is for the built-in stores/],
  ] as const) {
    const { status, text } = run(memory, line);
    assert.match(text, says);
    assert.equal(status, 2);
  }
});

test("[REAL-420] real processes run on a user's store, and say what they leave out", () => {
  const source = edited(
    'this.#values.clear();',
    "$& fs.appendFileSync('opened', `${this.#directory}\\n`);",
  );
  const { status, text } = run(
    source,
    'real --store store.mjs --time 2s --clients 2 --faults pause',
  );
  assert.equal(status, 0, text);
  assert.match(text, /left out: torn ends and the loss of a journal/);
  assert.match(text, /store: .+\n {2}checked: [^]*left out: power loss.*crash-images --store/);
  assert.equal(readFileSync(join(home, 'opened'), 'utf8').match(/\/[abc]$/gm)?.length, 3);
});
