/** Runs tests of a compiled Go test program, apart from everything else on this machine. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { SuiteContext } from '../suite.ts';

export interface TestProgram {
  readonly file: string;
  /** The directory with the program's test data. */
  readonly cwd: string;
  readonly options: readonly string[];
}

/** Receives the outcome and the output of one test. */
export type OnOutcome = (name: string, isGood: boolean, output: readonly string[]) => void;

/**
 * The tests use fixed ports, and leave processes behind when they fail. So they get their own
 * network and PID namespaces, which end with them.
 */
const APART = ['--map-root-user', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
const INSIDE = 'ip link set lo up && exec "$@" 2>&1';

/** Most tests give up much earlier by themselves. */
const TEST_LIMIT_MS = 90_000;
const RUN = /^=== RUN +(\S+)$/;
/** Programs of the test may have left a line unfinished. */
const RESULT = /--- (PASS|FAIL|SKIP): (\S+) \(/;

/** Runs the tests one after the other. A panic ends the program, so the rest gets another one. */
export async function runTests(
  program: TestProgram,
  names: readonly string[],
  guard: SuiteContext['guard'],
  onOutcome: OnOutcome,
): Promise<void> {
  const left = new Set(names);
  while (left.size > 0) {
    const before = left.size;
    await runOnce(program, [...left], guard, (name, isGood, output) => {
      left.delete(name);
      onOutcome(name, isGood, output);
    });
    if (left.size === before) throw new Error(`${program.file} ran none of ${[...left].join()}`);
  }
}

async function runOnce(
  { file, cwd, options }: TestProgram,
  names: readonly string[],
  guard: SuiteContext['guard'],
  onOutcome: OnOutcome,
): Promise<void> {
  const chosen = ['-test.v', '-test.run', `^(${names.join('|')})$`];
  const command = ['sh', '-c', INSIDE, 'sh', file, ...options, ...chosen];
  const child = spawn('unshare', [...APART, ...command], {
    cwd,
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  guard.begun(child.pid!);
  let current: string | undefined;
  let output: string[] = [];
  const limit = setTimeout(() => child.kill('SIGKILL'), TEST_LIMIT_MS);
  for await (const line of createInterface({ input: child.stdout })) {
    const [, begun] = RUN.exec(line) ?? [];
    if (begun !== undefined && !begun.includes('/')) {
      [current, output] = [begun, []];
      limit.refresh();
      continue;
    }
    output.push(line);
    const [, result, name = ''] = RESULT.exec(line) ?? [];
    if (result === undefined || name !== current) continue;
    onOutcome(name, result !== 'FAIL', output);
    current = undefined;
  }
  clearTimeout(limit);
  if (current !== undefined) onOutcome(current, false, output);
}
