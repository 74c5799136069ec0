/** Runs a command line within this process, and returns its output. */
import { AsyncLocalStorage } from 'node:async_hooks';
import type { Command } from 'commander';
import { runProgram, type RunOptions } from '../../src/cli/run-program.ts';
import type { CliResult } from './run-cli.ts';

type Stream = 'stdout' | 'stderr';

/** Where a command's output goes; commands that run at the same time have one each. */
const capture = new AsyncLocalStorage<Record<Stream, string>>();

for (const name of ['stdout', 'stderr'] as const) {
  const stream = process[name];
  const write = stream.write.bind(stream);
  stream.write = (chunk: Uint8Array | string, ...rest: readonly unknown[]): boolean => {
    const printed = capture.getStore();
    // Output outside of a command belongs to the test runner.
    if (printed === undefined) return Reflect.apply(write, stream, [chunk, ...rest]);
    printed[name] += typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString();
    const written = rest.at(-1);
    if (typeof written === 'function') process.nextTick(written);
    return true;
  };
}

const stdin = Object.getOwnPropertyDescriptor(process, 'stdin');
/** It throws when it is used, since `syncBuiltinESMExports` reads every property of `process`. */
const NO_STDIN = new Proxy(
  {},
  {
    get: () => {
      throw new Error('a command that reads stdin has to be started: its end would never come');
    },
  },
);
Object.defineProperty(process, 'stdin', {
  get: () => (capture.getStore() === undefined ? stdin?.get?.call(process) : NO_STDIN),
});

/**
 * Runs the program as if it had been started with these arguments. Commands that start other
 * programs (whose output would be lost), read stdin or wait for signals need `startCli` instead.
 */
export async function runHere(
  program: Command,
  args: readonly string[],
  options: RunOptions = {},
): Promise<CliResult> {
  const printed = { stdout: '', stderr: '' };
  const code = await capture.run(printed, () => runProgram(program, { ...options, args }));
  return { code, ...printed };
}
