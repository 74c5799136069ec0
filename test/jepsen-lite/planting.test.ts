/** Planted bugs patch compiled text, so a change of that text must fail `npm test`. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  bundledCode,
  bundledPattern,
  changeBundled,
} from '../../jepsen-lite/mutants/bundled-modules.ts';
import { mutants } from '../../jepsen-lite/mutants/index.ts';
import { editsOf } from '../../jepsen-lite/mutants/mutant.ts';
import { plant } from '../../jepsen-lite/mutants/planting.ts';
import { WITH_BUNDLE } from '../support/bundle.ts';

const KEYWORDS = /\b(import|export|async|const|function|class)\b/g;
const variablesIn = (code: string): Set<string> => new Set(code.match(/(?<![\w$#]|[^.]\.)[\w$]+/g));

/** Prints which of the sources on its standard input are not valid modules. */
const PARSE = `
import { readFileSync } from 'node:fs';
import { SourceTextModule } from 'node:vm';
for (const { id, source } of JSON.parse(readFileSync(0, 'utf8'))) {
  try { new SourceTextModule(source); } catch (error) { console.log(id + ': ' + error.message); }
}`;

test('[KIT-7] every mutant can be planted in this build, and the result parses', async () => {
  const sources: { readonly id: string; readonly source: string }[] = [];
  for (const mutant of mutants) {
    const planted = Object.values(await plant(mutant));
    for (const source of planted) sources.push({ id: mutant.id, source });
  }
  const flags = ['--no-warnings', '--experimental-vm-modules', '--input-type=module'];
  const input = JSON.stringify(sources);
  const { stdout, status } = spawnSync(process.execPath, [...flags, '-e', PARSE], { input });
  assert.equal(stdout.toString(), '');
  assert.equal(status, 0);
});

test('[KIT-7] every mutant can be planted in the bundle, with its names', WITH_BUNDLE, () => {
  for (const { file, text, replacement } of mutants.flatMap(editsOf)) {
    const source = readFileSync(`dist/${file}`, 'utf8');
    const heads = source.match(/^import \{.*\}|^(export )?(async )?(const|function|class) \w+/gm);
    const shared = variablesIn((heads ?? []).join().replaceAll(KEYWORDS, ''));
    let module = '';
    changeBundled({}, `${file}\n`, (found) => (module = found));
    assert.equal(module.match(bundledPattern(text))?.length, 1, `${file}: ${text}`);
    const known = variablesIn(module);
    const used = [...variablesIn(bundledCode(replacement, module))];
    const unknown = used.filter((name) => shared.has(name) && !known.has(name));
    assert.deepEqual(unknown, [], `${file}: ${replacement}`);
  }
});

test('[KIT-7] an edit follows the names and the indentation of the bundle', () => {
  const module = 'if (a.limit > limit$2)\n\tnode_fs.rmSync(a);';
  assert.match(module, bundledPattern('> limit)\n    // Too large.\n    rmSync(a)'));
  assert.equal(
    bundledCode("rmSync({ limit: a.limit, ...limit }, 'limit')", module),
    "node_fs.rmSync({ limit: a.limit, ...limit$2 }, 'limit')",
  );
});
