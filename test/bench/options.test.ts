/** How the benchmark reports invalid options. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { earlierBuild } from '../../bench/earlier-build.ts';
import { parseOptions, type RawOptions } from '../../bench/options.ts';
import { chooseEtcd } from '../../bench/peers/choose-etcd.ts';

const FAMILIES = ['put', 'get', 'locks'];
const PROGRAM = fileURLToPath(new URL('../../bench/main.js', import.meta.url));

function run(...flags: readonly string[]): Promise<{ code: unknown; out: string; err: string }> {
  return new Promise((resolve) => {
    execFile(process.execPath, [PROGRAM, ...flags], (error, out, err) => {
      resolve({ code: error === null ? 0 : error.code, out, err });
    });
  });
}

test('an invalid option is rejected with its name and the valid values', () => {
  const cases: readonly (readonly [RawOptions, RegExp])[] = [
    [{ rows: 'put,gets' }, /--rows: there is no 'gets'; choose from put, get, locks/],
    [{ store: 'memory' }, /--store: there is no 'memory'; choose from sqlite, level, file/],
    [{ inFlight: '1,x' }, /--in-flight 1,x: whole numbers from 1 to 10000/],
    [{ inFlight: '0' }, /--in-flight 0/],
    [{ runs: '0' }, /--runs 0: a whole number from 1 to 100/],
    [{ runs: '1.5' }, /--runs 1\.5/],
    [{ time: '3' }, /--time 3: from 100ms to 10m/],
    [{ time: '99ms' }, /--time 99ms/],
    [{ time: '11m' }, /--time 11m/],
    [{ node: 'latest' }, /--node latest: a version like 26/],
    [{ compare: '0.3.0,0.4.0' }, /--compare 0.3.0,0.4.0: one run takes one release or commit/],
  ];
  for (const [raw, message] of cases) {
    assert.throws(() => parseOptions(raw, FAMILIES), message, JSON.stringify(raw));
  }
});

test('without options everything runs five times; --quick runs less', () => {
  const usual = parseOptions({}, FAMILIES);
  assert.deepEqual(usual.rows, FAMILIES);
  assert.deepEqual([usual.runs, usual.measureMs, usual.etcd], [5, 3000, false]);
  const quick = parseOptions({ quick: true, runs: '2', rows: 'locks, put' }, FAMILIES);
  assert.deepEqual(quick.rows, ['put', 'locks']);
  assert.equal(quick.runs, 2);
  assert.ok(quick.measureMs < usual.measureMs);
});

test('--summary compares the file store with etcd, and --rows narrows it', () => {
  const puts = ['put', 'put-sqlite', 'put-level'];
  const all = [...puts, 'get', 'locks', 'cold', 'idle', 'large', 'kubernetes'];
  const summary = parseOptions({ summary: true }, all);
  assert.deepEqual([summary.etcd, summary.stores, summary.runs], [true, ['file'], 5]);
  assert.deepEqual(summary.rows, [...puts, 'get', 'cold', 'idle', 'large', 'kubernetes']);
  assert.deepEqual(parseOptions({ summary: true, rows: 'locks' }, all).rows, ['locks']);
});

test('published figures come from the package', () => {
  const runs = [{ summary: true }, { summary: true, node: '27' }, { compare: 'release' }];
  const all = runs.map((raw) => parseOptions({ rows: 'put', ...raw }, FAMILIES));
  const measured = all.map(({ node, isPacked }) => `${node} ${isPacked}`);
  assert.deepEqual(measured, ['undefined true', '27 true', 'undefined true']);
});

test('beside an earlier build, the measured time is split into turns', () => {
  const split = ['release', 'etcd']
    .map((compare) => parseOptions({ rows: 'put', time: '3s', compare }, FAMILIES))
    .map(({ turns, measureMs }) => `${turns} of ${measureMs} ms`);
  assert.deepEqual(split, ['6 of 500 ms', '1 of 3000 ms']);
});

test('--compare takes a release beside etcd, and names what it takes', () => {
  const all = ['put', 'get', 'locks', 'idle', 'etcd-put'];
  const { earlier, etcd, rows, stores } = parseOptions({ compare: 'release,etcd' }, all);
  assert.deepEqual([earlier, etcd, stores], ['release', true, ['file']]);
  assert.deepEqual(rows, ['put', 'get', 'locks', 'etcd-put']);
  for (const name of ['consul', '', '--all']) {
    const choices = /choose etcd, redis, bullmq, release, 0\.1\.0, .* or a commit$/;
    assert.throws(() => earlierBuild(name), choices);
  }
});

test('--compare takes Redis beside a release', () => {
  const { redis, earlier } = parseOptions({ rows: 'service', compare: 'redis,0.6.0' }, ['service']);
  assert.deepEqual([redis, earlier], [true, '0.6.0']);
});

test('--compare rejects a row that cannot measure an earlier build', () => {
  const all = ['put', 'values', 'idle'];
  const message = /--rows: --compare release cannot compare 'idle'; choose from put, get, /;
  assert.throws(() => parseOptions({ compare: 'release', rows: 'put,idle' }, all), message);
  assert.deepEqual(parseOptions({ compare: 'release', rows: 'values' }, all).rows, ['values']);
  assert.deepEqual(parseOptions({ compare: 'etcd', rows: 'idle' }, all).rows, ['idle']);
});

test('--etcd asks for a comparison, and must name etcd', () => {
  assert.equal(parseOptions({ etcd: 'bin' }, FAMILIES).etcd, true);
  for (const path of ['no-such-file', 'docs', process.execPath]) {
    assert.throws(() => chooseEtcd(path), /--etcd .*: give the program etcd or its folder/);
  }
});

test('a bad flag is one line on stderr and exit code 2; --help is help', async () => {
  const [bad, help] = await Promise.all([run('--rows', 'nothing'), run('--help')]);
  assert.equal(bad.code, 2);
  assert.match(bad.err, /^bench: --rows: there is no 'nothing'[^\n]*\n$/);
  assert.equal(help.code, 0);
  assert.match(help.out, /--compare <list>/);
  assert.equal(help.err, '');
});
