/** Runs `test/run.mjs` on small trees of tests that hang. */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { describe, test } from 'node:test';
import { until } from '../support/until.ts';
import { hasEnded } from './processes.ts';

/** If the runner fails to kill a process, that process ends by itself after this time. */
const LIFETIME_MS = 60_000;
const HAS_PROC = existsSync('/proc/self/environ');
const PRELUDE = `import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { before, describe, test } from 'node:test';
const forever = () => new Promise((resolve) => setTimeout(resolve, ${LIFETIME_MS}));
const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${LIFETIME_MS});
`;
const PASSES = "test('passes', () => {}); test('skips', (t) => t.skip());";

interface Run {
  readonly code: number | null;
  readonly output: string;
  /** The lines of each report, without its headline. */
  readonly reports: string[][];
}

/** @param files the code of each test file, by its path in `test` without the extension */
async function run(
  files: Readonly<Record<string, string>>,
  limit: string,
  meanwhile?: (runner: ChildProcess, root: string) => Promise<void>,
): Promise<Run> {
  const root = mkdtempSync(join(tmpdir(), 'holdfast-runner-'));
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  write('package.json', '{ "type": "module" }');
  for (const [name, code] of Object.entries(files)) {
    write(`test/${name}.test.ts`, '');
    write(`dist/test/${name}.test.js`, PRELUDE + code);
  }
  const { NODE_TEST_CONTEXT: _, ...inherited } = process.env;
  const env = { ...inherited, TEST_TIMEOUT_S: limit };
  const begunAt = performance.now();
  const runner = spawn(process.execPath, [resolve('test/run.mjs')], { cwd: root, env });
  let output = '';
  runner.stdout.on('data', (text) => (output += text));
  runner.stderr.on('data', (text) => (output += text));
  await Promise.all([once(runner, 'close'), meanwhile?.(runner, root)]);
  rmSync(root, { recursive: true });
  assert.ok(performance.now() - begunAt < LIFETIME_MS, 'the runner waited for a hung process');
  const reports = [...output.matchAll(/^A test process .*\n((?: {2}.*\n)+)/gm)];
  return {
    code: runner.exitCode,
    output,
    reports: reports.map(([, text]) => text!.trim().split('\n  ')),
  };
}

/**
 * Runs `check` with a short limit. On a busy machine that may expire before a process has reached
 * the place where it hangs, so a failed check is repeated with longer limits.
 */
function withLimit(check: (limit: string) => Promise<void>): () => Promise<void> {
  return () =>
    check('2')
      .catch(() => check('6'))
      .catch(() => check('20'));
}

describe('the time limit of a test process', { concurrency: true }, () => {
  test(
    'names the test or hook that hangs, also in a shared process',
    withLimit(async (limit) => {
      const { code, output, reports } = await run(
        {
          'raft/a': PASSES,
          'raft/b': `${PASSES} describe('suite', () => { test('never settles', forever); });`,
          'server/a': `before(forever); ${PASSES}`,
          'server/b': PASSES,
          'process/a': `process.on('SIGTERM', () => {}); ${PASSES} test('blocks', block);`,
          'process/b': 'block();',
        },
        limit,
      );
      assert.equal(code, 1);
      assert.ok(output.includes(`its time limit of ${limit} s (TEST_TIMEOUT_S):`), output);
      assert.deepEqual(reports.flat().toSorted(), [
        'loading test/process/b.test.ts',
        'running test/process/a.test.ts > blocks',
        'running test/raft/b.test.ts > suite > never settles',
        'running test/server/a.test.ts',
      ]);
    }),
  );

  test(
    'names the files and handles of a process that does not exit',
    withLimit(async (limit) => {
      const { code, reports } = await run(
        {
          'process/a': "test('leaks a timer', () => void forever());",
          'raft/a': `test('leaks a timer', () => void forever());`,
          'raft/b': `test('leaks a socket', () => {
        const server = createServer().listen(0, '127.0.0.1');
        setTimeout(() => server.close(), ${LIFETIME_MS}).unref();
      });`,
        },
        limit,
      );
      assert.equal(code, 1);
      const shared = 'test/raft/a.test.ts, test/raft/b.test.ts';
      const ended = 'all tests have ended, but it did not exit';
      assert.deepEqual(reports.map((lines) => lines.join('; ')).toSorted(), [
        `${ended}; open handles: TCPServerWrap, Timeout; files: ${shared}`,
        `${ended}; open handles: Timeout; files: test/process/a.test.ts`,
      ]);
    }),
  );

  test(
    'names and kills a child process that holds the pipes',
    { skip: !HAS_PROC },
    withLimit(async (limit) => {
      const leaks = `test('leaks a child', () => {
      spawn('sleep', ['${LIFETIME_MS / 1000}'], { stdio: 'inherit', detached: true }).unref();
    });`;
      const { code, reports } = await run({ 'process/a': leaks }, limit);
      assert.equal(code, 1);
      const [state, files, child = ''] = reports.flat();
      assert.equal(state, 'it has exited, but a child process holds its output');
      assert.equal(files, 'files: test/process/a.test.ts');
      assert.match(child, /^child process \d+: sleep 60$/);
      assert.ok(await hasEnded(/\d+/.exec(child)![0]));
    }),
  );
});

describe('a run that ends before the time limit', { concurrency: true }, () => {
  test('an interrupted run names its test, and kills a process that ignores SIGTERM', async () => {
    const ignores = `process.on('SIGTERM', () => {});
      test('blocks', () => { writeFileSync('begun', ''); block(); });`;
    const { code, reports } = await run({ 'process/a': ignores }, '0', async (runner, root) => {
      await until(
        'the test begins',
        () => existsSync(join(root, 'begun')) || runner.exitCode !== null,
        { withinMs: LIFETIME_MS },
      );
      runner.kill('SIGTERM');
    });
    assert.deepEqual([code, reports], [1, [['running test/process/a.test.ts > blocks']]]);
  });

  test('a file that fails to load fails the run', async () => {
    const { code, output } = await run({ 'process/a': "throw new Error('no import');" }, '3600');
    assert.equal(code, 1);
    assert.match(output, /no import/);
  });

  test('a run within the limit passes, and a wrong limit is rejected', async () => {
    const passed = await run({ 'raft/a': PASSES, 'raft/b': PASSES }, '3600');
    assert.deepEqual([passed.code, passed.reports], [0, []]);
    const rejected = await run({ 'raft/a': PASSES }, '5m');
    assert.equal(rejected.code, 2);
    assert.match(rejected.output, /TEST_TIMEOUT_S is a number of seconds/);
  });
});
