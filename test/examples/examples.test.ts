/** Every example does what its page says, and is started as the page says. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { withoutTimingWarnings } from '../docs/timing-warnings.ts';
import { freePorts } from '../support/ports.ts';
import { testInThirds } from '../support/thirds.ts';
import { runExample, type ExampleRun } from './run-example.ts';

const test = testInThirds();

interface Expectation {
  readonly args: readonly string[];
  /** All printed lines, in this order. */
  readonly lines: readonly RegExp[];
  /** Lines that are left out, because their number depends on the version of Node.js. */
  readonly omitted?: RegExp;
}

const EXAMPLES: Readonly<Record<string, Expectation>> = {
  'embed-a-node': {
    args: [],
    lines: [
      /^[abc] leads$/,
      /^a wrote revision (\d+); b reads 100$/,
      /^c saw put config\/rate = 200$/,
      /^b works alone, with fencing token \d+; still ours: true$/,
    ],
  },
  replicas: {
    args: ['3'],
    lines: [
      /^3 replicas are ready: voter, /,
      ...[1, 2, 3].map((i) => new RegExp(`^replaced ${i} of 3: voter, `)),
      /^sent (\d+) requests, and the service counted \1$/,
    ],
  },
  'trace-a-call': {
    args: [],
    lines: ['put', 'closeSession'].flatMap((operation) => [
      new RegExp(`^${operation}  [\\d.]+ ms$`),
      /^ {2}send {2}[\d.]+ ms$/,
      /^ {2}wait for the leader {2}[\d.]+ ms {2}node=[abc]$/,
      /^ {2}replicate {2}[\d.]+ ms {2}node=[abc] {2}index=\d+$/,
      /^ {2}apply and respond {2}[\d.]+ ms {2}node=[abc] {2}index=\d+$/,
    ]),
  },
  backup: {
    args: [],
    lines: [
      /^saved keys: 1; sessions: 2; bytes: \d+$/,
      /^restored keys: 1; sessions ended, with locks: 2$/,
      /^config\/rate = 100$/,
      /^the lock is free, and its next token is larger: true$/,
    ],
  },
  fencing: {
    args: [],
    lines: [
      /^first holds the lock with token \d+, and pauses$/,
      /^second holds the lock with token \d+: it grew$/,
      /^without fencing the resource holds: the stale work of the first$/,
      /^the fenced resource rejected token \d+$/,
      /^with fencing the resource holds: the work of the second$/,
      /^the registry rejects the first one's put with: session-expired$/,
    ],
  },
  election: {
    args: [],
    lines: [
      /^first leads with token \d+$/,
      /^observed: elected 10\.0\.0\.1:8080$/,
      /^observed: proclaimed 10\.0\.0\.1:9090$/,
      /^the first one's signal is aborted: true$/,
      /^second leads, and its token is larger: true$/,
      /^observed: there is no leader$/,
      /^observed: elected 10\.0\.0\.2:8080$/,
      /^at the end there is a leader: false$/,
    ],
  },
  maps: {
    args: [],
    lines: [
      /^before anyone set it: false$/,
      /^notified of new-checkout: enabled true, for 100 % of users$/,
      /^after: true, here too$/,
      /^rejected with invalid-value: Too big.*<=1$/,
      /^served: new-checkout, old-checkout$/,
    ],
  },
  'same-everywhere': {
    args: [],
    lines: [
      /^all keys compared: a equal, b equal, c equal; diverged: false$/,
      /^one hash of jobs\/ on all nodes: true$/,
      /^another one after an update: true, again on all: true$/,
    ],
  },
  transactions: {
    args: [],
    lines: [
      /^the first time the transfer happened$/,
      /^the second time not: ada to bob: 40$/,
      /^accounts\/ada = 60, accounts\/bob = 40$/,
      /^swapped: true, then false, for it is 50$/,
      /^tickets 1 2 3 4 5$/,
    ],
  },
  'watch-and-resume': {
    args: [],
    lines: [
      /^watching after revision \d+$/,
      /^orders\/1: 1 x rope$/,
      /^watching after revision \d+$/,
      /^orders\/2: 2 x rope$/,
      /^orders\/3: 3 x rope$/,
      /^orders\/4: 4 x rope$/,
      /^no order was missed while revisions went on by 1$/,
    ],
  },
  'table-with-edges': {
    args: [],
    lines: [
      /^workers: first at 10\.0\.0\.1:80, second at 10\.0\.0\.2:80$/,
      /^first works already, at 10\.0\.0\.1:80$/,
      /^the supervisor gets a notice: first is gone \(exit\)$/,
      /^workers: second at 10\.0\.0\.2:80$/,
      /^the supervisor gets a notice: second is gone \(erased\)$/,
      /^the supervisor gets a notice: first is gone \(noentry\)$/,
    ],
  },
  'job-queue': {
    args: [],
    // The mails may be added before the last node has the new version, or after it.
    omitted: /^(?:first|second) has added (?:60|0) mails, with the token \d+$/,
    lines: [
      ...['a', 'b', 'c'].map((id) => new RegExp(`^${id} has version 2 of the queue$`)),
      /^mails sent: 59, given up: 2, open: 0$/,
      /^version 2 knows why: (?:mail 50: no such address; )?mail 150: no such address$/,
    ],
  },
  'fault-injection-queue': {
    args: ['1'],
    // The lines of the summary.
    omitted: /^(?!the queue runs|1 run: |each job)/,
    lines: [
      /^the queue runs in simulated clusters with faults/,
      /^1 run: 1 passed/,
      /^each job was done or given up, and counted once$/,
    ],
  },
  'your-own-state-machine': {
    args: [],
    lines: [/^visits after both: 5$/, /^a linearizable read on the other node: 5$/],
  },
  'swap-the-store': {
    args: [],
    lines: [
      /^each node keeps its log in a journal store$/,
      /^after a restart 100 of 100 keys are there$/,
      /^days\/100: done under token \d+$/,
    ],
  },
  'fault-injection-store': {
    args: ['3'],
    omitted: /^ /,
    lines: [
      /^TAP/,
      /^# Subtest: a cluster on this store under faults, seed 3$/,
      /^ok 1 - a cluster on this store under faults, seed 3$/,
      /^1\.\.1$/,
      /^# tests 1$/,
      /^# suites 0$/,
      /^# pass 1$/,
      /^# fail 0$/,
      ...Array.from({ length: 4 }, () => /^# /),
    ],
  },
  'fault-injection-state-machine': {
    args: ['1..60', '0'],
    // The differences.
    omitted: /^ {4}/,
    lines: [
      /^seed \d+, yours: violation of (state-equal|counter): /,
      /^the shrunk run is too long to print: \d+ faults, \d+ operations, 3 nodes$/,
      /^ {2}Cause: entry \d+, .*"visits".*, has another effect on a node that was restored /,
      /^\d+ runs?: \d+ passed, 1 with a violation, 0 unknown$/,
      /^\d+ operations under \d+ faults; \d+ s of the clusters' time in /,
      /^to repeat the shrunk run: simulate\(\{ \.\.\., replay: '.+jepsen-lite-\d+\.json' \}\)$/,
      /^to repeat the whole run: simulate\(\{ \.\.\., seeds: '\d+' \}\)$/,
      /^the bug was found$/,
    ],
  },
  'failover-tour': {
    // By default the tour requires a new leader within a second. A machine that also runs tests may
    // need longer, and the time is not tested here.
    args: ['--limit-ms', '30000'],
    lines: [
      /three nodes with SQLite logs under/,
      /[abc] leads$/,
      /importing \d+ packages of this machine/,
      /\d+ puts under first\/ acknowledged/,
      /took the lock tour\/lock: session \d+, fencing token \d+/,
      /SIGKILL to the leader [abc] \(pid \d+\) after \d+ puts/,
      /\d+ puts under second\/ acknowledged/,
      /ok {3}a new leader served \d+ ms after the kill/,
      /the leader is now [abc]$/,
      /ok {3}all \d+ acknowledged keys are there/,
      /ok {3}the lock is still held by session \d+ with token \d+/,
      /starting [abc] again/,
      /ok {3}[abc] came back and caught up to revision \d+/,
      /all 4 promises held$/,
    ],
  },
};

/** Only `npm run test:long` runs these. */
const LONG = new Set([
  'fault-injection-queue',
  'fault-injection-state-machine',
  'fault-injection-store',
  'failover-tour',
  'replicas',
]);
const skipsLong = process.env['HOLDFAST_LONG'] === undefined;

function assertLines(run: ExampleRun, { lines: expected, omitted }: Expectation): void {
  const all = run.lines.join('\n') + run.errors;
  const lines = run.lines.filter((line) => omitted?.test(line) !== true);
  assert.equal(lines.length, expected.length, all);
  for (const [i, pattern] of expected.entries()) assert.match(lines[i] ?? '', pattern, all);
}

for (const [name, expected] of Object.entries(EXAMPLES)) {
  const skip = skipsLong && LONG.has(name);
  test(`the example ${name} ends well and prints what it should`, { skip }, async () => {
    const run = await runExample([name, ...expected.args], (await freePorts(3))[0]);
    assert.equal(withoutTimingWarnings(run.errors), '');
    assertLines(run, expected);
    assert.equal(run.code, 0);
  });
}

test('every example is run here', () => {
  const names = readdirSync('examples', { withFileTypes: true })
    .filter((one) => one.isDirectory() || one.name.endsWith('.ts'))
    .map((one) => one.name.replace(/\.ts$/, ''));
  // `npm run test:postgres` runs the one that needs a server.
  assert.deepEqual(names.toSorted(), [...Object.keys(EXAMPLES), 'postgres-store'].toSorted());
});

test('an unknown example name prints the valid names', async () => {
  for (const args of [[], ['nonsense'], ['run']]) {
    const run = await runExample(args);
    assert.equal(run.code, 2);
    for (const name of Object.keys(EXAMPLES)) assert.match(run.errors, new RegExp(`\\b${name}\\b`));
  }
  const tour = await runExample(['failover-tour', '--limit-ms', 'soon']);
  assert.equal(tour.code, 2);
  assert.match(tour.errors, /--limit-ms takes a number above zero/);
});
