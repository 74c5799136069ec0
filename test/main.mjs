/**
 * `npm test`: builds, lints, and runs `run.mjs` with the given arguments. The linter runs beside
 * the bundler and the tests, with a lower priority, since tests have deadlines.
 *
 * With `--check` it is `npm run check`, which makes no bundle, and lints only the changed files.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { constants, getPriority, setPriority } from 'node:os';
import { changedFiles } from './runner/changes.mjs';

/** The compiler and the linter are written in Go. This trades memory for fewer collections. */
const TOOL_ENVIRONMENT = { GOGC: '400', GOMEMLIMIT: '2GiB', ...process.env };
const LINT_NICENESS = 5;
/** A change to one of these can fail the lint of any file. */
const LINT_SETTINGS = /^(\.ox|package-lock\.json|tsconfig\.base\.json)/;

const isCheck = process.argv.includes('--check');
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

function script(name, args = [], stdio = 'inherit') {
  return spawn('npm', ['run', '-s', name, '--', ...args], { env: TOOL_ENVIRONMENT, stdio });
}

/** Resolves to the linter's output if it fails, and otherwise to an empty text. */
async function runLinter(name, args) {
  const child = script(name, args, ['ignore', 'pipe', 'pipe']);
  setPriority(child.pid, Math.min(getPriority() + LINT_NICENESS, constants.priority.PRIORITY_LOW));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  return (await succeeds(child)) ? '' : `\n${output}\nFAILED: npm run ${name}\n`;
}

async function lintChanges() {
  const files = changedFiles().filter(existsSync);
  if (files.length === 0) return '';
  if (files.some((file) => LINT_SETTINGS.test(file))) return runLinter('lint');
  const args = ['--no-error-on-unmatched-pattern', ...files];
  return (await runLinter('lint:code', args)) + (await runLinter('lint:format', args));
}

if (await succeeds(script('build'))) {
  const linting = isCheck ? lintChanges() : runLinter('lint');
  if (isCheck || (await succeeds(script('build:all')))) {
    const args = ['test/run.mjs', ...process.argv.slice(2)];
    await succeeds(spawn(process.execPath, args, { stdio: 'inherit' }));
  }
  process.stdout.write(await linting);
}
