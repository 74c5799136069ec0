/** The examples in the API's comments are right. `api-context.ts` has the names that they use. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { Holdfast, MemoryLogStore } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { CONTEXT, exportsAsGlobals, MODULES } from './api-context.ts';
import { apiExamples, examplesOf, typeScript } from './api-examples.ts';
import { inPackage, typeFaults } from './compile.ts';

test('every example compiles in strict TypeScript', async () => {
  const examples = apiExamples();
  assert.ok(examples.length > 70, `only ${examples.length} examples were found`);
  const modules = { ...MODULES, CONTEXT, exports: await exportsAsGlobals() };
  const context = Object.entries(modules).map(([page, text]) => typeScript(page, 1, text));
  const faults = await inPackage((directory) => typeFaults(directory, [...examples, ...context]));
  assert.deepEqual(faults, []);
});

test('the example of hashTree.compare works with 5,000 keys', { timeout: 120_000 }, async (t) => {
  const [a = '', b = ''] = await freeAddresses(2);
  const start = (id: string) =>
    Holdfast.start({ id, peers: { a, b }, store: new MemoryLogStore() });
  const nodes = await Promise.all([start('a'), start('b')]);
  t.after(() => Promise.all(nodes.map((node) => node.stop())));
  const [{ registry }] = nodes;
  for (let group = 0; group < 10; group++) {
    await Promise.all(Array.from({ length: 500 }, (_, i) => registry.put(`k/${group}/${i}`, 'v')));
  }
  const examples = examplesOf('src/client/api/hash-trees.ts');
  const example = examples.find(({ text }) => text.includes('.compare'))!;
  const body = example.text.replace('<KeyDifference[]>', '');
  const printed: string[] = [];
  await inPackage(async (directory) => {
    const file = join(directory, 'example.mjs');
    writeFileSync(file, `export async function run(registry, console) {\n${body}}`);
    const { run } = await import(pathToFileURL(file).href);
    await run(registry, { log: (line: string) => printed.push(line) });
  });
  assert.deepEqual(printed, ['0 keys differ']);
});
