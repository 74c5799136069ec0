/** The first program of the page "Replicas" runs its job once, also after a replica has stopped. */
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { test, type TestContext } from 'node:test';
import { promisify } from 'node:util';
import { freeRange } from '../support/ports.ts';
import { inPackage } from './compile.ts';
import { blocksOf } from './pages.ts';

const APP = 'const app = { close: async () => {}, listen: () => app };\n';

const [jobs, server] = blocksOf('docs/developers/tutorials/replicas.md').map(({ text }) => text);

for (const [whose, hasVariables] of [
  ['the page on one machine', false],
  ['the page in replicas', true],
] as const) {
  test(`the job of ${whose} runs once`, { timeout: 60_000 }, (context) =>
    runsOnce(context, hasVariables),
  );
}

async function runsOnce(context: TestContext, hasVariables: boolean) {
  const range = await freeRange();
  const quick = jobs!.replace("'*/10 * * * * *'", "'* * * * * *'");
  const variables = { HOLDFAST_DISCOVER: range, HOLDFAST_SECRET: randomBytes(32).toString('hex') };
  await inPackage(async (directory) => {
    writeFileSync(join(directory, 'holdfast.mjs'), quick);
    writeFileSync(join(directory, 'server.mjs'), APP + server);
    const env = { PATH: process.env['PATH'], ...(hasVariables && variables) };
    const children = ['a', 'b', 'c'].map((folder) => {
      const own = { ...env, HOLDFAST_DATA: hasVariables ? folder : 'data' };
      return spawn(process.execPath, ['server.mjs'], { cwd: directory, env: own });
    });
    context.after(() => children.forEach((child) => child.kill('SIGKILL')));
    const runs: string[] = [];
    const outputs = children.map(({ stdout }) => createInterface({ input: stdout }));
    for (const output of outputs) output.on('line', (line) => runs.push(line));
    const nextRunner = () =>
      Promise.race(outputs.map((output, i) => once(output, 'line').then(() => children[i]!)));
    const init = [resolve('bin/holdfast.js'), 'init', '--cluster', 'shop'];
    if (hasVariables) await promisify(execFile)(process.execPath, init, { env });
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
