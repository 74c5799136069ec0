/** A service changes its store after the upgrade, and is rolled back. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Build } from '../builds.ts';
import type { EmbeddedUpgradeOptions } from '../embedded/run.ts';
import type { Finding } from '../findings.ts';
import { runSteps, type NamedStep } from '../named-steps.ts';

const INSTANCE = "new FileLogStore({ path: 'own' })";
const INSIDE = "new FileLogStore({ path: 'inside/holdfast-log' })";

/** Resolves to the next count of a service, or to the code of its failed start. */
async function count(build: Build, cwd: string, data: string, store: string): Promise<string> {
  const entry = pathToFileURL(join(build.directory, 'dist/src/index.js')).href;
  const program = `import { FileLogStore, Holdfast } from '${entry}';
    const node = Holdfast.service('shop', { data: '${data}', store: ${store}, holdLevel: true });
    const counting = node.start().then(() => node.registry.increment('a', 1, { timeout: '1m' }));
    console.log(String(await counting.catch(({ code }) => code)));
    await node.stop();`;
  const args = ['--input-type=module', '-e', program];
  const options = { cwd, env: { PATH: process.env['PATH'] }, timeout: 120_000 };
  return (await promisify(execFile)(process.execPath, args, options)).stdout.trim();
}

export async function swapStores(
  { from, to, directory }: EmbeddedUpgradeOptions,
  report: (finding: Finding) => void,
): Promise<void> {
  const step = (build: Build, data: string, store: string, expected: string): NamedStep => [
    `${build.name} with the store ${store} gives ${expected}`,
    async () => assert.equal(await count(build, directory, data, store), expected),
  ];
  const steps = [
    step(from, 'plain', 'undefined', '1'),
    step(to, 'plain', "'sqlite'", '2'),
    step(from, 'plain', 'undefined', 'data-directory'),
    step(to, 'plain', "'file'", '3'),
    step(from, 'plain', 'undefined', '4'),

    step(from, 'apart', INSTANCE, '1'),
    step(to, 'apart', "'level'", 'configuration-mismatch'),
    step(to, 'apart', INSTANCE, '2'),
    step(to, 'apart', "'level'", '3'),
    step(from, 'apart', INSTANCE, 'corrupt-data'),

    step(from, 'inside', INSIDE, '1'),
    step(to, 'inside', "'level'", '2'),
    step(from, 'inside', INSIDE, 'data-directory'),
    step(to, 'inside', INSIDE, '3'),
  ];
  await runSteps(steps, report).finally(() => rmSync(directory, { recursive: true }));
}
