/** Compiles the library of `shim-source.ts`. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../../../base/index.ts';
import { SOURCE } from './shim-source.ts';

const COMPILERS: readonly (readonly string[])[] = [['cc'], ['gcc'], ['g++', '-x', 'c']];

let compiled: Buffer | undefined;

function compile(directory: string): Buffer {
  const source = join(directory, 'shim.c');
  const library = join(directory, 'compiled.so');
  writeFileSync(source, SOURCE);
  const reasons: string[] = [];
  for (const [command, ...options] of COMPILERS) {
    try {
      const output = ['-O1', '-shared', '-fPIC', '-o', library];
      execFileSync(command!, [...options, source, ...output, '-ldl', '-lpthread'], {
        stdio: ['ignore', 'ignore', 'pipe'],
      });
      return readFileSync(library);
    } catch (error) {
      reasons.push(`${command}: ${messageOf(error)}`);
    }
  }
  throw new Error(
    'no C compiler works here, so whether the store syncs what it writes cannot be checked; ' +
      `install one, or leave these cases out with systemCalls: false. ${reasons.join('; ')}`,
  );
}

/**
 * Puts the library into `directory`, and returns the environment of a process that records its
 * trace in `traceFile`. The library is compiled once in a process.
 */
export function shimEnvironment(directory: string, traceFile: string): Record<string, string> {
  compiled ??= compile(directory);
  const library = join(directory, 'shim.so');
  writeFileSync(library, compiled);
  // With io_uring, Node.js would write without calling the C library.
  return { LD_PRELOAD: library, HOLDFAST_SHIM_TRACE: traceFile, UV_USE_IO_URING: '0' };
}
