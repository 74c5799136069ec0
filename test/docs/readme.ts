/** Runs the README's listings as a reader does: in a shell, in a folder that has `first.mjs`. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { ManagedProcess } from '../../jepsen-lite/real/managed-process.ts';
import { blocksOf } from './pages.ts';

const LIMIT_MS = 480_000;

/** Returns the first listing that contains `part`. */
export function listing(part: string): string {
  const block = blocksOf('README.md').find(({ text }) => text.includes(part));
  return block?.text ?? assert.fail(`no listing has ${part}`);
}

export const PROGRAM: string = listing('registry.put(');
/** What the program does between the start and the stop of its node. */
export const BODY: string = /node\.start\(\);\n([^]*)await node\.stop/.exec(PROGRAM)![1]!;

/** Returns the lines that a script prints. */
export async function linesOf(script: string): Promise<string[]> {
  const cwd = mkdtempSync(join(tmpdir(), 'holdfast-readme-'));
  try {
    writeFileSync(join(cwd, 'first.mjs'), PROGRAM);
    writeFileSync(join(cwd, 'package.json'), '{}');
    mkdirSync(join(cwd, 'node_modules'));
    symlinkSync(process.cwd(), join(cwd, 'node_modules', 'holdfast'));
    const env = { PATH: dirname(process.execPath) + delimiter + process.env['PATH'] };
    const shell = spawn('bash', ['--norc', '-ec', script], {
      cwd,
      env,
      detached: true,
      timeout: LIMIT_MS,
    });
    const lines = { stdout: [] as string[], stderr: [] as string[] };
    const group = new ManagedProcess(shell, {
      leadsGroup: true,
      onLine: (line, from) => lines[from].push(line),
      onExit() {},
    });
    await group.exited;
    assert.equal(shell.exitCode, 0, [...lines.stdout, ...lines.stderr].join('\n'));
    return lines.stdout;
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

/** Returns the output that the comments of a script promise. */
export function promisedBy(script: string): string[] {
  return script.match(/(?<=# )run \d+$/gm) ?? assert.fail('the script promises no output');
}
