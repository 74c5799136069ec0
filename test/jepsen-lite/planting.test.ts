/** Planted bugs patch compiled text, so a change of that text must fail `npm test`. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { mutants } from '../../jepsen-lite/mutants/index.ts';
import { plant } from '../../jepsen-lite/mutants/planting.ts';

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
