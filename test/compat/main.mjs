/**
 * `npm run test:compat [-- PART ...]`: whether the programs of 0.8.0 and the data of every release
 * work with this build. `-- --record RELEASE` keeps what this build does for later ones. See
 * README.md beside this file.
 */
import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { createProject } from './project.mjs';

/** One for each of two cores, and one for when others wait for a disk, a timer or an election. */
const PROCESSES = 3;
/** Programs end by themselves, sooner than that, unless they hang. */
const LONGEST_MS = 900_000;

const [node, typescript] = [process.execPath, 'node_modules/typescript/bin/tsc'];
const here = fileURLToPath(new URL('.', import.meta.url));
const fixtures = readdirSync(join(here, 'data'), { withFileTypes: true })
  .filter((one) => one.isDirectory())
  .map((one) => one.name)
  .toSorted();
/** What takes longest begins first, or one process would work alone at the end. */
const parts = [
  ...fixtures.map((release) => [`data/${release}`, 'data/check.mjs', release]),
  ['cli', 'cli/main.mjs'],
  ['api/jobs', 'api/jobs.mjs'],
  ['api/job-keys', 'api/job-keys.mjs'],
  ['cli/one-node', 'cli/one-node.mjs'],
  ['cli/access', 'cli/access.mjs'],
  ['api/conformance', 'api/conformance.mjs'],
  ['cli/machines', 'cli/machines.mjs'],
  ['cli/replicas', 'cli/replicas.mjs'],
  ['cli/secrets-and-backups', 'cli/secrets-and-backups.mjs'],
  ['api/replicas', 'api/replicas.mjs'],
  ['api/shutdown', 'api/shutdown.mjs'],
  ['cli/jobs', 'cli/jobs.mjs'],
  ['api/schedules', 'api/schedules.mjs'],
  ['api/jepsen-lite', 'api/jepsen-lite.mjs'],
  ['api/cluster', 'api/cluster.mjs'],
  ['types', typescript, '-p', 'types'],
  ['api/tables-and-maps', 'api/tables-and-maps.mjs'],
  ['api/single-nodes', 'api/single-nodes.mjs'],
  ['api/stores', 'api/stores.mjs'],
  ['api/locks', 'api/locks.mjs'],
  ['api/services', 'api/services.mjs'],
  ['api/secrets-and-backups', 'api/secrets-and-backups.mjs'],
  ['api/express', 'api/express.mjs'],
  ['api/holds', 'api/holds.mjs'],
  ['api/job-defaults', 'api/job-defaults.mjs'],
  ['api/machines', 'api/machines.mjs'],
  ['api/hosted-machines', 'api/hosted-machines.mjs'],
  ['api/access', 'api/access.mjs'],
  ['api/etcd-and-errors', 'api/etcd-and-errors.mjs'],
  ['api/routes', 'api/routes.mjs'],
  ['api/operations', 'api/operations.mjs'],
  ['api/history', 'api/history.mjs'],
  ['api/changes', 'api/changes.mjs'],
  ['api/updates', 'api/updates.mjs'],
  ['api/keys', 'api/keys.mjs'],
  ['api/clients', 'api/clients.mjs'],
  ['api/exports', 'api/exports.mjs'],
];

const isRecording = process.argv[2] === '--record';
const wanted = isRecording ? [] : process.argv.slice(2);
const recorded = isRecording ? join(here, 'data', process.argv[3] ?? '') : '';
if (isRecording && existsSync(recorded)) {
  console.error(`--record takes the name of a release that has no folder yet in ${here}data`);
  process.exit(2);
}
const chosen = parts.filter(
  ([name]) => wanted.length === 0 || wanted.some((part) => name.startsWith(part)),
);
if (chosen.length === 0) {
  console.error(`no such part; there are: ${parts.map(([name]) => name).join(', ')}`);
  process.exit(2);
}

// No program leaves the machine, and reading these certificates slows the start of each.
delete process.env.NODE_EXTRA_CA_CERTS;
const project = createProject();
/** Goes with the project, also what a program leaves that was killed. */
const temporary = join(project, 'tmp');
mkdirSync(temporary);
const waiting = [...chosen];
const running = new Set();
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => {
    waiting.length = 0;
    for (const child of running) child.kill('SIGTERM');
  });
}

/** Runs one program in the project, and says what it said once it is over. */
async function run([name, ...command]) {
  const began = Date.now();
  const env = {
    ...process.env,
    TMPDIR: temporary,
    HOLDFAST_COMPAT_RECORD: isRecording ? here : '',
  };
  const child = spawn(node, command, { cwd: project, env, stdio: ['ignore', 'pipe', 'pipe'] });
  running.add(child);
  const timer = setTimeout(() => child.kill('SIGKILL'), LONGEST_MS);
  let said = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text) => (said += text));
  }
  const code = await new Promise((resolve) => child.once('close', resolve));
  clearTimeout(timer);
  running.delete(child);
  const counts = /^(\d+) passed, (\d+) failed$/m.exec(said);
  const passed = counts === null ? Number(code === 0) : Number(counts[1]);
  const failed = Math.max(counts === null ? 0 : Number(counts[2]), Number(code !== 0));
  if (failed > 0) console.log(said.replace(counts?.[0] ?? '', '').trimEnd());
  const seconds = Math.round((Date.now() - began) / 1000);
  console.log(`${name}: ${passed} passed, ${failed} failed (${seconds} s)`);
  return { passed, failed };
}

const results = [];
/** Stored clusters of all releases have the same addresses, so only the first lane opens them. */
function nextFor(lane) {
  const at = waiting.findIndex(([name]) => lane === 0 || !name.startsWith('data/'));
  return at < 0 ? undefined : waiting.splice(at, 1)[0];
}
await Promise.all(
  Array.from({ length: PROCESSES }, async (_, lane) => {
    for (let part = nextFor(lane); part !== undefined; part = nextFor(lane)) {
      results.push(await run(part));
    }
  }),
);
const sum = (name) => results.reduce((total, one) => total + one[name], 0);
if (isRecording && sum('failed') === 0) {
  results.push(await run(['data/make', 'data/make.mjs', recorded]));
}
console.log(`${sum('passed')} passed, ${sum('failed')} failed`);
process.exitCode = sum('failed') === 0 ? 0 : 1;
