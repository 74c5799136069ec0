/** Runs `test/run.mjs` on small trees of tests that hang. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { until } from '../support/until.ts';
import { hasEnded } from './processes.ts';
import { LIFETIME_MS, PASSES, run, type Options } from './small-tree.ts';

const HAS_PROC = existsSync('/proc/self/environ');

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
        { limit },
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
        { limit },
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
      const { code, reports } = await run({ 'process/a': leaks }, { limit });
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
    const options: Options = {
      limit: '0',
      async meanwhile(runner, root) {
        await until(
          'the test begins',
          () => existsSync(join(root, 'begun')) || runner.exitCode !== null,
          { withinMs: LIFETIME_MS },
        );
        runner.kill('SIGTERM');
      },
    };
    const { code, reports } = await run({ 'process/a': ignores }, options);
    assert.deepEqual([code, reports], [1, [['running test/process/a.test.ts > blocks']]]);
  });

  test('a file that fails to load fails the run', async () => {
    const { code, output } = await run({ 'process/a': "throw new Error('no import');" });
    assert.equal(code, 1);
    assert.match(output, /no import/);
  });

  test('a run within the limit passes, and a wrong limit is rejected', async () => {
    const passed = await run({ 'raft/a': PASSES, 'raft/b': PASSES });
    assert.deepEqual([passed.code, passed.reports], [0, []]);
    const rejected = await run({ 'raft/a': PASSES }, { limit: '5m' });
    assert.equal(rejected.code, 2);
    assert.match(rejected.output, /TEST_TIMEOUT_S is a number of seconds/);
  });
});
