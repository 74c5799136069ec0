/** Runs a program with changed sources, bounded by processor time. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const PRELOAD = new URL('preload.mjs', import.meta.url).href;
/** A process may wait this many times as long as it may compute. */
const WAIT_FACTOR = 10;
const HEAP_MEGABYTES = 2_000;

/**
 * Returns the lines of the output, the processor time, and the mutants whose probes were reached.
 * `ended` is `passed`, `failed`, `endless` (out of processor time) or `waiting`. The process is
 * ended at the first line that matches `stopAt`, and `failure` is the first group of that match.
 */
export async function trial(args, { sources, mutants = 0, limitMs, stopAt }) {
  const directory = mkdtempSync(join(tmpdir(), 'holdfast-mutant-'));
  const [order, reachFile] = [join(directory, 'order'), join(directory, 'reach')];
  writeFileSync(order, JSON.stringify({ sources, mutants, reachFile }));
  writeFileSync(reachFile, '');
  const limits = `ulimit -c 0; ulimit -S -t ${Math.ceil(limitMs / 1_000)}; exec "$@"`;
  const node = [process.execPath, '--single-threaded-gc', `--max-old-space-size=${HEAP_MEGABYTES}`];
  const child = spawn('sh', ['-c', limits, 'sh', ...node, '--import', PRELOAD, ...args], {
    env: { ...process.env, MUTANT_TRIAL: order, TMPDIR: directory },
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const kill = () => child.kill('SIGKILL');
  process.on('exit', kill);
  const timer = setTimeout(kill, WAIT_FACTOR * limitMs);
  const lines = [];
  let failure;
  createInterface(child.stdout).on('line', (line) => {
    lines.push(line);
    failure ??= stopAt?.exec(line)?.[1];
    if (failure !== undefined) kill();
  });
  const [code, signal] = await once(child, 'close');
  clearTimeout(timer);
  process.off('exit', kill);
  const reports = readFileSync(reachFile, 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((one) => JSON.parse(one));
  rmSync(directory, { recursive: true, force: true, maxRetries: 3 });
  return {
    ended: failure === undefined ? endOf(code, signal) : 'failed',
    failure,
    lines,
    cpuMs: Math.max(0, ...reports.map(({ cpuMs }) => cpuMs)),
    reached: [...new Set(reports.flatMap(({ reached }) => reached))],
  };
}

function endOf(code, signal) {
  if (signal === 'SIGXCPU') return 'endless';
  if (signal === 'SIGKILL') return 'waiting';
  return code === 0 ? 'passed' : 'failed';
}
