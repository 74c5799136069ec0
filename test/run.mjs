/**
 * Runs test files. The list comes from the sources, so a stale compiled test never runs.
 *
 * - Without arguments: the quick files. `runner/stages.mjs` chooses them by their stored times.
 * - `raft registry`: the files whose path contains one of these words, however slow they are.
 * - `--long`: the slow files, and the quick ones that read HOLDFAST_LONG. `--simulated` runs only
 *   those of them in `SIMULATED`, and `--real` only the others.
 * - `--extremes`: the files that must run one at a time.
 * - `--changed`: of the files above, those that the changes since the branch `main` may affect.
 * - `--check`: the changed files, and the quickest of those that the changes may affect.
 *
 * `--long` and `--extremes` set HOLDFAST_LONG, which gives tests their full length. Property tests
 * draw the same values in each run; `PROPERTY_SEED=17` draws others.
 *
 * `--quick` selects the short form for CI. It sets TEST_QUICK, which shortens the longest sweeps.
 * With `--long` it leaves out the files that `npm test` runs too. With `--extremes` it does not set
 * HOLDFAST_LONG. With words, a slow file runs only if a word ends with its name.
 *
 * The times in `test/times.json` also order and group the files. `--store-times` updates those of
 * the files that it runs. `--list` only prints the files.
 *
 * A process that exceeds its time limit is killed. `TEST_TIMEOUT_S=60` sets another limit,
 * and 0 removes it.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { run } from 'node:test';
import { spec } from 'node:test/reporters';
import { parseArgs } from 'node:util';
import { changedFiles, isAffected } from './runner/changes.mjs';
import { writeEntry } from './runner/entries.mjs';
import { groupsOf } from './runner/groups.mjs';
import { isChecked, stageOf } from './runner/stages.mjs';
import { TimeLimit } from './runner/time-limit.mjs';
import { storedTimes, storeTimes } from './runner/times.mjs';

const flag = { type: 'boolean', default: false };
const { values: flags, positionals: wanted } = parseArgs({
  allowPositionals: true,
  options: {
    long: flag,
    extremes: flag,
    quick: flag,
    simulated: flag,
    real: flag,
    changed: flag,
    check: flag,
    list: flag,
    'store-times': flag,
  },
});
const { long: isLong, extremes: isExtreme, quick: isQuick } = flags;
const times = storedTimes();
const changed = flags.changed || flags.check ? changedFiles() : undefined;
if (isLong || (isExtreme && !isQuick)) process.env.HOLDFAST_LONG = '1';
if (isQuick) process.env.TEST_QUICK = '1';
// No test leaves the machine, and reading these certificates makes `node -e 0` four times slower.
delete process.env.NODE_EXTRA_CA_CERTS;
/**
 * These files need only the processor, and have no deadline in real time. A long run gives them
 * their own processes with a lower priority, so that they do not delay the other tests.
 */
const SIMULATED = new RegExp(
  '^test/(raft|registry|replay|machine/simulation|jepsen-lite/' +
    '(checkers|expl|long-histories|mutants|replay-file|seed-runs|simulation|user-))',
);
const SIMULATED_NICENESS = 5;
/** The short form leaves a core to the suites that `.ci/run` runs beside it. */
const SIMULATED_PROCESSES = Math.max(1, availableParallelism() - (isQuick ? 1 : 0));
/**
 * One for each core. Two cores get four, since tests wait for disks, timers and elections half of
 * the time, or three for a long run and for chosen files, which start more clusters.
 */
const MIN_PROCESSES = isLong || wanted.length > 0 ? 3 : 4;
const PROCESSES = isExtreme ? 1 : Math.max(MIN_PROCESSES, availableParallelism());
/**
 * About how many groups of files run in turn. Larger groups save starts of processes. The times of
 * a long run are less certain, so it needs smaller ones, or the last would run alone for minutes.
 */
const ROUNDS = isLong ? 7 : 2;
/** A file without a stored time counts as slow, so that it does not begin last. */
const UNKNOWN_S = 30;
const UNKNOWN_ISOLATED_S = 150;
/** Each file of these areas gets its own process: it takes long, or counts open handles. */
const ISOLATED_AREAS = /^test\/(process|examples)\//;
/** Most tests of these areas run on virtual time: see `runner/async-hook.mjs`. */
const UNTRACKED_AREAS =
  /^test\/(budgets|client|jepsen-lite|machine|node|raft|registry|replay|replica|server)\//;
/** So does a file that measures the heap, counts its process's listeners, or replaces a global. */
const USES_PROCESS = new RegExp(
  String.raw`--expose-gc|collected-stores|process\.listenerCount|Reflect\.set\(dns|` +
    String.raw`queryObjects|LOAD-12`,
);
/** The time limits of one process: several times what the slowest takes on two busy cores. */
const LIMIT_S = 10 * 60;
const LONG_LIMIT_S = 30 * 60;
/** The longest delay that `setTimeout` takes: 24 days. */
const NO_LIMIT_MS = 2 ** 31 - 1;

function* testFiles(directory) {
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    const path = join(directory, entry.name);
    if (entry.isDirectory()) yield* testFiles(path);
    else if (entry.name.endsWith('.test.ts')) yield path;
  }
}

const isSlow = (path) => stageOf(path, times) !== 'test';
/** The stored time of a file is that of its usual form: the long one only if it is slow. */
const hasUsualForm = (path) => process.env.HOLDFAST_LONG !== '1' || isSlow(path);

function described(path) {
  const isIsolated = ISOLATED_AREAS.test(path) || USES_PROCESS.test(readFileSync(path, 'utf8'));
  const stored = hasUsualForm(path) ? times[path] : undefined;
  return { path, isIsolated, seconds: stored ?? (isIsolated ? UNKNOWN_ISOLATED_S : UNKNOWN_S) };
}

function isWanted(path) {
  if (wanted.length > 0 && !wanted.some((part) => path.includes(part))) return false;
  if (SIMULATED.test(path) ? flags.real : flags.simulated) return false;
  if (flags.check) return isChecked(path, times, changed);
  const stage = stageOf(path, times);
  if (isExtreme) return stage === 'extremes';
  if (stage === 'test') {
    return !isLong || (!isQuick && /HOLDFAST_LONG|IS_FULL/.test(readFileSync(path, 'utf8')));
  }
  if (isLong) return stage === 'long';
  return wanted.some((part) => !isQuick || path.endsWith(`${part}.test.ts`));
}

function limitMsFor(paths) {
  const takesLong = process.env.HOLDFAST_LONG === '1' || paths.some(isSlow);
  const seconds = Number(process.env.TEST_TIMEOUT_S || (takesLong ? LONG_LIMIT_S : LIMIT_S));
  if (seconds >= 0) return Math.min(seconds * 1000 || NO_LIMIT_MS, NO_LIMIT_MS);
  console.error('TEST_TIMEOUT_S is a number of seconds, or 0 for no limit');
  return process.exit(2);
}

const matching = [...testFiles('test')].filter(isWanted);
if (matching.length === 0) {
  console.error(`no test file matches: ${wanted.join(' ')}`);
  process.exit(2);
}
const paths = matching.filter((path) => changed === undefined || isAffected(path, changed));
if (flags.list) {
  await new Promise((resolve) => process.stdout.write(`${paths.join('\n')}\n`, resolve));
  process.exit(0);
}
if (changed !== undefined) console.log(`${paths.length} test files for ${changed.length} changes`);
const directory = mkdtempSync(join(tmpdir(), 'holdfast-test-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
/** A run of chosen files gives the best reports, at some cost in time. CI does not. */
const isDebugged = wanted.length > 0 && !isQuick;
const isTracked = (path) => isDebugged || !UNTRACKED_AREAS.test(path);
let groupCount = 0;

function poolOf(some, concurrency, niceness) {
  const files = some.map(described);
  const groups = groupsOf(files, concurrency * ROUNDS).map((group) =>
    writeEntry(directory, group, groupCount++, { niceness, isTracked }),
  );
  return { concurrency, groups };
}

const simulated = paths.filter((path) => isLong && SIMULATED.test(path));
const others = paths.filter((path) => !simulated.includes(path));
const pools = [
  poolOf(others, PROCESSES),
  poolOf(simulated, SIMULATED_PROCESSES, SIMULATED_NICENESS),
].filter(({ groups }) => groups.length > 0);
const allGroups = pools.flatMap(({ groups }) => groups);
const timeLimit = new TimeLimit(allGroups, limitMsFor(paths));
// The reports come last, so that the tail of a log has them.
process.once('beforeExit', () => {
  for (const report of timeLimit.reports) console.log(`\n${report}`);
  if (timeLimit.reports.length > 0) process.exitCode = 1;
  if (flags['store-times']) storeTimes(allGroups, hasUsualForm);
});
const abort = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => {
    process.exitCode = 1;
    if (!abort.signal.aborted) timeLimit.interrupt();
    abort.abort();
  });
}
// The runner starts its processes with the options of this one. They share the cores, so a garbage
// collector with more threads only costs more.
process.execArgv.push('--single-threaded-gc');
// Short tests end before inlining has paid for its compilation, which takes a tenth of their time.
if (!isLong && !isExtreme && wanted.length === 0) process.execArgv.push('--no-turbo-inlining');
// Source maps make the start of a process a third slower.
if (isDebugged) process.execArgv.push('--enable-source-maps');
const runs = pools.map(({ concurrency, groups }) => {
  const files = groups.map(({ entry }) => entry);
  const events = run({ files, concurrency, signal: abort.signal });
  return events.on('test:fail', () => (process.exitCode = 1));
});
/** The pools run at the same time. One report has them in turn, and ends with all failures. */
async function* allEvents() {
  for (const events of runs) yield* events;
}
Readable.from(allEvents()).compose(new spec()).pipe(process.stdout);
