/** Runs the command line as a process or within this one, and returns its output. */
import { spawn } from 'node:child_process';
import { CLI } from '../../jepsen-lite/real/process-cluster.ts';
import { createProgram } from '../../src/cli/program.ts';
import { runHere } from './run-here.ts';

export interface CliResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunningCli {
  readonly result: Promise<CliResult>;
  readonly kill: (signal: NodeJS.Signals) => void;
  /** Resolves to the match once stdout or stderr matches; rejects if the process ends before. */
  readonly printed: (pattern: RegExp) => Promise<RegExpExecArray>;
}

/**
 * Starts the built `holdfast ...args` with this stdin, as a user would. `program` is the file of
 * another release.
 */
export function startCli(
  args: readonly string[],
  stdin: Uint8Array | string = '',
  program: string = CLI,
): RunningCli {
  const child = spawn(process.execPath, [program, ...args], { stdio: ['pipe', 'pipe', 'pipe'] });
  let stdout = '';
  let stderr = '';
  const listeners = new Set<() => void>();
  const heard = (): void => {
    for (const listener of listeners) listener();
  };
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    stdout += text;
    heard();
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr += text;
    heard();
  });
  // A command that does not read its stdin may end before all of it is written.
  child.stdin.on('error', () => undefined);
  child.stdin.end(stdin);
  const result = new Promise<CliResult>((resolve) => {
    child.once('close', (code) => resolve({ code, stdout, stderr }));
  });
  const printed = (pattern: RegExp): Promise<RegExpExecArray> =>
    new Promise((resolve, reject) => {
      const look = (): void => {
        const match = pattern.exec(stdout + stderr);
        if (match === null) return;
        listeners.delete(look);
        resolve(match);
      };
      listeners.add(look);
      look();
      void result.then(() => reject(new Error(`ended without ${pattern}: ${stdout}${stderr}`)));
    });
  return { result, kill: (signal) => child.kill(signal), printed };
}

/** Runs `holdfast ...args` within this process, which is some 20 times faster than starting one. */
export function runCli(args: readonly string[]): Promise<CliResult> {
  return runHere(createProgram(), args);
}
