/** A fault counts only if it had an effect, and a run that tested nothing says so. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fault } from '../../jepsen-lite/faults/fault.ts';
import type { Operation } from '../../jepsen-lite/history/operation.ts';
import { FaultSchedule } from '../../jepsen-lite/real/fault-schedule.ts';
import { reportHtml } from '../../jepsen-lite/report/report.ts';
import { drawConfiguration } from '../../jepsen-lite/simulation/configuration.ts';
import type { RunRecord } from '../../jepsen-lite/simulation/run-record.ts';
import { outcomeOf } from '../../jepsen-lite/simulation/outcome.ts';
import { outcomeLine, runJson } from '../../jepsen-lite/simulation/run-text.ts';
import { runSimulation } from '../../jepsen-lite/simulation/run.ts';
import { countsOf, Tally } from '../../jepsen-lite/simulation/tally.ts';
import { sampleRecord } from './support/sample-record.ts';

const PAUSE: Fault = { type: 'pause', node: 'n1', atMs: 0, forMs: 60_000 };
const acted = { fault: PAUSE, targets: ['n1'], fromMs: 0, toMs: 1 };
const idle = { ...acted, targets: [], note: 'no effect: it hit nothing' };
const put: Operation = { process: 0, f: 'put', call: 1, return: 2, type: 'ok', output: null };
const sound: RunRecord = { ...sampleRecord({ operations: 9 }), faults: [acted], history: [put] };
const onlyReads: RunRecord = {
  ...sound,
  history: [
    { ...put, type: 'fail' },
    { ...put, f: 'get' },
    { ...put, f: 'healed', return: put.call },
  ],
};

test('[KIT-445] a real run without a successful write is unknown, in all that it prints', () => {
  const record = { ...onlyReads, harness: 'real' } as const;
  assert.match(outcomeLine(record), /: unknown: tested nothing: no write succeeded; 3 operations /);
  const { outcome, testedNothing } = runJson(record);
  assert.deepEqual([outcome, testedNothing], ['unknown', ['writes']]);
  assert.match(reportHtml(record), /<title>Tested nothing: /);
  assert.deepEqual(runJson({ ...sound, harness: 'real' })['testedNothing'], []);
});

const isWrite = (call: Partial<Operation>): boolean =>
  countsOf({ ...sound, history: [{ ...put, ...call }] }).lacks.length === 0;

test('[KIT-445] a call counts as a write by its whole name, its steps and its output', () => {
  const read = ['r', 'x', null];
  const writes = [
    ...['getAndSet', 'get-or-create', 'list_push', 'ready'].map((f) => ({ f })),
    { f: 'cas', output: true },
    { f: 'txn', value: [read, ['append', 'x', 1]] },
  ];
  const others = [
    ...['getBalance', 'read-all', 'GET', 'listOrders'].map((f) => ({ f })),
    { f: 'cas', output: false },
    { f: 'txn', value: [read] },
  ];
  assert.deepEqual([...writes, ...others].filter(isWrite), writes);
});

test('[KIT-445] a real run may miss two faults by chance, but not three', () => {
  const short = { ...sound, harness: 'real', faults: [idle, idle] } as const;
  assert.match(outcomeLine(short), /: passed, but tested nothing: no fault acted; /);
  assert.equal(outcomeOf(short), 'passed');
  assert.equal(outcomeOf({ ...short, faults: [idle, idle, idle] }), 'unknown');
  assert.equal(outcomeOf({ ...short, faults: [idle, idle, idle, acted] }), 'passed');
});

test('[KIT-445] a history that no checker could use is named', () => {
  const verdict = { type: 'unknown', why: 'it needs a read', provesNothing: true } as const;
  const record = { ...sound, results: [{ checker: 'c', promise: 'p', verdict }] };
  assert.match(
    outcomeLine(record),
    /unknown: it needs a read; tested nothing: nothing was checked/,
  );
});

test('[KIT-445] simulated runs are unknown only if none has a successful write', () => {
  const tally = new Tally();
  tally.add(countsOf(onlyReads));
  tally.add(countsOf(onlyReads));
  assert.equal(tally.outcome, 'unknown');
  assert.match(tally.lines()[0]!, /^2 runs: 0 passed, .* 2 unknown; tested nothing: no write /);
  tally.add(countsOf(sound));
  assert.equal(tally.outcome, 'passed');
  assert.equal(tally.lines()[0], '3 runs: 3 passed, 0 with a violation, 0 unknown');
});

test('[KIT-445] a workload without a successful call under faults does not count', async () => {
  const drawn = drawConfiguration(5, {
    workload: 'register',
    nodes: 1,
    clients: 2,
    faultsMs: 1_000,
    extras: [],
  });
  const mix = [
    { workload: 'register', clients: [0], pace: 1, untilMs: 400 },
    { workload: 'set', clients: [1], pace: 1, atMs: 500 },
  ];
  const crash: Fault = {
    type: 'crash',
    atMs: 450,
    forMs: 600,
    node: 'n1',
    whilePending: false,
    power: false,
  };
  const { record } = await runSimulation({
    seed: 5,
    configuration: { ...drawn, mix },
    faults: [crash],
  });
  const tally = new Tally();
  tally.add(countsOf(record));
  assert.deepEqual(
    [tally.outcome, tally.toJson()['workloads']],
    ['passed', { register: 1, set: 0 }],
  );
  assert.match(tally.lines()[2]!, /^1 of 2 turns .* under faults; not tested under faults: set$/);
});

const faultsOn = async (nodes: number, faults: readonly Fault[]): Promise<unknown> => {
  const overrides = { workload: 'register', nodes, clients: 1, faultsMs: 400, extras: [] };
  const configuration = { ...drawConfiguration(5, overrides), pace: 1 };
  const { record } = await runSimulation({ seed: 5, configuration, faults });
  return record.faults.map(({ targets, note }) => note ?? targets.length > 0);
};

test('[KIT-444] a simulated fault that hits nothing does not count', async () => {
  const when = { atMs: 10, forMs: 380 };
  const links = [
    ['n1', 'n2'],
    ['n2', 'n1'],
  ] as const;
  const faults: readonly Fault[] = [
    { type: 'weather', ...when, loss: 0, duplicate: 0, delayMs: 5, corrupt: 0 },
    { type: 'slowLink', ...when, from: 'n1', to: 'n2', delayMs: 5 },
    { type: 'disk', ...when, node: 'n1', how: { type: 'slow', latencyMs: 5 } },
    { type: 'partition', ...when, atMs: 200, shape: 'pair', links, flapMs: 0 },
  ];
  assert.deepEqual(await faultsOn(2, faults), [true, true, true, true]);
  const silent = 'no effect: nothing was sent over its links';
  const crash: Fault = {
    type: 'crash',
    atMs: 0,
    forMs: 395,
    node: 'n1',
    whilePending: false,
    power: false,
  };
  assert.deepEqual(await faultsOn(1, [crash, ...faults]), [
    true,
    'no effect: it hit no message',
    silent,
    'no effect: it hit no access to the disk',
    silent,
  ]);
});

const inject = () => ({ targets: ['n1'], undo: () => undefined });

test('[PLAN-14] a fault that still runs at the end lasts until the end', async () => {
  const schedule = new FaultSchedule({
    injector: { inject },
    now: () => 7,
    failed: assert.ifError,
  });
  schedule.begin([PAUSE]);
  await sleep(5);
  await schedule.end();
  assert.equal(schedule.records(900)[0]?.toMs, 900);
});
