/** The first program of the page "Replicas" runs its job once, also after a replica has stopped. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test, type TestContext } from 'node:test';
import { freeRange } from '../support/ports.ts';
import { inPackage } from './compile.ts';
import { blocksOf } from './pages.ts';

const APP = 'const app = { close: async () => {} };\n';

const PAGE = 'docs/developers/tutorials/replicas.md';
const [present = '', server = ''] = blocksOf(PAGE).map(({ text }) => text);
const earlier = blocksOf('test/docs/earlier/listings.md')[1]!.text;

for (const [whose, jobs] of [
  ['the page', present],
  ['release 0.4.0', earlier],
] as const) {
  test(`the job of ${whose} runs once`, { timeout: 60_000 }, (context) => runsOnce(context, jobs));
}

async function runsOnce(context: TestContext, jobs: string): Promise<void> {
  const quick = jobs
    .replace('local:7521-7529', await freeRange())
    .replace("'*/10 * * * * *'", "'* * * * * *'");
  await inPackage(async (directory) => {
    writeFileSync(join(directory, 'jobs.mjs'), quick);
    writeFileSync(join(directory, 'server.mjs'), APP + server);
    const children = [1, 2, 3].map(() =>
      spawn(process.execPath, ['server.mjs'], { cwd: directory }),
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
  });
}
