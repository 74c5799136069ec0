/** Runs `test/run.mjs` on a small tree of tests. */
import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';

/** If the runner fails to kill a process, that process ends by itself after this time. */
export const LIFETIME_MS = 60_000;
const PRELUDE = `import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { before, describe, test } from 'node:test';
const forever = () => new Promise((resolve) => setTimeout(resolve, ${LIFETIME_MS}));
const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${LIFETIME_MS});
`;
export const PASSES = "test('passes', () => {}); test('skips', (t) => t.skip());";

interface Run {
  readonly code: number | null;
  readonly output: string;
  /** The lines of each report, without its headline. */
  readonly reports: string[][];
  /** The content of `test/times.json` after the run. */
  readonly times: Readonly<Record<string, number>>;
}

export interface Options {
  /** The value of TEST_TIMEOUT_S. */
  readonly limit?: string;
  readonly args?: readonly string[];
  readonly variables?: Readonly<Record<string, string>>;
  /** The stored times. By default two files of an area share a process, and areas do not. */
  readonly times?: Readonly<Record<string, number>>;
  /** Changes the tree before the run. */
  readonly prepare?: (root: string) => void;
  readonly meanwhile?: (runner: ChildProcess, root: string) => Promise<void>;
}

/** @param files the code of each test file, by its path in `test` without the extension */
export async function run(
  files: Readonly<Record<string, string>>,
  { limit = '3600', args = [], variables, times, prepare, meanwhile }: Options = {},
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
  const usual = Object.keys(files).map((name) => [`test/${name}.test.ts`, 3]);
  write('test/times.json', JSON.stringify(times ?? Object.fromEntries(usual)));
  prepare?.(root);
  const { NODE_TEST_CONTEXT: _, ...inherited } = process.env;
  const env = { ...inherited, HOLDFAST_LONG: '', TEST_TIMEOUT_S: limit, ...variables };
  const begunAt = performance.now();
  const runner = spawn(process.execPath, [resolve('test/run.mjs'), ...args], { cwd: root, env });
  let output = '';
  runner.stdout.on('data', (text) => (output += text));
  runner.stderr.on('data', (text) => (output += text));
  await Promise.all([once(runner, 'close'), meanwhile?.(runner, root)]);
  const stored = JSON.parse(readFileSync(join(root, 'test/times.json'), 'utf8'));
  rmSync(root, { recursive: true });
  assert.ok(performance.now() - begunAt < LIFETIME_MS, 'the runner waited for a hung process');
  const reports = [...output.matchAll(/^A test process .*\n((?: {2}.*\n)+)/gm)];
  return {
    code: runner.exitCode,
    output,
    times: stored,
    reports: reports.map(([, text]) => text!.trim().split('\n  ')),
  };
}
