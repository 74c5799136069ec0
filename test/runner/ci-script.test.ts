/** Runs `.ci/run` with stand-ins for npm, git and Debian's tools. */
import assert from 'node:assert/strict';
import { execSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { describe, test } from 'node:test';
import { parse } from 'yaml';
import { THIRDS } from '../support/thirds.ts';
import { until } from '../support/until.ts';
import { hasEnded } from './processes.ts';

/** A hanging suite has a child that ignores SIGTERM, and ends by itself after two minutes. */
const NPM = `#!/bin/sh
name=\${2:-$1}
echo "$name" >>"$STAND_IN/calls"
echo "$name has the third '$TEST_THIRD'"
echo "output of $name"
case " $FAILS " in *" $name "*) echo "FAILED: a check"; exit 1 ;; esac
case " $HANGS " in *" $name "*)
  (trap '' TERM; exec sleep 120) &
  echo $! >>"$STAND_IN/children"
  wait
esac
`;

/** Every package is missing. A slow installation shows whether the suites wait for it. */
const DEBIAN = {
  dpkg: 'exit 1',
  'apt-get': 'sleep "${APT_SECONDS:-0}"; echo "apt-get $1 has ended"; exit "${APT_CODE:-0}"',
  systemctl: 'exit 1',
};

interface Run {
  readonly code: number | null;
  readonly output: string;
  /** The scripts that npm was asked to run, and `ci`. */
  readonly calls: string[];
}

function linesOf(path: string): string[] {
  return existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [];
}

/** Also checks that no child of a hanging suite is left. */
async function run(
  parts: readonly string[],
  variables: Readonly<Record<string, string>> = {},
  meanwhile?: (script: ChildProcess, children: () => string[]) => Promise<void>,
): Promise<Run> {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-ci-'));
  writeFileSync(join(directory, 'npm'), NPM, { mode: 0o755 });
  for (const [name, code] of Object.entries({ ...DEBIAN, git: 'echo "$COMMITS"' })) {
    writeFileSync(join(directory, name), `#!/bin/sh\n${code}\n`, { mode: 0o755 });
  }
  const env = {
    PATH: `${directory}${delimiter}${process.env['PATH']}`,
    STAND_IN: directory,
    CI_GRACE_S: '1',
    TEST_THIRD: '1',
    ...variables,
  };
  const script = spawn('.ci/run', parts, { env });
  let output = '';
  script.stdout.on('data', (text) => (output += text));
  script.stderr.on('data', (text) => (output += text));
  const children = (): string[] => linesOf(join(directory, 'children'));
  await Promise.all([once(script, 'close'), meanwhile?.(script, children)]);
  for (const pid of children()) assert.ok(await hasEnded(pid), 'a child of a suite is left');
  const calls = linesOf(join(directory, 'calls'));
  rmSync(directory, { recursive: true });
  return { code: script.exitCode, output, calls };
}

const skip = process.platform !== 'linux';

test('CI_FULL=1 runs the full form of each suite', { skip }, async () => {
  const [short, full] = await Promise.all([run([]), run([], { CI_FULL: '1' })]);
  assert.match(short.output, /^passed .* npm run test:long -- --real --quick$/m);
  assert.doesNotMatch(full.output, /--quick|test\/log-store/);
  assert.match(full.output, /^test:hosts has the third ''$/m);
});

test('the three thirds run every suite, and each runs all test files', { skip }, async () => {
  const full = await run([], { CI_FULL: '1' });
  const thirds = await Promise.all(THIRDS.map((third) => run([], { TEST_THIRD: `${third}` })));
  assert.deepEqual(new Set(thirds.flatMap(({ calls }) => calls)), new Set(full.calls));
  // A suite that divides its own scenarios would lose some if it skipped a third.
  const dividing = execSync('grep --recursive --files-with-matches support/thirds test', {
    encoding: 'utf8',
  })
    .split('\n')
    .filter((path) => !path.endsWith('.test.ts'))
    .map((path) => `test:${path.split('/')[1]}`)
    .filter((name) => full.calls.includes(name));
  assert.ok(dividing.includes('test:hosts'));
  const always = ['test', 'test:long', 'test:simulated', 'test:extremes', 'test:compat'];
  for (const { calls } of thirds) {
    assert.ok(calls.length < full.calls.length);
    for (const name of [...always, 'test:upgrade', ...dividing])
      assert.ok(calls.includes(name), name);
  }
});

test(
  'the number of commits chooses the third, and the last line repeats it',
  { skip },
  async () => {
    for (const [COMMITS, third] of [
      ['300', 1],
      ['301', 2],
      ['302', 3],
    ] as const) {
      const { output } = await run(['etcd'], { TEST_THIRD: '', COMMITS });
      assert.ok(output.includes(`test:etcd has the third '${third}'`), output);
      assert.ok(output.endsWith(`: TEST_THIRD=${third} .ci/run etcd\n`), output);
    }
    const wrong = await run([], { TEST_THIRD: '0' });
    assert.deepEqual([wrong.code, wrong.calls], [2, []]);
  },
);

describe('.ci/run', { concurrency: true, skip }, () => {
  test("the workflow's jobs run each suite of the whole script once", async () => {
    const whole = await run([]);
    assert.equal(whole.code, 0, whole.output);
    assert.deepEqual(whole.calls.slice(0, 3), ['ci', 'test', 'test:extremes']);
    const workflow = parse(readFileSync('.github/workflows/ci.yml', 'utf8')) as {
      jobs: { ci: { strategy: { matrix: { part: string[] } } } };
    };
    const suites: string[] = [];
    for (const part of workflow.jobs.ci.strategy.matrix.part) {
      const { code, calls } = await run([part]);
      assert.deepEqual([code, calls[0]], [0, 'ci']);
      suites.push(...calls.slice(1));
    }
    assert.deepEqual(suites.toSorted(), whole.calls.slice(1).toSorted());
  });

  test("the tests wait for Debian's packages, and also run if apt fails", async () => {
    const slow = await run([], { APT_SECONDS: '1' });
    assert.match(slow.output, /^apt-get install has ended$[^]*^output of test$/m);
    const failed = await run([], { APT_CODE: '100' });
    assert.equal(failed.code, 0, failed.output);
    assert.ok(failed.calls.includes('test:etcd'));
    assert.doesNotMatch((await run(['test'])).output, /apt-get/);
  });

  test('a failed suite fails the run, and later suites still run', async () => {
    const { code, output, calls } = await run([], { FAILS: 'test test:windows' });
    assert.equal(code, 1);
    assert.match(
      output,
      /test:windows\.log <==\n.*\noutput of test:windows\n[^]*FAILED .* test:windows\n/,
    );
    assert.match(output, /^test:windows\.log:FAILED: a check$/m);
    assert.ok(calls.includes('test:long') && calls.includes('test:windows'));
  });

  test('a failed installation or an unknown part runs no suite', async () => {
    const failed = await run([], { FAILS: 'ci' });
    assert.deepEqual([failed.code, failed.calls], [1, ['ci']]);
    const unknown = await run(['tes']);
    assert.deepEqual([unknown.code, unknown.calls], [2, []]);
  });

  test('a suite that exceeds its limit is ended and named, and later suites run', async () => {
    const { code, output } = await run([], { HANGS: 'test:replicas', CI_MINUTE_S: '1' });
    assert.equal(code, 1);
    const summary = output.slice(output.indexOf('==>'));
    assert.match(summary, /test:replicas\.log <==\n.*\noutput of test:replicas\n/);
    assert.match(
      summary,
      /TIMEOUT +\d+ s {2}npm run test:replicas -- --quick: exceeded its limit of 10 s\n/,
    );
    assert.match(summary, /passed .* npm run test:etcd/);
  });
});

describe('an interrupted .ci/run', { concurrency: true, skip }, () => {
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    test(`${signal} ends all lanes`, async () => {
      const hangs = { HANGS: 'test:compat test:windows test:simulated' };
      const { code, output, calls } = await run([], hangs, async (script, children) => {
        await until('three suites hang', () => children().length >= 3 || script.exitCode !== null, {
          withinMs: 60_000,
        });
        script.kill(signal);
      });
      assert.equal(code, 1);
      assert.match(output, /the run was interrupted/);
      assert.ok(calls.includes('test:simulated'));
      const others = calls.filter((name) => name !== 'test:simulated');
      assert.deepEqual(others.slice(-2).toSorted(), ['test:compat', 'test:windows']);
    });
  }
});
