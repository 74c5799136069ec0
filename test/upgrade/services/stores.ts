/** Short programs change their store after the upgrade, and are rolled back. */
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

const FUNCTION = '(path) => new FileLogStore({ path })';
const COUNT = "registry.increment('a', 1, { timeout: '1m' })";

/** Resolves to the result of a service's call, or to the code of its failure. */
async function run(build: Build, cwd: string, options: string): Promise<string> {
  const entry = pathToFileURL(join(build.directory, 'dist/src/index.js')).href;
  const program = `import { FileLogStore, Holdfast } from '${entry}';
    const node = Holdfast.service('shop', { ${options} });
    const { registry } = node;
    const result = node.start().then(() => ${COUNT});
    console.log(String(await result.catch(({ code }) => code)));
    await node.stop();`;
  const args = ['--input-type=module', '-e', program];
  const settings = { cwd, env: { PATH: process.env['PATH'] }, timeout: 120_000 };
  return (await promisify(execFile)(process.execPath, args, settings)).stdout.trim();
}

/** Each build finds the data wherever the other has put them. */
function stepsOf({ from, to, directory }: EmbeddedUpgradeOptions): NamedStep[] {
  const step = (build: Build, data: string, store: string, expected: string): NamedStep => [
    `${build.name} with the store ${store} gives ${expected}`,
    async () => {
      const options = `data: '${data}', store: ${store}, holdLevel: true`;
      assert.equal(await run(build, directory, options), expected);
    },
  ];
  const round = (one: Build, other: Build, name: string): NamedStep[] => {
    const own = `new FileLogStore({ path: '${name}' })`;
    // The older release begins each cluster, since a new one has the newest level.
    return [
      step(from, `${name}-plain`, 'undefined', '1'),
      step(one, `${name}-plain`, 'undefined', '2'),
      step(other, `${name}-plain`, "'sqlite'", '3'),
      step(one, `${name}-plain`, 'undefined', '4'),

      step(from, `${name}-apart`, own, '1'),
      step(one, `${name}-apart`, own, '2'),
      step(other, `${name}-apart`, "'level'", '3'),
      step(one, `${name}-apart`, own, '4'),

      step(from, `${name}-function`, FUNCTION, '1'),
      step(one, `${name}-function`, FUNCTION, '2'),
      step(other, `${name}-function`, 'undefined', '3'),
      step(other, `${name}-function`, FUNCTION, '4'),
    ];
  };
  return [...round(from, to, 'upgrade'), ...round(to, from, 'rollback')];
}

export async function swapStores(
  options: EmbeddedUpgradeOptions,
  report: (finding: Finding) => void,
): Promise<void> {
  const steps = stepsOf(options);
  await runSteps(steps, report).finally(() => rmSync(options.directory, { recursive: true }));
}
