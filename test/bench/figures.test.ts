/** Medians, percentiles and ratios, which every row of the benchmark uses. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { test } from 'node:test';
import { medians, ratio, type Row } from '../../bench/measure/figures.ts';
import { vetted } from '../../bench/measure/plausibility.ts';
import { median, percentiles } from '../../bench/measure/statistics.ts';
import { cpuMsOfAll } from '../../bench/measure/usage.ts';
import { inRounds } from '../../bench/measure/rounds.ts';
import { contest, type Bench } from '../../bench/rows/family.ts';
import { until } from '../support/until.ts';

function row(contestant: string, ...perSecond: readonly number[]): Row {
  const runs = perSecond.map((value) => ({ perSecond: value }));
  return { family: 'put', point: '1 in flight', x: 1, contestant, runs };
}

test('percentiles use the nearest rank, for samples in any order', () => {
  const samples = Array.from({ length: 1000 }, (_, i) => 1000 - i);
  assert.deepEqual(percentiles(samples), { p50: 500, p90: 900, p99: 990, p999: 999, max: 1000 });
  assert.deepEqual(percentiles([]), { p50: 0, p90: 0, p99: 0, p999: 0, max: 0 });
});

test('a median is the middle value, or the mean of the two middle values', () => {
  assert.equal(median([10, 1, 2]), 2);
  assert.equal(median([4, 1, 2, 10]), 3);
  assert.ok(Number.isNaN(median([])));
});

test('medians are taken figure by figure, over the runs that have it', () => {
  const runs = [{ a: 1, b: 7 }, { a: 3 }, { a: 2 }];
  assert.deepEqual(medians(runs), { a: 2, b: 7 });
});

test('a ratio compares runs of the same turn, so that drift cancels', () => {
  // The machine became ten times slower for both, but each round still has the factor two.
  assert.equal(ratio(row('a', 200, 20, 18), row('b', 100, 10, 9), 'perSecond'), 2);
  assert.equal(ratio(row('a', 1), row('b', 1), 'p50Ms'), undefined);
});

/** Returns the failure of etcd's row, or else the version that the row was given. */
function verdict(figure: string, ours: number, ...theirs: readonly number[]): string {
  const rows = [
    { ...row('file'), runs: theirs.map(() => ({ [figure]: ours })) },
    { ...row('etcd'), runs: theirs.map((value) => ({ [figure]: value })) },
  ];
  const family = { headline: figure, peerOf: () => 'etcd' };
  const failures: string[] = [];
  const kept = vetted(rows, family, '3.5', (what, why) => failures.push(`${what}: ${why}`));
  assert.equal(kept.length + failures.length, rows.length);
  return failures[0] ?? `${kept[1]?.version}`;
}

test('a peer that does not work is a failed row, and one that is far ahead is not', () => {
  assert.equal(verdict('perSecond', 750, 60, 250, 260), '3.5');
  assert.equal(verdict('perSecond', 750, 90_000), '3.5');
  assert.match(
    verdict('perSecond', 750, 6, 6),
    /^put, 1 in flight, etcd 3\.5: .* 30 times worse than file/,
  );
  assert.match(verdict('perSecond', 750, 250, 60, 60), /its best run \(perSecond was 250, 60, 60/);
  assert.match(verdict('perSecond', 750, 250, 0, 250), /a run has no result/);
  assert.match(verdict('cpuMs', 10, 400), /30 times worse/);
  assert.match(verdict('cpuMs', 10, 10, 40, 40), /its best run/);
  assert.equal(verdict('cpuMs', 400, 10), '3.5');
});

test('processor time is finer than a tick, and unknown if a server has ended', async (t) => {
  if (!existsSync('/proc/self/schedstat')) return t.skip('the system has no such statistics');
  const before = process.cpuUsage();
  const cpuMs = await cpuMsOfAll([process.pid]);
  const after = process.cpuUsage();
  // The scheduler updates the time of a running thread only at its own ticks.
  assert.ok(cpuMs > (before.user + before.system) / 1000 - 20, `${cpuMs}`);
  assert.ok(cpuMs <= (after.user + after.system) / 1000 + 1, `${cpuMs}`);
  // Only ticks count the threads that have ended, so this needs a process without any.
  const server = spawn(process.execPath, ['-e', 'setInterval(() => {}, 1)'], { timeout: 60_000 });
  t.after(() => server.kill());
  await until('a time between two ticks', async () => (await cpuMsOfAll([server.pid])) % 10 !== 0);
  await assert.rejects(cpuMsOfAll([process.pid, undefined]), /a server has ended/);
});

test('contestants take turns, and one that fails is not measured again', async () => {
  const order: string[] = [];
  const rows: Row[] = [];
  const failures: string[] = [];
  const contestant = (name: string) => ({
    name,
    measure: async ({ label }: { label: string }, run: number) => {
      order.push(`${label}${run}${name}`);
      if (name === 'b' && label === 'y') throw new Error('no answer');
      return { perSecond: run };
    },
    stop: async () => undefined,
  });
  await inRounds({
    family: 'f',
    points: [{ label: 'x' }, { label: 'y', x: 2 }],
    contestants: [contestant('a'), contestant('b')],
    runs: 2,
    onRow: (one) => rows.push(one),
    onFailure: (what, error) => failures.push(`${what}: ${String(error)}`),
  });
  assert.deepEqual(order, ['x0a', 'x0b', 'x1a', 'x1b', 'y0a', 'y0b', 'y1a']);
  assert.deepEqual(
    rows.map(({ point, contestant: who }) => point + who),
    ['xa', 'xb', 'ya'],
  );
  assert.deepEqual(failures, ['f, y, b: Error: no answer']);
});

test('beside an earlier build each run has new processes, in alternating order', async () => {
  const started: string[] = [];
  const rows: Row[] = [];
  const entrant = (name: string) => async () => {
    const perSecond = started.push(name);
    return { name, measure: async () => ({ perSecond }), stop: async () => undefined };
  };
  const bench = {
    options: { runs: 3, turns: 1 },
    earlier: {},
    onRow: (one: Row) => rows.push(one),
  };
  await contest(bench as unknown as Bench, 'f', [{ label: 'x' }], [entrant('a'), entrant('b')]);
  assert.equal(started.join(''), 'abbaab');
  assert.deepEqual(
    rows.map(({ contestant, runs }) => [contestant, ...runs.map((run) => run['perSecond'])]),
    [
      ['a', 1, 4, 5],
      ['b', 2, 3, 6],
    ],
  );
});

test('beside an earlier build a run is the mean of its turns, which alternate', async () => {
  const turns: string[] = [];
  const rows: Row[] = [];
  const entrant = (name: string) => async () => ({
    name,
    measure: async () => ({ perSecond: turns.push(name) ** 2 }),
    stop: async () => undefined,
  });
  const options = { runs: 1, turns: 4 };
  const bench = { options, earlier: {}, onRow: (one: Row) => rows.push(one) };
  await contest(bench as unknown as Bench, 'f', [{ label: 'x' }], [entrant('a'), entrant('b')]);
  assert.equal(turns.join(''), 'abababab');
  assert.deepEqual(
    rows.map(({ runs }) => runs),
    [[{ perSecond: 21 }], [{ perSecond: 30 }]],
  );
});
