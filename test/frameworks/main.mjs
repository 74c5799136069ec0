/**
 * `npm run test:frameworks [-- NAME ...] [OPTIONS]`: installs the packed package into real
 * projects, which are made from the listings of their pages. The frameworks and their Node.js
 * come from the npm registry. `--verbose` shows all output, and `--keep` keeps all files.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, before, describe, test } from 'node:test';
import { parseArgs } from 'node:util';
import { installNode } from '../../dist/bench/other-node.js';
import { withoutTimingWarnings } from '../../dist/test/docs/timing-warnings.js';
import { thirdOf } from '../../dist/test/support/thirds.js';
import { FRAMEWORKS, NEST_11 } from './frameworks.mjs';
import { killCommands, Project } from './project.mjs';

const NODE = '24.24.0';
const INSTALL = 'npm install --prefer-offline --ignore-scripts --no-audit --no-fund';
/** The test takes about 1 s. Beside other suites, it can exceed the default of 5 s. */
const JEST_TIMEOUT = '--testTimeout=60000';
const THREE_RUNS = /(?:report v\d ends[^]*){3}/;
const COUNT_ROUTE = `import { node } from '@/lib/holdfast';
export async function POST() {
  console.log('count', await node.registry.increment('count'), 'in', node.status().node?.store);
  return new Response();
}`;

const flag = { type: 'boolean' };
const options = { verbose: flag, keep: flag };
const { values, positionals } = parseArgs({ options, allowPositionals: true });
const known = Object.keys(FRAMEWORKS);
if (positionals.some((name) => !known.includes(name))) {
  const flags = '[--verbose] [--keep]';
  console.error(`usage: npm run test:frameworks -- [${known.join(' | ')}] ${flags}`);
  process.exit(2);
}

const directory = mkdtempSync(join(tmpdir(), 'holdfast-frameworks-'));
process.once('exit', () => {
  killCommands();
  if (values.keep) console.log(`the projects are in ${directory}`);
  else rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
});
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));

const nodeHome = installNode(NODE, join(directory, 'node'));
// Without scripts, since `prepack` would delete the build that other suites are using.
const pack = ['pack', '--silent', '--ignore-scripts', '--pack-destination', directory];
const tarball = join(directory, execFileSync('npm', pack, { encoding: 'utf8' }).trim());

/** Starts a server, and resolves when it responds and a job has just begun. */
async function serve(project, line) {
  const server = await project.start(line);
  await server.loadPage();
  await server.prints(/report v\d begins/);
  return server;
}

/** Asserts that the job goes on, in this version, and that the screen shows nothing else. */
async function assertOnlyRuns(server, version) {
  await server.prints(/report v\d ends/);
  const lines = (await server.prints(THREE_RUNS)).trim().split('\n');
  const others = lines.filter((line) => !line.startsWith(`report ${version} `));
  assert.deepEqual(withoutTimingWarnings(others.map((line) => `${line}\n`).join('')), '');
}

async function checkEdits(project, { dev, shop }) {
  const server = await serve(project, dev);
  assert.ok((await server.request('POST', '/import')) < 300, server.output);
  for (const version of ['v2', 'v3']) {
    project.edit(shop, /report v\d/, `report ${version}`);
    await server.prints(new RegExp(`report ${version} ends`), () => server.loadPage());
    assert.ok((await server.request('POST', '/import')) < 300, server.output);
    await assertOnlyRuns(server, version);
  }
  server.signalGroup('SIGINT');
  await server.ended();
  server.assertQuiet();
}

/** For a framework that reloads its modules in one process. */
async function checkRename(project, { dev }) {
  project.append('.env', 'HOLDFAST_DATA=data');
  const server = await serve(project, dev);
  try {
    assert.ok(existsSync(join(project.directory, 'data')));
    assert.ok((await server.request('POST', '/import')) < 300, server.output);
    project.edit(project.jobsFile, "cron('report'", "cron('renamed'");
    await server.prints(/the job report stops/, () => server.loadPage());
    await server.prints(THREE_RUNS);
  } finally {
    killCommands();
    project.edit(project.jobsFile, "cron('renamed'", "cron('report'");
    rmSync(join(project.directory, '.env'));
  }
}

async function checkBuild(project, { dev, build }) {
  const server = await serve(project, dev);
  const built = await project.run(build);
  built.assertQuiet();
  assert.doesNotMatch(built.output, /report v\d|holdfast:/);
  await server.prints(THREE_RUNS);
  assert.ok((await server.request('POST', '/import')) < 300, server.output);
  server.assertQuiet();
}

async function checkPreview(project, { dev }) {
  const server = await serve(project, dev.replace('dev', 'preview'));
  assert.ok((await server.request('POST', '/import')) < 300, server.output);
  server.signalGroup('SIGINT');
  await server.ended();
  server.assertQuiet();
}

async function checkLock(project, line) {
  const first = await serve(project, `IMPORT_MS=4000 ${line}`);
  const second = await project.start(line);
  await second.loadPage();
  assert.ok((await second.request('POST', '/import')) < 300, second.output);
  const importing = first.request('POST', '/import');
  await first.prints(/import begins/);
  const others = [first, second].map((server) => server.request('POST', '/import'));
  assert.deepEqual(await Promise.all(others), [409, 409]);
  first.signal('SIGTERM');
  assert.ok((await importing) < 300, `the request finishes: ${await importing}`);
  assert.equal(await first.ended(), 0, first.output);
  await second.prints(THREE_RUNS);
  second.signal('SIGTERM');
  assert.equal(await second.ended(), 0, second.output);
  for (const server of [first, second]) server.assertQuiet();
}

/** Sends SIGTERM during a job, and resolves to the server once it has ended. */
async function stopDuringJob(project, line) {
  const server = await serve(project, `REPORT_MS=2000 ${line}`);
  server.signal('SIGTERM');
  await server.ended();
  return server;
}

async function checkSigterm(project) {
  const server = await stopDuringJob(project, project.production);
  assert.match(server.output.match(/report v\d \w+/g).at(-1), /ends$/, server.output);
  assert.equal(await server.ended(), 0, server.output);
  server.assertQuiet();
}

async function checkSwap(project) {
  const counts = async (line, count) => {
    const server = await serve(project, line);
    await Promise.all([server.prints(/count \d+ in \w+\n/), server.request('POST', '/count')]);
    assert.match(server.output, new RegExp(`count ${count}\n`));
    server.signalGroup('SIGINT');
    await server.ended();
    server.assertQuiet();
  };
  project.append('app/count/route.ts', COUNT_ROUTE);
  await project.run(`${INSTALL} better-sqlite3@13 classic-level@3`);
  await counts(FRAMEWORKS.next.dev, '1 in file');
  project.edit(project.jobsFile, "('shop')", "('shop', { store: 'sqlite' })");
  // By default `next dev` cuts the stop short, which a start in production would then report.
  const orderly = 'NEXT_MANUAL_SIG_HANDLE=true NEXT_EXIT_TIMEOUT_MS=10000';
  await counts(`${orderly} ${FRAMEWORKS.next.dev}`, '2 in sqlite');

  project.edit(project.jobsFile, "'sqlite'", "'level'");
  project.append(project.jobsFile, "import 'better-sqlite3';\nimport 'classic-level';\n");
  project.edit('next.config.mjs', '{', "{ serverExternalPackages: ['classic-level'],");
  (await project.run('next build')).assertQuiet();
  const moved = join(directory, 'standalone-with-drivers');
  renameSync(join(project.directory, '.next/standalone'), moved);
  const start = `HOLDFAST_DATA=${project.directory}/.holdfast/shop node ${moved}/server.js`;
  await counts(project.production.replace(/HOLDFAST_DATA.*/, start), '3 in level');
}

function testNext(project) {
  test('without NEXT_MANUAL_SIG_HANDLE, the start and the exit name it', async () => {
    const line = project.production.replace('NEXT_MANUAL_SIG_HANDLE=true', '');
    const { output } = await stopDuringJob(project, line);
    assert.match(output, /SIGTERM has another listener.*NEXT_MANUAL_SIG_HANDLE=true/);
    assert.match(output, /cut the shutdown short.*NEXT_MANUAL_SIG_HANDLE=true/);
  });
}

function testStandalone(project) {
  test('the standalone server works elsewhere, and has neither data nor sources', async () => {
    project.edit('next.config.mjs', '{', "{ output: 'standalone',");
    (await project.run('next build')).assertQuiet();
    const moved = join(directory, 'standalone');
    renameSync(join(project.directory, '.next/standalone'), moved);
    const expected = ['.next', 'node_modules', 'package.json', 'server.js'];
    assert.deepEqual(readdirSync(moved).toSorted(), expected);
    await checkLock(project, project.production.replace(/node_mod.*/, `node ${moved}/server.js`));
  });

  test('a thread is rejected in the bundle, and works with the remedy', async () => {
    const line = `HOLDFAST_THREAD=true ${project.production}`;
    const bundled = await project.start(
      line.replace(/node_mod.*/, `node ${join(directory, 'standalone')}/server.js`),
    );
    await bundled.prints(/is not beside Holdfast's code.*For Next.js/);
    killCommands();
    const page = readFileSync('docs/developers/how-to/nextjs.md', 'utf8');
    const remedy = page.match(/(?<=`)\w+(Packages|Includes): .*(?=`$)/gm).join();
    project.edit('next.config.mjs', '{', `{ ${remedy},`);
    try {
      (await project.run('next build')).assertQuiet();
      const moved = join(directory, 'standalone-with-thread');
      renameSync(join(project.directory, '.next/standalone'), moved);
      await checkLock(project, line.replace(/node_mod.*/, `node ${moved}/server.js`));
    } finally {
      project.edit('next.config.mjs', ` ${remedy},`, '');
    }
  });

  test('one word swaps the store, in development and in a standalone server', () =>
    checkSwap(project));
}

function testNest(project) {
  test('Jest passes, and exits by itself', async () => {
    const script = 'node_modules/jest/bin/jest.js';
    const jest = await project.run(`node --experimental-vm-modules ${script} ${JEST_TIMEOUT}`);
    assert.match(jest.output, /Tests: +1 passed/);
    assert.doesNotMatch(jest.output, /did not exit|holdfast:/);
    assert.ok(!existsSync(join(project.directory, '.holdfast')));
  });

  test("Jest passes with NestJS 11 and the page's setting, without ES modules", async () => {
    await project.run(`${INSTALL} --legacy-peer-deps ${NEST_11.join(' ')}`);
    const { text } = project.blocks.find(({ language }) => language === 'json');
    project.edit('package.json', /"jest": ?\{/, `$&${text.trim().slice(1, -1)},`);
    const jest = await project.run(`jest --no-cache ${JEST_TIMEOUT}`);
    assert.match(jest.output, /Tests: +1 passed/);
  });
}

function testWatchers(project) {
  test('a restart by nodemon or tsx returns the running job', async () => {
    await project.run(`${INSTALL} nodemon@3.1.15 tsx@4.23.18`);
    const env = { ...process.env, WATCHERS: join(project.directory, 'node_modules/.bin') };
    const file = 'dist/test/service/watchers.test.js';
    execFileSync(process.execPath, [file], { env, encoding: 'utf8' });
  });
}

for (const name of positionals.length > 0 ? positionals : thirdOf(known)) {
  describe(name, () => {
    const framework = FRAMEWORKS[name];
    const project = new Project(join(directory, name), framework, nodeHome);
    before(() => project.run(`${INSTALL} '${tarball}'`));
    afterEach(() => {
      killCommands();
      for (const data of ['.holdfast', 'data'])
        rmSync(join(project.directory, data), { recursive: true, force: true, maxRetries: 5 });
    });

    test('after each of two edits only the newest job runs', () => checkEdits(project, framework));
    if (name === 'next' || name === 'sveltekit')
      test('.env counts, and a renamed job stops', () => checkRename(project, framework));
    if (framework.build !== undefined)
      test('a build beside the service disturbs nothing', () => checkBuild(project, framework));
    if (name === 'sveltekit')
      test('a preview needs no variable', () => checkPreview(project, framework));
    test('a lock in a route holds in two servers, and its request outlasts SIGTERM', () =>
      checkLock(project, project.production));
    test('a job finishes after SIGTERM', () => checkSigterm(project));
    if (name === 'next') testNext(project);
    if (name === 'next') testStandalone(project);
    if (name === 'nest') testNest(project);
    if (name === 'express') testWatchers(project);
  });
}
