/** Commands under a lock that are stopped, prompt for input, or lose the lock holder's process. */
import assert from 'node:assert/strict';
import { execFile, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { CLI } from '../../jepsen-lite/real/process-cluster.ts';
import { separateCommand } from '../../src/cli/command-words.ts';
import { statOf } from '../../src/cli/locks/locked-processes.ts';
import { createProgram } from '../../src/cli/program.ts';
import { testInThirds } from '../support/thirds.ts';
import { until } from '../support/until.ts';
import { oneNode } from './one-node.ts';
import type { RunningCli } from './run-cli.ts';

const test = testInThirds();
const node = oneNode();
const SCRIPT = spawnSync('script', ['--version'], { encoding: 'utf8' });
const NO_TERMINAL = SCRIPT.stdout?.includes('util-linux') ? false : 'it takes util-linux';

for (const verb of [['lock'], ['elect', 'value']] as const) {
  test(`[CLI-183] no command outlives a killed \`holdfast ${verb[0]}\``, async () => {
    const [command, ...value] = verb;
    const work = ['sh', '-c', 'echo begun; sleep 600 & sleep 600'];
    const running = node.start(command, `killed/${command}`, ...value, '--', ...work);
    await running.printed(/begun/);
    running.kill('SIGKILL');
    // `result` waits for every process that holds stdout open, and so for the sleepers too.
    await running.result;
  });
}

for (const signal of ['SIGKILL', 'SIGTERM'] as const) {
  const name = `[CLI-183] a child in a POSIX session of its own ends after ${signal}`;
  test(name, { skip: NO_TERMINAL }, async () => {
    const job = '(sleep 20 && echo orphan &); echo begun; sleep 20; echo child';
    const running = node.start('lock', signal, '--', 'setsid', '-fw', 'sh', '-c', job);
    await running.printed(/begun/);
    running.kill(signal);
    assert.equal((await running.result).stdout, 'begun\n');
  });
}

test('[CLI-183] a daemon outlives its command', { skip: NO_TERMINAL }, async () => {
  const work = `setsid -w sh -c '(sleep 1; echo daemon) &'`;
  assert.equal(
    (await node.start('lock', 'daemon', '--', 'sh', '-c', work).result).stdout,
    'daemon\n',
  );
});

/** Starts `holdfast lock` with a preloaded module that runs `source` in the guard. */
function lockWithPreload(source: string, name: string, work: string): RunningCli {
  const module = `if (process.argv[1].endsWith('lock-guard.js')) { ${source} }`;
  const before = process.env['NODE_OPTIONS'] ?? '';
  process.env['NODE_OPTIONS'] =
    `${before} --import=data:text/javascript,${encodeURIComponent(module)}`;
  const running = node.start('lock', name, '--', 'sh', '-c', work);
  process.env['NODE_OPTIONS'] = before;
  return running;
}

test('[CLI-183] the guard survives a preloaded module that prints', async () => {
  const prints = `process.stdout.write('loaded'); await new Promise((go) => setTimeout(go, 200));`;
  const running = lockWithPreload(prints, 'prints', 'sleep 0.5; echo begun; sleep 20; echo late');
  await running.printed(/begun/);
  running.kill('SIGKILL');
  assert.equal((await running.result).stdout, 'begun\n');
});

test('[CLI-800] the guard survives a signal to all processes of a unit', async () => {
  const source = `process.stdin.once('data', () => process.kill(process.pid, 'SIGUSR2'))`;
  const { code, stderr } = await lockWithPreload(source, 'unit', 'sleep 1').result;
  assert.equal(code, 0);
  assert.doesNotMatch(stderr, /watchdog/);
});

test('[CLI-183] a guard that ends is reported', async () => {
  const early = await lockWithPreload('process.exit(1)', 'early', 'echo begun').result;
  assert.deepEqual([early.code, early.stdout], [1, '']);
  assert.match(early.stderr, /watchdog process, .* has ended/);
  const source = `process.stdin.once('data', () => process.exit(1))`;
  const running = lockWithPreload(source, 'later', 'exec sleep 20');
  await running.printed(/warning: .* watchdog process, .* has ended/);
  running.kill('SIGTERM');
  await running.result;
});

test('[CLI-184] a stopped command goes on with the one that holds its lock', async () => {
  const work = ['sh', '-c', 'echo begun; sleep 1; echo done'];
  const running = node.start('lock', 'stopped', '--ttl', '10m', '--', ...work);
  await running.printed(/begun/);
  running.kill('SIGTSTP');
  await new Promise((resolve) => setTimeout(resolve, 1_500));
  running.kill('SIGCONT');
  const { code, stdout } = await running.result;
  assert.deepEqual([code, stdout], [0, 'begun\ndone\n']);
});

test('[CLI-184] a command that was stopped for longer than its lock does no more', async () => {
  const work = ['sh', '-c', 'echo begun; while :; do sleep 0.1; echo step; done'];
  const running = node.start('lock', 'late', '--ttl', '3s', '--', ...work);
  await running.printed(/step/);
  running.kill('SIGTSTP');
  await node.ok('lock', 'late', '--wait', '60s', '--ttl', '10m');
  let isOver = false;
  const more = running.result.then((result) => {
    isOver = true;
    return result;
  });
  assert.equal(isOver, false, 'holdfast itself is still stopped');
  running.kill('SIGCONT');
  const { code, stderr } = await more;
  assert.equal(code, 3);
  assert.match(stderr, /the lock is lost, so the command was killed/);
});

test('[CLI-185] a command under a lock asks at the terminal', { skip: NO_TERMINAL }, async () => {
  const work = `sh -c 'printf "Password: "; read word < /dev/tty; echo "it is <$word>"'`;
  const line = `'${process.execPath}' '${CLI}' lock --endpoints ${node.endpoint} asks -- ${work}`;
  const child = spawn('script', ['-qec', line, '/dev/null'], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  let printed = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    printed += text;
    if (printed.endsWith('Password: ')) child.stdin.write('secret\n');
  });
  const [code]: unknown[] = await once(child, 'close');
  assert.equal(code, 0);
  assert.match(printed, /it is <secret>/);
});

test(
  '[CLI-777] a job ends although SIGTERM has ended its parent',
  { skip: NO_TERMINAL },
  async () => {
    // The job has no marker, and sends SIGTERM to `holdfast` once it ignores that signal itself.
    const steps = 'trap \\"\\" TERM HUP; echo job \\$\\$.; kill $PPID; exec sleep 60';
    const job = `env -i /bin/sh -c "${steps}"`;
    const lock = `'${process.execPath}' '${CLI}' lock --endpoints ${node.endpoint} orphan`;
    const line = `${lock} -- sh -c '${job}; true'`;
    const { stdout } = await promisify(execFile)('script', ['-qc', line, '/dev/null']);
    const [, pid] = /job (\d+)\./.exec(stdout) ?? assert.fail(stdout);
    await until('the job has ended', () => statOf(pid!)?.isZombie !== false);
  },
);

test('[CLI-200] a command keeps its arguments, with and without `--`', () => {
  const program = createProgram();
  const separated = (line: string): string => separateCommand(program, line.split(' ')).join(' ');
  for (const [given, expected] of [
    ['lock job node --version', 'lock job -- node --version'],
    ['lock job --ttl 5s -w json echo --ttl 9s', 'lock job --ttl 5s -w json -- echo --ttl 9s'],
    ['--endpoints a:1 lock --try job echo -w', '--endpoints a:1 lock --try job -- echo -w'],
    ['lock --ttl=5s -wjson job echo a', 'lock --ttl=5s -wjson job -- echo a'],
    ['elect boss me echo --wait 5s', 'elect boss me -- echo --wait 5s'],
  ] as const) {
    assert.equal(separated(given), expected);
  }
  for (const same of [
    'lock job -- echo a',
    'lock -- job echo',
    'elect boss me -- ./serve.sh',
    'elect boss me --ttl 5s',
    'lock job --try',
    'put lock job echo',
    '--version',
  ]) {
    assert.equal(separated(same), same);
  }
});

test('[CLI-200] words that look like options of holdfast reach the command', async () => {
  const line = ['lock', 'words', 'echo', 'a', '--timeout', '9s', '-w', 'json'];
  const { code, stdout } = await node.start(...line).result;
  assert.deepEqual([code, stdout], [0, 'a --timeout 9s -w json\n']);
});

test('[CLI-201] a lock that is not free has an exit code of its own', async () => {
  await node.ok('lock', 'taken', '--ttl', '10m');
  const never = ['-E', '75', '--', 'true'];
  await node.rejected(75, /locked/, 'lock', 'taken', '--try', ...never);
  await node.rejected(75, /lock-timeout/, 'lock', 'taken', '--wait', '50ms', ...never);
  await node.rejected(75, /locked/, 'elect', 'taken', 'me', '--try', ...never);
  await node.rejected(1, /locked/, 'lock', 'taken', '--try', '--', 'true');
  await node.rejected(2, /at most 255/, 'lock', 'taken', '--try', '-E', '256', '--', 'true');
  const failed = await node.start('lock', 'free', '-E', '75', '--', 'sh', '-c', 'exit 1').result;
  assert.equal(failed.code, 1);
});

for (const [verb, ...value] of [['lock'], ['elect', 'value']] as const) {
  test(`[CLI-800] \`holdfast ${verb}\` passes SIGUSR1 and SIGUSR2 on to its command`, async () => {
    const name = `user-signals/${verb}`;
    const traps = `trap 'echo one' USR1; trap 'echo two' USR2; trap 'exit 7' TERM`;
    const work = `sleep 20 & ${traps}; echo begun; while kill -0 $!; do wait; done`;
    const running = node.start(verb, name, ...value, '--', 'sh', '-c', work);
    await running.printed(/begun/);
    const waiter = node.start(verb, name, ...value, '--', 'echo', 'next');
    await until(
      'the waiter',
      async () => JSON.parse(await node.ok('locks', name, '-w', 'json'))[0].waiting,
    );
    for (const [signal, line] of [
      ['SIGUSR1', /one/],
      ['SIGUSR2', /two/],
    ] as const) {
      waiter.kill(signal);
      running.kill(signal);
      await running.printed(line);
    }
    running.kill('SIGTERM');
    const [first, second] = [await running.result, await waiter.result];
    assert.deepEqual([first.code, first.stdout], [7, 'begun\none\ntwo\n']);
    assert.deepEqual([second.code, second.stdout], [0, 'next\n']);
    assert.doesNotMatch(first.stderr + second.stderr, /Debugger|inspector/);
  });
}
