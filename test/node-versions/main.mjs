/**
 * `npm run test:node -- VERSION [PATHPART ...]`: runs the tests, or those whose path contains one
 * of the parts, on another version of Node.js, such as 26 or 20.19.0. The binary and its headers
 * come from the npm registry. SQLite's driver is compiled for them, in a copy of the checkout.
 * With `--sqlite=13`, that version of the driver replaces it. It must ship its binaries.
 */
import { spawn } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { renameSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { satisfies } from 'semver';
import { installNode, NODE_VERSION } from '../../dist/bench/other-node.js';

const checkout = fileURLToPath(new URL('../..', import.meta.url));
const modules = join(checkout, 'node_modules');
const [version = '', ...rest] = process.argv.slice(2);
const sqliteOption = rest.find((one) => one.startsWith('--sqlite='));
const parts = rest.filter((one) => one !== sqliteOption);

const directory = mkdtempSync(join(tmpdir(), 'holdfast-node-'));
process.once('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
const copy = join(directory, 'checkout');
const ending = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => ending.abort());

const manifestOf = (folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));

/** Runs a command to its end. Returns its exit code, and its output unless that is shown. */
async function run(cwd, command, args, { env = process.env, isShown = false } = {}) {
  ending.signal.throwIfAborted();
  const stdio = isShown ? 'inherit' : ['ignore', 'pipe', 'pipe'];
  // A process group of its own, so that all that the command has started ends with it.
  const child = spawn(command, args, { cwd, env, stdio, detached: true });
  const end = () => child.pid !== undefined && process.kill(-child.pid, 'SIGTERM');
  ending.signal.addEventListener('abort', end);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream?.setEncoding('utf8').on('data', (text) => (output += text));
  }
  const code = await new Promise((resolve, reject) => {
    child.once('error', reject).once('close', (status) => resolve(status ?? 1));
  });
  ending.signal.removeEventListener('abort', end);
  return { code, output };
}

/** Copies the checkout as it is, without the driver that was compiled for the present version. */
function copyCheckout() {
  const compiled = join('better-sqlite3', 'build');
  const isCopied = (path) => !['.git', 'node_modules'].includes(relative(checkout, path));
  cpSync(checkout, copy, { recursive: true, verbatimSymlinks: true, filter: isCopied });
  // `node_modules` may be a link to the modules of another checkout, which must stay unchanged.
  const from = realpathSync(modules);
  cpSync(from, join(copy, 'node_modules'), {
    recursive: true,
    verbatimSymlinks: true,
    filter: (path) => relative(from, path) !== compiled,
  });
}

async function compileDriver(env) {
  console.log('compiling better-sqlite3');
  const built = await run(copy, 'npm', ['rebuild', 'better-sqlite3'], { env });
  if (built.code !== 0) throw new Error(`better-sqlite3 does not compile:\n${built.output}`);
}

async function replaceDriver(wanted) {
  const project = join(directory, 'driver');
  const options = ['--prefix', project, '--install-strategy=nested', '--no-audit', '--no-fund'];
  const installed = await run(directory, 'npm', [
    'install',
    ...options,
    `better-sqlite3@${wanted}`,
  ]);
  if (installed.code !== 0) throw new Error(`npm could not install it:\n${installed.output}`);
  const driver = join(copy, 'node_modules/better-sqlite3');
  rmSync(driver, { recursive: true });
  renameSync(join(project, 'node_modules/better-sqlite3'), driver);
  console.log(`better-sqlite3 ${manifestOf(driver).version}`);
}

async function main() {
  if (!NODE_VERSION.test(version)) {
    throw new Error(`VERSION is a number such as 26 or 20.19.0, not '${version}'`);
  }
  if (!existsSync(modules)) throw new Error('run `npm ci` first');
  const home = installNode(version, directory);
  const exact = manifestOf(home).version;
  const { engines } = manifestOf(checkout);
  const isSupported = satisfies(exact, engines.node);
  console.log(`Node.js ${exact}${isSupported ? '' : `, which is not supported: ${engines.node}`}`);

  copyCheckout();
  const env = {
    ...process.env,
    // Programs that the tests start by the name `node` get this version, too.
    PATH: join(home, 'bin') + delimiter + process.env.PATH,
    // For the tests in which a cluster changes its Node.js.
    EARLIER_NODE: process.execPath,
    npm_config_nodedir: home,
    // Drivers that could be downloaded are not: the headers decide what is compiled.
    npm_config_build_from_source: 'better-sqlite3',
    // The optimizer takes most of the time of compiling, and no test depends on SQLite's speed.
    CFLAGS: '-O0',
    CXXFLAGS: '-O0',
  };
  if (sqliteOption === undefined) await compileDriver(env);
  else await replaceDriver(sqliteOption.split('=')[1]);

  const node = join(home, 'bin', 'node');
  const tests = await run(copy, node, ['test/run.mjs', ...parts], { env, isShown: true });
  process.exitCode = tests.code;
}

try {
  await main();
} catch (error) {
  console.error(ending.signal.aborted ? 'interrupted' : `FAILED: ${error.message}`);
  process.exitCode = 1;
}
