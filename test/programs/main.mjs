/**
 * `npm run test:programs`: runs the plans of `docs/fault-testing/any-program.md` with real servers:
 * Debian's Redis and etcd, which it installs where they are missing. What the page says of each has
 * to come true.
 */
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const PAGE = 'docs/fault-testing/any-program.md';
const MAIN = resolve('dist/jepsen-lite/cli/main.js');
const PACKAGES = {
  'redis-server': 'redis-server',
  'redis-cli': 'redis-tools',
  etcd: 'etcd-server',
};
const PASSED = /: passed, \d+ operations under [1-9]\d* faults? /;
/** Ten seconds of these find an old value in 5 of 6 runs. */
const MANY_READS = ['--faults', 'partition', '--time', '1m', '--every', '1s', '--clients', '20'];
const STALE = (plan) =>
  plan.replace('key: encode(key) }', 'key: encode(key), serializable: true }');

/** Each plan of the page, its options, the exit code, and what is printed. */
const RUNS = [
  ['redis.mjs', ['--faults', 'kill'], 1, /was acknowledged, and is lost: .*FAULT: crash /s],
  ['redis-kept.mjs', [], 0, PASSED],
  ['etcd.mjs', [], 0, PASSED],
  // A follower that lags briefly also returns stale values, so no fault has to precede it.
  ['etcd.mjs', MANY_READS, 1, /violation of register: .*How it came about:/s, STALE],
  ['holdfast.mjs', [], 0, PASSED],
  ['locks.mjs', ['--faults', 'pause-holder'], 1, /contradict .* lost the lock /s],
];

function run(command, ...options) {
  const { status, error } = spawnSync(command, options, { stdio: 'inherit' });
  if (status === 0) return;
  throw new Error(`${command} ${options.join(' ')}: ${error?.message ?? `exit code ${status}`}`);
}

function isMissing([program]) {
  return spawnSync(program, ['--version']).status !== 0;
}

function install() {
  const missing = Object.entries(PACKAGES).filter(isMissing);
  if (missing.length === 0) return;
  const names = missing.map(([, name]) => name);
  console.log(`installing ${names.join(', ')}`);
  run('apt-get', 'update', '-q');
  run('apt-get', 'install', '-q', '-y', '--no-install-recommends', ...names);
  // The packages start services where systemd runs. This test has servers of its own.
  spawnSync('systemctl', ['disable', '--now', 'redis-server', 'etcd'], { stdio: 'ignore' });
}

/** The programs of the page, by the names in their first lines. */
function plansOfPage() {
  const blocks = readFileSync(PAGE, 'utf8').matchAll(/^```js\n(\/\/ (\S+)\n.*?)^```$/gms);
  return new Map([...blocks].map(([, text, name]) => [name, text]));
}

/**
 * A project that has the package installed. Within the package itself, `npx holdfast` would take a
 * lock in npm's cache, and a process killed while holding it blocks all others for a minute.
 */
function makeProject() {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-plans-'));
  writeFileSync(join(folder, 'package.json'), '{ "name": "plans", "private": true }\n');
  const installed = join(folder, 'node_modules');
  mkdirSync(join(installed, '.bin'), { recursive: true });
  symlinkSync(resolve('.'), join(installed, 'holdfast'));
  const { bin } = JSON.parse(readFileSync('package.json', 'utf8'));
  symlinkSync(resolve(bin.holdfast), join(installed, '.bin', 'holdfast'));
  return folder;
}

function runPlan(folder, file, options) {
  const args = [MAIN, 'run', file, '--time', '10s', '--ready', '1m', ...options];
  const child = spawn(process.execPath, args, {
    cwd: folder,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let printed = '';
  child.stdout.setEncoding('utf8').on('data', (text) => (printed += text));
  return new Promise((done) => {
    child.once('close', (code) => done({ code, printed }));
  });
}

async function check(folder, plans, [name, options, code, wanted, change = (plan) => plan], path) {
  const file = `${path}-${name}`;
  writeFileSync(join(folder, file), change(plans.get(name)));
  const result = await runPlan(folder, file, options);
  console.log(result.printed);
  if (result.code === code && wanted.test(result.printed)) return true;
  console.log(`${file}: expected exit code ${code}, not ${result.code}, and ${wanted}`);
  return false;
}

install();
// Reading these certificates would slow the start of each node.
delete process.env.NODE_EXTRA_CA_CERTS;
const plans = plansOfPage();
const folder = makeProject();
try {
  for (const [name, text] of plans) writeFileSync(join(folder, name), text);
  const verdicts = [];
  const left = [...RUNS.entries()];
  const checkAll = async () => {
    for (let next = left.shift(); next !== undefined; next = left.shift()) {
      verdicts.push(await check(folder, plans, next[1], next[0]));
    }
  };
  // Servers mostly wait for faults and clients, so two runs at a time take hardly longer than one.
  await Promise.all([checkAll(), checkAll()]);
  if (verdicts.includes(false)) process.exitCode = 1;
  else console.log('all plans of the page do what it says');
} finally {
  rmSync(folder, { recursive: true, force: true });
}
