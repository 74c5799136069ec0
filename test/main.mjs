/**
 * `npm test`: builds, lints, and runs `run.mjs` with the given arguments. The linter runs beside
 * the bundler and the tests, with a lower priority, since tests have deadlines.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { constants, getPriority, setPriority } from 'node:os';

/** The compiler and the linter are written in Go. This trades memory for fewer collections. */
const TOOL_ENVIRONMENT = { GOGC: '400', GOMEMLIMIT: '2GiB', ...process.env };
const LINT_NICENESS = 5;

const running = new Set();
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => {
    process.exitCode = 1;
    for (const child of running) child.kill(signal);
  });
}

/** Waits for a process, and fails the run unless it succeeds. */
async function succeeds(child) {
  running.add(child);
  const [code] = await once(child, 'close');
  running.delete(child);
  if (code !== 0) process.exitCode = code ?? 1;
  return code === 0;
}

function script(name, stdio = 'inherit') {
  return spawn('npm', ['run', '-s', name], { env: TOOL_ENVIRONMENT, stdio });
}

/** Resolves to the linter's output if it fails. */
async function lint() {
  const child = script('lint', ['ignore', 'pipe', 'pipe']);
  setPriority(child.pid, Math.min(getPriority() + LINT_NICENESS, constants.priority.PRIORITY_LOW));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  return (await succeeds(child)) ? undefined : output;
}

if (await succeeds(script('build'))) {
  const linting = lint();
  if (await succeeds(script('build:all'))) {
    const args = ['test/run.mjs', ...process.argv.slice(2)];
    await succeeds(spawn(process.execPath, args, { stdio: 'inherit' }));
  }
  const output = await linting;
  if (output !== undefined) console.log(`\n${output}\nFAILED: npm run lint`);
}
