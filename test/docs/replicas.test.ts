/** The first program of the page "Replicas" runs its job once, also after a replica has stopped. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test, type TestContext } from 'node:test';
import { freeRange } from '../support/ports.ts';
import { inPackage } from './compile.ts';
import { blocksOf } from './pages.ts';

const APP = 'const app = { close: async () => {}, listen: () => app };\n';

const listings = (page: string) => blocksOf(page).map(({ text }) => text);
const present = listings('docs/developers/tutorials/replicas.md');
const of5 = listings('test/docs/earlier/replicas.md');
const of4 = [listings('test/docs/earlier/listings.md')[1]!, of5[1]!];

for (const [whose, program, hasVariables] of [
  ['the page on one machine', present, false],
  ['the page in replicas', present, true],
  ['release 0.5.0', of5, false],
  ['release 0.4.0', of4, false],
] as const) {
  test(`the job of ${whose} runs once`, { timeout: 60_000 }, (context) =>
    runsOnce(context, program, hasVariables),
  );
}

async function runsOnce(context: TestContext, [jobs, server]: string[], hasVariables: boolean) {
  const range = await freeRange();
  const quick = jobs!
    .replace('local:7521-7529', range)
    .replace("'*/10 * * * * *'", "'* * * * * *'");
  const variables = { HOLDFAST_DISCOVER: range, HOLDFAST_SECRET: randomBytes(32).toString('hex') };
  await inPackage(async (directory) => {
    for (const name of ['jobs.mjs', 'holdfast.mjs']) writeFileSync(join(directory, name), quick);
    writeFileSync(join(directory, 'server.mjs'), APP + server);
    const env = {
      PATH: process.env['PATH'],
      ...(hasVariables ? variables : { HOLDFAST_DATA: 'data' }),
    };
    const children = [1, 2, 3].map(() =>
      spawn(process.execPath, ['server.mjs'], { cwd: directory, env }),
    );
    context.after(() => children.forEach((child) => child.kill('SIGKILL')));
    const runs: string[] = [];
    const outputs = children.map(({ stdout }) => createInterface({ input: stdout }));
    for (const output of outputs) output.on('line', (line) => runs.push(line));
    const nextRunner = () =>
      Promise.race(outputs.map((output, i) => once(output, 'line').then(() => children[i]!)));
    await nextRunner();
    const first = await nextRunner();
    first.kill('SIGTERM');
    assert.deepEqual(await once(first, 'close'), [0, null]);
    assert.notEqual(await nextRunner(), first);
    assert.match(runs[0]!, /^runs report[ :]\S+$/);
    assert.deepEqual(runs, [...new Set(runs)]);
    await Promise.all(children.map(async (child) => child.kill('SIGKILL') && once(child, 'close')));
  });
}
