/** Follows the README in a project of each package manager. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const README = readFileSync(new URL('../../README.md', import.meta.url), 'utf8');
const [PROGRAM, ...SWAPS] = Array.from(README.matchAll(/^```js\n(.*?)^```/gms), ([, code]) => code);
const DRIVERS = Array.from(README.matchAll(/`npm install (\S+@\d+)`/g), ([, driver]) => driver);

/**
 * Runs the first program twice, and then once on each other store.
 * @param node runs a file of the project and returns what it prints
 */
export async function checkFirstProgram(project, node) {
  const swapped = SWAPS.map((line) => PROGRAM.replace(/^const node = .*\n/m, line));
  assert.equal(swapped.length, 2, 'the README swaps the store twice');
  for (const [index, program] of [PROGRAM, PROGRAM, ...swapped].entries()) {
    writeFileSync(join(project, 'first.mjs'), program);
    assert.match(await node('first.mjs'), new RegExp(`^run ${index + 1}$`, 'm'));
  }
}

/** Installs pnpm and Yarn, and returns the commands and the files of each package manager. */
async function packageManagers(run, tools) {
  mkdirSync(tools);
  writeFileSync(join(tools, 'package.json'), '{ "allowScripts": { "pnpm": true } }\n');
  await run(tools, 'npm', 'install', 'pnpm@12', '@yarnpkg/cli-dist@4');
  const registry = (await run(tools, 'npm', 'config', 'get', 'registry', '--silent')).trim();
  const pnpm = join(tools, 'node_modules/.bin/pnpm');
  const yarn = join(tools, 'node_modules/.bin/yarn');
  const yarnSettings = {
    npmRegistryServer: registry,
    globalFolder: join(tools, 'yarn'),
    enableTelemetry: false,
  };
  return {
    npm: { add: ['npm', 'install'], exec: ['npx'], files: {} },
    pnpm: {
      add: [pnpm, 'add', '--registry', registry, '--store-dir', join(tools, 'store')],
      exec: [pnpm, 'exec'],
      files: { 'pnpm-workspace.yaml': 'allowBuilds: { classic-level: true }' },
    },
    "Yarn's Plug'n'Play": {
      add: [yarn, 'add'],
      exec: [yarn],
      node: [yarn, 'node'],
      files: { 'yarn.lock': '', '.yarnrc.yml': JSON.stringify(yarnSettings) },
    },
  };
}

/**
 * @param run runs a command in a folder and returns what it prints
 * @param tarball the packed package
 */
export async function checkReadme(run, directory, tarball) {
  assert.equal(DRIVERS.length, 2, 'the README installs two drivers');
  const managers = await packageManagers(run, join(directory, 'managers'));
  for (const [name, { add, exec, node = ['node'], files }] of Object.entries(managers)) {
    const project = join(directory, `readme-${/\w+/.exec(name)[0]}`);
    mkdirSync(project);
    for (const [file, text] of Object.entries({ 'package.json': '{}', ...files })) {
      writeFileSync(join(project, file), text);
    }
    await run(project, ...add, `holdfast@file:${tarball}`, ...DRIVERS);
    await checkFirstProgram(project, (file) => run(project, ...node, file));
    assert.match(await run(project, ...exec, 'holdfast', '--help'), /Usage: holdfast/);
    await run(project, ...exec, 'jepsen-lite', 'simulate', '--seeds', '1', '--time', '2s');
    await run(project, ...exec, 'jepsen-lite', 'mutants', '--only', '6', '--no-shrink');
    console.log(`readme: works with ${name}`);
  }
}
