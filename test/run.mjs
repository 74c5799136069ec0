/**
 * Runs test files. The list comes from the sources, so a stale compiled test never runs.
 *
 * - Without arguments: all files except those in `LONG`.
 * - `raft registry`: the files whose path contains one of these words, even if they are in `LONG`.
 * - `--long`: the files in `LONG` and those that read HOLDFAST_LONG, except those in `EXTREMES`.
 *   `--simulated` runs only those of them in `SIMULATED`, and `--real` only the others.
 * - `--extremes`: the files in `EXTREMES`.
 * - `--changed`: of the files above, those that the changes since the branch `main` may affect.
 *
 * `--long` and `--extremes` set HOLDFAST_LONG, which gives tests their full length. Property tests
 * draw the same values in each run; `PROPERTY_SEED=17` draws others.
 *
 * `--quick` selects the short form for CI. It sets TEST_QUICK, which shortens the longest sweeps.
 * With either flag it leaves out the files that `npm test` runs too, and those in `FULL_ONLY`. With
 * `--extremes` it does not set HOLDFAST_LONG. With words, a file in `LONG` runs only if a word ends
 * with its name.
 *
 * Files are ordered and grouped by their times in `test/times.json`. `--store-times` updates those
 * of the files that it runs.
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
import { changedFiles, isAffected } from './runner/changes.mjs';
import { writeEntry } from './runner/entries.mjs';
import { groupsOf } from './runner/groups.mjs';
import { TimeLimit } from './runner/time-limit.mjs';
import { storedTimes, storeTimes } from './runner/times.mjs';

const FLAGS = [
  '--long',
  '--extremes',
  '--quick',
  '--simulated',
  '--real',
  '--store-times',
  '--changed',
];
const wanted = process.argv.slice(2).filter((one) => !FLAGS.includes(one));
const given = FLAGS.map((flag) => process.argv.includes(flag));
const [isLong, isExtreme, isQuick, isOnlySimulated, isOnlyReal, storesTimes, isOnlyChanged] = given;
if (isLong || (isExtreme && !isQuick)) process.env.HOLDFAST_LONG = '1';
if (isQuick) process.env.TEST_QUICK = '1';
// No test leaves the machine, and reading these certificates makes `node -e 0` four times slower.
delete process.env.NODE_EXTRA_CA_CERTS;
/** Slow files, which `npm test` leaves out. */
const LONG = [
  'test/cli/access.test.ts',
  'test/cli/admin-file.test.ts',
  'test/cli/audit-stream.test.ts',
  'test/cli/auto-backups.test.ts',
  'test/cli/backup-streams.test.ts',
  'test/cli/bad-installation.test.ts',
  'test/cli/broken-output.test.ts',
  'test/cli/certificates.test.ts',
  'test/cli/change-store.test.ts',
  'test/cli/commands.test.ts',
  'test/cli/debug.test.ts',
  'test/cli/dev.test.ts',
  'test/cli/first-leader.test.ts',
  'test/cli/import.test.ts',
  'test/cli/interrupted-fills.test.ts',
  'test/cli/jobs.test.ts',
  'test/cli/limit-rejections.test.ts',
  'test/cli/lock-command.test.ts',
  'test/cli/locks.test.ts',
  'test/cli/machine-inspection.test.ts',
  'test/cli/machines-file.test.ts',
  'test/cli/machines.test.ts',
  'test/cli/map.test.ts',
  'test/cli/member-token.test.ts',
  'test/cli/past.test.ts',
  'test/cli/quotas.test.ts',
  'test/cli/recover-replicas.test.ts',
  'test/cli/recover.test.ts',
  'test/cli/replicas.test.ts',
  'test/cli/secret.test.ts',
  'test/cli/slow-reader.test.ts',
  'test/cli/snapshot.test.ts',
  'test/cli/table.test.ts',
  'test/cli/tls.test.ts',
  'test/cli/txn.test.ts',
  'test/cli/typed-logins.test.ts',
  'test/cli/verify-machines.test.ts',
  'test/cli/verify.test.ts',
  'test/client/hostile-responses.test.ts',
  'test/docs/nightly-job.test.ts',
  'test/docs/readme-faults.test.ts',
  'test/docs/replicas.test.ts',
  'test/docs/your-locks.test.ts',
  'test/embed/access.test.ts',
  'test/embed/async-context.test.ts',
  'test/embed/auto-backups.test.ts',
  'test/embed/backup-owners.test.ts',
  'test/embed/backup.test.ts',
  'test/embed/compare-states.test.ts',
  'test/embed/connection-limits.test.ts',
  'test/embed/cut-off-nodes.test.ts',
  'test/embed/dates.test.ts',
  'test/embed/diverged-registry.test.ts',
  'test/embed/effect-crashes.test.ts',
  'test/embed/effect-drain.test.ts',
  'test/embed/failing-callbacks.test.ts',
  'test/embed/few-replicas.test.ts',
  'test/embed/hash-tree.test.ts',
  'test/embed/http-logins.test.ts',
  'test/embed/http-ui.test.ts',
  'test/embed/in-a-framework.test.ts',
  'test/embed/job-monitoring.test.ts',
  'test/embed/jobs.test.ts',
  'test/embed/limits.test.ts',
  'test/embed/machine-changes.test.ts',
  'test/embed/machine-effects.test.ts',
  'test/embed/machine-healing.test.ts',
  'test/embed/machine-migrations.test.ts',
  'test/embed/machine-mistakes.test.ts',
  'test/embed/machine-work.test.ts',
  'test/embed/maintenance.test.ts',
  'test/embed/maps.test.ts',
  'test/embed/member-certificates.test.ts',
  'test/embed/older-copy.test.ts',
  'test/embed/on-demand.test.ts',
  'test/embed/outage-login.test.ts',
  'test/embed/own-node.test.ts',
  'test/embed/recovery-hold.test.ts',
  'test/embed/replica-mishaps.test.ts',
  'test/embed/replica-surroundings.test.ts',
  'test/embed/replicas.test.ts',
  'test/embed/restored-clients.test.ts',
  'test/embed/return-with-certificates.test.ts',
  'test/embed/rights-transitions.test.ts',
  'test/embed/save-for-restart.test.ts',
  'test/embed/secret.test.ts',
  'test/embed/service.test.ts',
  'test/embed/shutdown-replicas.test.ts',
  'test/embed/skip-entries.test.ts',
  'test/embed/slow-surroundings.test.ts',
  'test/embed/state-limit.test.ts',
  'test/embed/stuck-thread.test.ts',
  'test/embed/tables.test.ts',
  'test/embed/thread.test.ts',
  'test/embed/tls-material.test.ts',
  'test/embed/unversioned-deploys.test.ts',
  'test/embed/verify.test.ts',
  'test/embed/waiting-writes.test.ts',
  'test/etcd/availability.test.ts',
  'test/etcd/credentials/ends.test.ts',
  'test/etcd/json-mapping.test.ts',
  'test/etcd/json.test.ts',
  'test/etcd/lagging-follower.test.ts',
  'test/etcd/large.test.ts',
  'test/etcd/limits.test.ts',
  'test/etcd/logins.test.ts',
  'test/etcd/maintenance.test.ts',
  'test/etcd/rights.test.ts',
  'test/etcd/snapshot-import.test.ts',
  'test/examples/examples.test.ts',
  'test/examples/job-queue.test.ts',
  'test/examples/journal-conformance.test.ts',
  'test/jepsen-lite/ambient-inputs.test.ts',
  'test/jepsen-lite/checkers-all-orders.test.ts',
  'test/jepsen-lite/cli-files.test.ts',
  'test/jepsen-lite/cli-simulate.test.ts',
  'test/jepsen-lite/evaluate.test.ts',
  'test/jepsen-lite/explain-machines.test.ts',
  'test/jepsen-lite/explain.test.ts',
  'test/jepsen-lite/explore.test.ts',
  'test/jepsen-lite/injector.test.ts',
  'test/jepsen-lite/mutants.test.ts',
  'test/jepsen-lite/own-store.test.ts',
  'test/jepsen-lite/plan-evidence.test.ts',
  'test/jepsen-lite/plan-parts.test.ts',
  'test/jepsen-lite/plan.test.ts',
  'test/jepsen-lite/real-addresses.test.ts',
  'test/jepsen-lite/real-crash-images.test.ts',
  'test/jepsen-lite/real-disk.test.ts',
  'test/jepsen-lite/real-lost-journal.test.ts',
  'test/jepsen-lite/real-machine.test.ts',
  'test/jepsen-lite/real-memory.test.ts',
  'test/jepsen-lite/real-process.test.ts',
  'test/jepsen-lite/real-rights.test.ts',
  'test/jepsen-lite/real.test.ts',
  'test/jepsen-lite/replay-file.test.ts',
  'test/jepsen-lite/seed-runs.test.ts',
  'test/jepsen-lite/simulation-addresses.test.ts',
  'test/jepsen-lite/simulation-apply.test.ts',
  'test/jepsen-lite/simulation-backups.test.ts',
  'test/jepsen-lite/simulation-bootstrap.test.ts',
  'test/jepsen-lite/simulation-bounds.test.ts',
  'test/jepsen-lite/simulation-certificates.test.ts',
  'test/jepsen-lite/simulation-dialing.test.ts',
  'test/jepsen-lite/simulation-etcd-watch.test.ts',
  'test/jepsen-lite/simulation-extremes.test.ts',
  'test/jepsen-lite/simulation-hash-trees.test.ts',
  'test/jepsen-lite/simulation-holds.test.ts',
  'test/jepsen-lite/simulation-jobs.test.ts',
  'test/jepsen-lite/simulation-levels.test.ts',
  'test/jepsen-lite/simulation-machines.test.ts',
  'test/jepsen-lite/simulation-memory.test.ts',
  'test/jepsen-lite/simulation-neighbour.test.ts',
  'test/jepsen-lite/simulation-one-machine.test.ts',
  'test/jepsen-lite/simulation-operator.test.ts',
  'test/jepsen-lite/simulation-promises.test.ts',
  'test/jepsen-lite/simulation-repeats.test.ts',
  'test/jepsen-lite/simulation-replicas.test.ts',
  'test/jepsen-lite/simulation-rights.test.ts',
  'test/jepsen-lite/simulation-sleep.test.ts',
  'test/jepsen-lite/simulation-slow-applying.test.ts',
  'test/jepsen-lite/simulation-twice.test.ts',
  'test/jepsen-lite/simulation-upgrade.test.ts',
  'test/jepsen-lite/sqlite-syncs.test.ts',
  'test/jepsen-lite/user-coverage.test.ts',
  'test/jepsen-lite/user-locks.test.ts',
  'test/jepsen-lite/user-log-store.test.ts',
  'test/jepsen-lite/user-machines.test.ts',
  'test/jepsen-lite/user-state-machine.test.ts',
  'test/log-store/adapters.test.ts',
  'test/log-store/file-conformance.test.ts',
  'test/log-store/frozen-owner.test.ts',
  'test/log-store/level-conformance.test.ts',
  'test/log-store/level-tables.test.ts',
  'test/log-store/locks-and-losses.test.ts',
  'test/log-store/sqlite-conformance.test.ts',
  'test/log-store/suite-fails.test.ts',
  'test/log-store/suite-holds.test.ts',
  'test/log-store/suite-mutants.test.ts',
  'test/machine/extremes/memory.test.ts',
  'test/machine/extremes/total.test.ts',
  'test/machine/extremes/worst-cases.test.ts',
  'test/machine/simulation.test.ts',
  'test/machine/verify.test.ts',
  'test/node/large-states.test.ts',
  'test/node/snapshot-streaming.test.ts',
  'test/process/connection-floods.test.ts',
  'test/process/descriptors.test.ts',
  'test/process/endings.test.ts',
  'test/process/full-heap.test.ts',
  'test/process/greedy-clients.test.ts',
  'test/process/large-ranges.test.ts',
  'test/process/machine-years.test.ts',
  'test/process/own-address.test.ts',
  'test/process/s3-storage.test.ts',
  'test/process/skip-runbook.test.ts',
  'test/process/typed-settings.test.ts',
  'test/process/warnings.test.ts',
  'test/release/steps.test.ts',
  'test/replay/coverage.test.ts',
  'test/runner/ci-script.test.ts',
  'test/runner/time-limit.test.ts',
  'test/server/cluster.test.ts',
  'test/server/login-clients.test.ts',
  'test/service/containers.test.ts',
  'test/service/one-machine.test.ts',
  'test/service/runbooks.test.ts',
  'test/service/scripts.test.ts',
  'test/service/store-faults.test.ts',
  'test/service/store-swaps.test.ts',
  'test/service/watchers.test.ts',
];
/** Files of `LONG` that `--long --quick` leaves out. */
const FULL_ONLY = [
  // The slowest tests of the test tools themselves: the fault kit and the conformance suite.
  'test/examples/journal-conformance.test.ts',
  'test/jepsen-lite/cli-files.test.ts',
  'test/jepsen-lite/cli-simulate.test.ts',
  'test/jepsen-lite/explain-machines.test.ts',
  'test/jepsen-lite/explain.test.ts',
  'test/jepsen-lite/injector.test.ts',
  'test/jepsen-lite/own-store.test.ts',
  'test/jepsen-lite/plan-evidence.test.ts',
  'test/jepsen-lite/plan-parts.test.ts',
  'test/jepsen-lite/real-addresses.test.ts',
  'test/jepsen-lite/real-machine.test.ts',
  'test/jepsen-lite/real-memory.test.ts',
  'test/jepsen-lite/real-rights.test.ts',
  'test/jepsen-lite/replay-file.test.ts',
  'test/jepsen-lite/seed-runs.test.ts',
  'test/jepsen-lite/user-coverage.test.ts',
  'test/jepsen-lite/user-log-store.test.ts',
  'test/jepsen-lite/user-machines.test.ts',
  'test/jepsen-lite/user-state-machine.test.ts',
  'test/log-store/suite-fails.test.ts',
  'test/log-store/suite-mutants.test.ts',
  // `.ci/run` runs these in `test:node`.
  'test/embed/thread.test.ts',
  'test/embed/tls-material.test.ts',
  // `test:network` and `test:replicas` have similar scenarios.
  'test/docs/replicas.test.ts',
  'test/embed/cut-off-nodes.test.ts',
  'test/embed/replica-mishaps.test.ts',
  'test/embed/slow-surroundings.test.ts',
  // Rare repairs and mistakes of operators.
  'test/cli/bad-installation.test.ts',
  'test/cli/certificates.test.ts',
  'test/cli/verify-machines.test.ts',
  'test/embed/diverged-registry.test.ts',
  'test/embed/unversioned-deploys.test.ts',
  'test/service/runbooks.test.ts',
];
/** At full length these bound how long a node is busy, so they run one at a time. */
const EXTREMES = [
  'test/machine/extremes/total.test.ts',
  'test/machine/extremes/worst-cases.test.ts',
  'test/process/connection-floods.test.ts',
  'test/process/connection-table.test.ts',
  'test/process/departures.test.ts',
  'test/process/large-ranges.test.ts',
];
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
/** A file that measures or collects the heap gets its own process, too. */
const MEASURES_HEAP = /--expose-gc|collected-stores/;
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

/** The stored time of a file is that of its usual form: the long one only if it is in `LONG`. */
const hasUsualForm = (path) => process.env.HOLDFAST_LONG !== '1' || LONG.includes(path);

function described(path, times) {
  const isIsolated = ISOLATED_AREAS.test(path) || MEASURES_HEAP.test(readFileSync(path, 'utf8'));
  const stored = hasUsualForm(path) ? times[path] : undefined;
  return { path, isIsolated, seconds: stored ?? (isIsolated ? UNKNOWN_ISOLATED_S : UNKNOWN_S) };
}

function isWanted(path) {
  if (wanted.length > 0 && !wanted.some((part) => path.includes(part))) return false;
  if (SIMULATED.test(path) ? isOnlyReal : isOnlySimulated) return false;
  if (isExtreme) return EXTREMES.includes(path) && (!isQuick || LONG.includes(path));
  if (isLong && (EXTREMES.includes(path) || (isQuick && FULL_ONLY.includes(path)))) return false;
  if (!LONG.includes(path)) {
    return !isLong || (!isQuick && readFileSync(path, 'utf8').includes('HOLDFAST_LONG'));
  }
  return isLong || wanted.some((part) => !isQuick || path.endsWith(`${part}.test.ts`));
}

function limitMsFor(paths) {
  const isSlow = process.env.HOLDFAST_LONG === '1' || paths.some((path) => LONG.includes(path));
  const seconds = Number(process.env.TEST_TIMEOUT_S || (isSlow ? LONG_LIMIT_S : LIMIT_S));
  if (seconds >= 0) return Math.min(seconds * 1000 || NO_LIMIT_MS, NO_LIMIT_MS);
  console.error('TEST_TIMEOUT_S is a number of seconds, or 0 for no limit');
  return process.exit(2);
}

const matching = [...testFiles('test')].filter(isWanted);
if (matching.length === 0) {
  console.error(`no test file matches: ${wanted.join(' ')}`);
  process.exit(2);
}
const changed = isOnlyChanged ? changedFiles() : undefined;
const paths = matching.filter((path) => changed === undefined || isAffected(path, changed));
if (isOnlyChanged) console.log(`the changes may affect ${paths.length} test files`);
const directory = mkdtempSync(join(tmpdir(), 'holdfast-test-'));
process.on('exit', () => rmSync(directory, { recursive: true, force: true }));
/** A run of chosen files gives the best reports, at some cost in time. CI does not. */
const isDebugged = wanted.length > 0 && !isQuick;
const isTracked = (path) => isDebugged || !UNTRACKED_AREAS.test(path);
const times = storedTimes();
let groupCount = 0;

function poolOf(some, concurrency, niceness) {
  const files = some.map((path) => described(path, times));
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
  if (storesTimes) storeTimes(allGroups, hasUsualForm);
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
