/**
 * `npm run test:install`: whether the package of the last commit can be installed and used outside
 * of its checkout, from the tarball of `npm pack` and from a git repository. Each is installed in
 * an empty project, without a C++ compiler, and has to run the program beside this file, compiled
 * against the types of the package. The modules beside it then try other package managers, the
 * oldest peers, compilers, bundlers, test runners, Bun and Deno. It takes about five minutes, and
 * needs the npm registry.
 */
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { mkdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { checkOldestPeers } from './oldest-peers.mjs';
import { checkProjects } from './projects.mjs';
import { checkReadme } from './readme.mjs';
import { checkRuntimes } from './runtimes.mjs';

const checkout = fileURLToPath(new URL('../..', import.meta.url));
const program = fileURLToPath(new URL('program', import.meta.url));
const modules = join(checkout, 'node_modules');
/** The command `holdfast` writes it when it runs. */
const COMPILE_CACHE = join('dist', 'compile-cache');
/** A command that hangs is ended after that. The longest one builds the package. */
const LONGEST_MS = 600_000;
const ENVIRONMENT = {
  ...process.env,
  // Make every compilation of a driver fail, even if a prebuilt one could be downloaded.
  CC: 'false',
  CXX: 'false',
  npm_config_build_from_source: 'better-sqlite3',
  // npm 12 installs from git repositories only with this option; older versions always do.
  npm_config_allow_git: 'root',
  npm_config_audit: 'false',
  npm_config_fund: 'false',
  // The compiler is written in Go. This trades memory for fewer collections.
  GOGC: '400',
  // Bun and Deno contact no server of their makers.
  DO_NOT_TRACK: '1',
  DENO_NO_UPDATE_CHECK: '1',
};

const directory = mkdtempSync(join(tmpdir(), 'holdfast-install-'));
process.once('exit', () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
const ending = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => ending.abort());

/** Returns a command's output. Throws an error with that output if the command fails. */
async function run(cwd, command, ...args) {
  ending.signal.throwIfAborted();
  // A process group of its own, so that what it has started can be ended with it.
  const child = spawn(command, args, {
    cwd,
    env: ENVIRONMENT,
    stdio: ['ignore', 'pipe', 'pipe'],
    detached: true,
  });
  const kill = () => child.pid !== undefined && process.kill(-child.pid, 'SIGKILL');
  const timer = setTimeout(kill, LONGEST_MS);
  ending.signal.addEventListener('abort', kill);
  let said = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => (said += text));
  }
  const code = await new Promise((resolve, reject) => {
    child.once('error', reject).once('close', (status, signal) => resolve(status ?? signal));
  });
  clearTimeout(timer);
  ending.signal.removeEventListener('abort', kill);
  if (code !== 0) throw new Error(`${[command, ...args].join(' ')} ended with ${code}:\n${said}`);
  return said;
}

/** The files of an installed package, each with a hash of what is in it. */
function filesOf(folder) {
  const files = readdirSync(folder, { encoding: 'utf8', recursive: true }).filter(
    (path) => statSync(join(folder, path)).isFile() && !path.startsWith(COMPILE_CACHE),
  );
  const hashOf = (path) => createHash('sha256').update(readFileSync(join(folder, path)));
  return new Map(files.map((path) => [path, hashOf(path).digest('hex')]));
}

/** Installs a package in an empty project and uses it there. Returns its files. */
async function checkInstall(name, specifier) {
  const project = join(directory, name);
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{ "private": true, "type": "module" }\n');
  const began = Date.now();
  await run(project, 'npm', 'install', specifier);
  console.log(`${name}: installed in ${Math.round((Date.now() - began) / 1000)} s`);

  const help = await run(project, 'npx', 'holdfast', '--help');
  if (!help.includes('Usage: holdfast')) throw new Error(`npx holdfast --help prints:\n${help}`);
  console.log(`${name}: npx holdfast --help prints the usage`);

  const read = { process: 0, f: 'get', call: 0, return: 1, type: 'ok', output: null };
  writeFileSync(join(project, 'history.jsonl'), JSON.stringify(read));
  const check = ['check', 'history.jsonl', '--model', 'register', '--report', 'history.html'];
  const verdict = await run(project, 'npx', 'jepsen-lite', ...check);
  if (!/^register: ok/m.test(verdict)) throw new Error(`jepsen-lite check prints:\n${verdict}`);
  console.log(`${name}: npx jepsen-lite check passes a history`);

  cpSync(program, project, { recursive: true });
  const compiler = join(modules, 'typescript/bin/tsc');
  await run(project, process.execPath, compiler, '--typeRoots', join(modules, '@types'));
  console.log(`${name}: the program compiles`);
  const said = await run(project, process.execPath, 'main.js');
  console.log(said.trim().replace(/^/gm, `${name}: `));

  const node = ['--id', 'a', '--listen', '127.0.0.1:0', '--store', 'memory'];
  const log = await run(project, 'npx', 'holdfast', 'serve', ...node, '--machines', 'machines.mjs');
  if (!log.includes('an internal command gets denied')) throw new Error(`serve logs:\n${log}`);
  console.log(`${name}: holdfast serve runs the machines of a file`);
  return filesOf(join(project, 'node_modules/holdfast'));
}

/** Programs and the command `jepsen-lite` run the same bundle. */
async function checkBundle(project) {
  const output = await run(project, process.execPath, 'bundle.mjs');
  console.log(output.trim().replace(/^/gm, 'bundle: '));
  const options = ['--machine', 'counter-test.mjs', '--seeds', '1', '--time', '2s'];
  await run(project, 'npx', 'jepsen-lite', 'simulate', ...options);
  console.log('bundle: jepsen-lite simulate shares its classes with the file of --machine');
  const edit = { file: 'src/raft/quorum.js', text: 'Math.floor(voters / 2) + 1', replacement: '1' };
  const bugs = [{ id: 'mine', breaks: 'one voter is a majority', ...edit }];
  writeFileSync(join(project, 'bugs.json'), JSON.stringify(bugs));
  await run(project, 'npx', 'jepsen-lite', 'mutants', '--file', 'bugs.json', '--no-shrink');
  console.log('bundle: jepsen-lite mutants finds a planted bug');
}

/** Packs the package in this folder, and returns the path of the tarball. */
async function pack(folder) {
  await run(folder, 'npm', 'pack', '--pack-destination', directory);
  const name = readdirSync(directory).find((file) => file.endsWith('.tgz'));
  return join(directory, name);
}

async function main() {
  if (!existsSync(modules)) throw new Error('run `npm ci` first');
  const repository = join(directory, 'holdfast.git');
  await run(directory, 'git', 'clone', '--quiet', '--bare', checkout, repository);
  console.log(`commit: ${(await run(repository, 'git', 'log', '-1', '--format=%h %s')).trim()}`);
  const fetched = await checkInstall('git', `git+file://${repository}`);
  for (const file of ['dist/bundle/main.js', 'dist/types/shared.d.ts']) {
    if (!fetched.has(file)) throw new Error(`the package lacks ${file}`);
  }
  await checkBundle(join(directory, 'git'));

  const clone = join(directory, 'clone');
  await run(directory, 'git', 'clone', '--quiet', repository, clone);
  symlinkSync(modules, join(clone, 'node_modules'));
  const tarball = await pack(clone);
  const packed = await checkInstall('tarball', tarball);
  await checkReadme(run, directory, tarball);
  await checkOldestPeers(run, directory, tarball);
  await checkProjects(run, directory, tarball);
  await checkRuntimes(run, directory, tarball);
  const paths = new Set([...packed.keys(), ...fetched.keys()]);
  const different = [...paths].filter((path) => packed.get(path) !== fetched.get(path));
  if (different.length > 0) {
    throw new Error(`the two packages differ in ${different.length} files: ${different[0]}, ...`);
  }
  console.log(`both packages have the same ${paths.size} files`);
}

try {
  await main();
} catch (error) {
  console.error(ending.signal.aborted ? 'interrupted' : `FAILED: ${error.message}`);
  process.exitCode = 1;
}
