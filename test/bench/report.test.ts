/** The table, the goals and the page. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Figures, Row } from '../../bench/measure/figures.ts';
import { changesSince } from '../../bench/report/against-earlier.ts';
import { redisTable } from '../../bench/report/against-redis.ts';
import { COMPARISONS, comparisonsOf, comparisonTable } from '../../bench/report/comparisons.ts';
import { featureTable } from '../../bench/report/features.ts';
import { GOALS, verdictOf } from '../../bench/report/goals.ts';
import { page } from '../../bench/report/page.ts';
import { plot } from '../../bench/report/plot.ts';
import { familyTable, goalTable } from '../../bench/report/table.ts';
import { FAMILIES } from '../../bench/rows/families.ts';
import { put } from '../../bench/rows/loads.ts';

function row(contestant: string, x: number, ...runs: readonly Figures[]): Row {
  return { family: 'put', point: `${x} in flight`, x, contestant, runs };
}

const ROWS: readonly Row[] = [
  row('sqlite', 100, { perSecond: 50_000, p99Ms: 3 }, { perSecond: 40_000, p99Ms: 3 }),
  row('file', 100, { perSecond: 40_000 }, { perSecond: 40_000 }),
  {
    ...row('etcd', 100, { perSecond: 10_000, p99Ms: 12 }, { perSecond: 10_000, p99Ms: 12 }),
    version: '3.5.30',
  },
  row('limit sqlite', 100, { perSecond: 90_000 }, { perSecond: 90_000 }),
];
const RESULTS = {
  environment: {
    date: '2026-01-01T00:00:00.000Z',
    cpu: 'a <fast> one',
    cores: 2,
    memoryGiB: 8,
    kernel: '6',
    loadBefore: 0,
    fsync: { p50: 0.5, p90: 1, p99: 2, p999: 3, max: 4 },
    fsyncModes: {},
    versions: { node: '20' },
  },
  runs: 2,
  measureMs: 3000,
  comparisons: [],
  rows: ROWS,
  failures: ['get, level: gone'],
};

test('a row of the table shows its medians, and the factors to peer and limit', () => {
  const lines = familyTable(put, ROWS).split('\n');
  const sqlite = lines.find((line) => line.includes(' sqlite '));
  assert.match(sqlite ?? '', /45,000 .* 3\.00 .* 4\.50 +0\.50$/);
  const etcd = lines.find((line) => /flight +etcd 3\.5\.30 /.test(line));
  assert.match(etcd ?? '', /10,000 .* - +-$/);
  assert.match(lines[1] ?? '', /x etcd 3\.5\.30 +x limit$/);
});

test('goals are checked by the measured rows, and goals without rows are left out', () => {
  const table = goalTable(ROWS);
  assert.match(table, /100 in flight, against etcd 3\.5\.30 +4\.00x +- +5\.00x +not yet/);
  assert.equal(table.trimEnd().split('\n').length, 2);
  assert.equal(goalTable([]), '');
});

test('the comparisons show who is ahead, and no ratio where etcd has failed', () => {
  const idle = { family: 'idle', point: 'idle', x: undefined };
  const rows = [
    ...ROWS,
    row('file', 1, { perSecond: 900 }),
    { ...idle, contestant: 'file', runs: [{ percent: 2.25 }] },
    { ...idle, contestant: 'etcd', runs: [{ percent: 0.9 }] },
  ];
  assert.deepEqual(comparisonTable(comparisonsOf(rows, '3.5.30')).trimEnd().split('\n'), [
    '| | Holdfast | etcd 3.5.30 | ratio | ahead |',
    '|---|--:|--:|--:|---|',
    '| durable puts a second, 1 in flight | 900 | failed | - | - |',
    '| durable puts a second, 100 in flight | 40,000 | 10,000 | 4.0x | Holdfast |',
    '| idle node, % of a core | 2.25 | 0.90 | 2.5x | etcd |',
  ]);
  assert.match(goalTable(rows), /idle node.* 2\.50x +- +0\.50x +not yet/);
});

function rates(family: string, point: string, byName: Figures): Row[] {
  return Object.entries(byName).map(([contestant, perSecond]) => {
    return { family, point, x: undefined, contestant, runs: [{ perSecond }] };
  });
}

test('required ratios are listed apart from goals, and only they can be missed', () => {
  const rows = [...ROWS, ...rates('put', '1,000 in flight', { file: 2, etcd: 1 })];
  const [required, goals] = goalTable(rows).split('\n\n');
  assert.match(required!, /^required of a release .*\n.*1,000 in flight.* 2\.90x +5\.00x +missed$/);
  assert.match(goals!, /^goals .*\n.* 100 in flight.* not yet\n$/);
});

test('the comparisons show puts on another store', () => {
  const rows = rates('put-level', '1 in flight', { level: 3, etcd: 2 });
  assert.match(comparisonTable(comparisonsOf(rows, '3')), /on LevelDB.* 1 in flight .* 1\.5x /);
});

test('a service is shown as ratios to Redis, with those of the earlier release', () => {
  const rows = rates('service', 'get', { redis: 1000, leader: 2000, 'leader 0.6.0': 250 });
  const line = (earlier?: string): string => redisTable(rows, earlier).split('\n')[2]!;
  assert.equal(line(), '| get | 1,000 | failed | failed | failed | 2.0x | failed |');
  assert.match(line('0.6.0'), /\| 2\.0x \(0\.25x\) \|/);
  assert.equal(redisTable(ROWS, undefined), '');
});

test('a feature is shown as the ratio of its time to that of its baseline', () => {
  const point = 'update, 100 at once';
  const rows = Object.entries({ holdfast: 30, baseline: 20 }).map(([contestant, micros]) => {
    return { family: 'features', point, x: undefined, contestant, runs: [{ micros }] };
  });
  assert.match(featureTable(rows), /\n\| update \| .* \| 10 at once \| - \| 1\.5 \|\n$/);
  assert.equal(featureTable(ROWS), '');
});

test('less is better for some goals', () => {
  const failover = GOALS.find(({ unit, better }) => unit === 'ms' && better === 'less');
  assert.ok(failover?.must !== undefined);
  assert.equal(verdictOf(failover, failover.goal), 'goal');
  assert.equal(verdictOf(failover, failover.must), 'must');
  assert.equal(verdictOf(failover, failover.must + 1), 'missed');
  assert.equal(verdictOf(failover, undefined), 'not measured');
});

test('every goal can be checked by some row of some family', () => {
  const everything = GOALS.map((goal) => {
    // Rows of every possible family and contestant, with all figures.
    return [goal, goal.measured(allRows())] as const;
  });
  const unmeasured = everything.filter(([, measured]) => measured === undefined);
  assert.deepEqual(
    unmeasured.map(([goal]) => goal.text),
    [],
  );
});

function allRows(): Row[] {
  const contestants = [
    'sqlite',
    'sqlite, 1,000 keys',
    'etcd',
    'file',
    'memory',
    'holdfast',
    'holdfast 0.5.0',
    'bullmq',
    'redis',
    'has the store',
    'leader',
    'follower',
    'counter',
    'registry',
    'overwrite, random',
  ];
  return FAMILIES.flatMap(({ name, columns }) => {
    const runs = [Object.fromEntries(columns.map(({ figure }) => [figure, 1]))];
    const refs = [
      ...[1000, 1024, 1_000_000].map((x) => ({ x, point: `${x}` })),
      ...COMPARISONS.map(({ point }) => ({ x: undefined, point })),
      ...['put, 1', 'get, 1', 'get, 100', 'local get, 1', 'withLock, 100'].map((load) => ({
        x: undefined,
        point: `${load} in flight`,
      })),
    ];
    return contestants.flatMap((contestant) =>
      refs.map((ref) => ({ family: name, ...ref, contestant, runs })),
    );
  });
}

test('the page has tables, plots and failures, loads nothing, and escapes all text', () => {
  const html = page(RESULTS);
  assert.match(html, /a &lt;fast&gt; one/);
  assert.match(html, /get, level: gone/);
  assert.match(html, /<h2 id="put">/);
  assert.match(html, /<th>x etcd 3\.5\.30<\/th>/);
  assert.match(html, /against etcd 3\.5\.30<\/td>/);
  assert.ok((html.match(/<svg /g) ?? []).length >= 3);
  assert.doesNotMatch(html, /<script|<link|src=|@import|url\(/);
});

test('a plot leaves out what cannot be drawn, and names every line', () => {
  const lines = [
    {
      name: 'one',
      isReference: false,
      points: [
        { x: 1, y: 10 },
        { x: 10, y: 100 },
      ],
    },
    { name: 'none', isReference: true, points: [{ x: 1, y: 0 }] },
  ];
  const svg = plot({ title: 't', xTitle: 'x', yTitle: 'y', lines });
  assert.match(svg, />one<\/text>/);
  assert.doesNotMatch(svg, />none<|NaN|Infinity/);
  assert.equal(plot({ title: 't', xTitle: 'x', yTitle: 'y', lines: [] }), '');
});

function run(perSecond: number, p99Ms: number, serverMicros: number): Figures {
  return { perSecond, p99Ms, serverMicros, clientMicros: 10 };
}

test('each row is compared with the same row of the earlier build, round by round', () => {
  const rows = [
    row('file', 1, run(90, 4, 50), run(450, 4, 50), run(10, 4, 50)),
    row('file 0.4.0', 1, run(100, 2, 30), run(500, 2, 30), run(100, 2, 30)),
    row('file', 100, run(7, 7, 7)),
    row('etcd', 1, run(7, 7, 7)),
  ];
  assert.deepEqual(changesSince('0.4.0', [put], rows), [
    { row: 'put, 1 in flight', store: 'file', speed: 0.9, processorTime: 1.5 },
  ]);
  const [byLatency] = changesSince('0.4.0', [{ name: 'put', headline: 'p99Ms' }], rows);
  assert.equal(byLatency!.speed, 0.5);
});
