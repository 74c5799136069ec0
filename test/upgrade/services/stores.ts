/** Short programs change their store or use a new call after the upgrade, and are rolled back. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { gte } from 'semver';
import type { Build } from '../builds.ts';
import type { EmbeddedUpgradeOptions } from '../embedded/run.ts';
import type { Finding } from '../findings.ts';
import { runSteps, type NamedStep } from '../named-steps.ts';

const FIRST_WITH_STORE_RECORD = '0.7.0';

const FUNCTION = '(path) => new FileLogStore({ path })';
const INSTANCE = "new FileLogStore({ path: 'own' })";
const HIDDEN = "new FileLogStore({ path: 'hidden' })";
const INSIDE = "new FileLogStore({ path: 'inside/holdfast-log' })";

const COUNT = "registry.increment('a', 1, { timeout: '1m' })";
const KEEP_TTL = "registry.put('a', 9, { keepTtl: true }).then((record) => record.ttlMs > 0)";
const WINDOW = "registry.get('c').then(() => registry.increment('c', 1, { ttl: '1h' }))";
const EXPIRE = "Promise.all(['a', 'b', 'a'].map((key) => registry.expire(key, '1h')))";

/** Resolves to the result of a service's call, or to the code of its failure. */
async function run(build: Build, cwd: string, options: string, call: string): Promise<string> {
  const entry = pathToFileURL(join(build.directory, 'dist/src/index.js')).href;
  const program = `import { FileLogStore, Holdfast } from '${entry}';
    const node = Holdfast.service('shop', { ${options} });
    const { registry } = node;
    const result = node.start().then(() => ${call});
    console.log(String(await result.catch(({ code }) => code)));
    await node.stop();`;
  const args = ['--input-type=module', '-e', program];
  const settings = { cwd, env: { PATH: process.env['PATH'] }, timeout: 120_000 };
  return (await promisify(execFile)(process.execPath, args, settings)).stdout.trim();
}

function stepMakers({ to, directory }: EmbeddedUpgradeOptions) {
  const step = (build: Build, data: string, store: string, expected: string): NamedStep => [
    `${build.name} with the store ${store} gives ${expected}`,
    async () => {
      const options = `data: '${data}', store: ${store}, holdLevel: true`;
      assert.equal(await run(build, directory, options, COUNT), expected);
    },
  ];
  const use = (call: string, holdLevel: boolean, expected: string): NamedStep => [
    `a new call with holdLevel ${holdLevel} gives ${expected}`,
    async () => {
      const options = `data: 'plain', holdLevel: ${holdLevel}`;
      assert.equal(await run(to, directory, options, call), expected);
    },
  ];
  return { step, use };
}

/** A release that reads no record of the store has all data after a swap, or fails. */
function stepsWithoutRecord(options: EmbeddedUpgradeOptions): NamedStep[] {
  const { from, to } = options;
  const { step, use } = stepMakers(options);
  return [
    step(from, 'script', HIDDEN, '1'),

    step(from, 'plain', 'undefined', '1'),
    step(to, 'plain', "'sqlite'", '2'),
    step(from, 'plain', 'undefined', 'data-directory'),
    step(to, 'plain', "'file'", '3'),
    step(from, 'plain', 'undefined', '4'),
    use(EXPIRE, false, 'true,false,true'),
    use(WINDOW, false, '1'),
    use(KEEP_TTL, true, 'invalid-command'),
    step(from, 'plain', 'undefined', '5'),
    use(KEEP_TTL, false, 'true'),

    step(from, 'apart', INSTANCE, '1'),
    step(to, 'apart', "'level'", 'configuration-mismatch'),
    step(to, 'apart', INSTANCE, '2'),
    step(to, 'apart', "'level'", '3'),
    step(from, 'apart', INSTANCE, 'corrupt-data'),

    step(from, 'inside', INSIDE, '1'),
    step(to, 'inside', "'level'", '2'),
    step(from, 'inside', INSIDE, 'data-directory'),
    step(to, 'inside', INSIDE, '3'),

    step(from, 'script', 'undefined', '1'),
    step(to, 'script', HIDDEN, '2'),
    step(to, 'script', "'level'", '3'),
  ];
}

/** Each build finds the data wherever the other has put them. */
function stepsWithRecord(options: EmbeddedUpgradeOptions): NamedStep[] {
  const { from, to } = options;
  const { step } = stepMakers(options);
  const round = (one: Build, other: Build, name: string): NamedStep[] => [
    step(one, `${name}-plain`, 'undefined', '1'),
    step(other, `${name}-plain`, "'sqlite'", '2'),
    step(one, `${name}-plain`, 'undefined', '3'),

    step(one, `${name}-apart`, `new FileLogStore({ path: '${name}' })`, '1'),
    step(other, `${name}-apart`, "'level'", '2'),
    step(one, `${name}-apart`, `new FileLogStore({ path: '${name}' })`, '3'),

    step(one, `${name}-function`, FUNCTION, '1'),
    step(other, `${name}-function`, 'undefined', '2'),
    step(other, `${name}-function`, FUNCTION, '3'),
  ];
  return [...round(from, to, 'upgrade'), ...round(to, from, 'rollback')];
}

export async function swapStores(
  options: EmbeddedUpgradeOptions,
  report: (finding: Finding) => void,
): Promise<void> {
  const hasRecord = gte(options.version, FIRST_WITH_STORE_RECORD);
  const steps = hasRecord ? stepsWithRecord(options) : stepsWithoutRecord(options);
  await runSteps(steps, report).finally(() => rmSync(options.directory, { recursive: true }));
}
