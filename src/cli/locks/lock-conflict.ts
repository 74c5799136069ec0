/**
 * Options of the commands that wait for a lock: how long to wait, and the exit code that
 * distinguishes a busy lock from a failed command.
 */
import type { Command } from 'commander';
import { HoldfastError, type ErrorCode } from '../../base/index.ts';
import { durationOption, numberOption } from '../context.ts';
import { EXIT, usageError, withExitCode } from '../exit.ts';

/** Converts `--try`, `--wait` and `--timeout` to the options of a lock call. */
export function waitOptions(command: Command): { try?: true; wait?: number; timeout?: number } {
  const flags = command.optsWithGlobals<{ try?: boolean; wait?: string; timeout: string }>();
  if (flags.try === true && flags.wait !== undefined) {
    throw usageError('--try and --wait exclude each other: --try does not wait');
  }
  if (flags.try === true) return { try: true };
  if (flags.wait !== undefined) return { wait: durationOption('--wait', flags.wait) };
  // Only an explicit `--timeout` limits the wait for the lock.
  const isGiven = command.getOptionValueSourceWithGlobals('timeout') === 'cli';
  return isGiven ? { timeout: durationOption('--timeout', flags.timeout) } : {};
}

export const CONFLICT_OPTION = [
  '-E, --conflict-exit-code <number>',
  'with --try or --wait, the exit code if the lock is not free in time (default: 1)',
] as const;

const LAST_CODE = 255;
const NOT_FREE: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['locked', 'lock-timeout']);

/** The exit code that `--conflict-exit-code` names. */
export function conflictCode(text: string | undefined): number {
  if (text === undefined) return EXIT.rejected;
  const code = numberOption('--conflict-exit-code', text);
  if (code > LAST_CODE) throw usageError(`an exit code is at most ${LAST_CODE}, not ${code}`);
  return code;
}

/**
 * Gives `error` the exit code `exitCode` if it means that the lock was busy. Returns any other
 * error unchanged.
 */
export function whenNotFree(error: unknown, exitCode: number): unknown {
  const isConflict = error instanceof HoldfastError && NOT_FREE.has(error.code);
  return isConflict ? withExitCode(exitCode, error) : error;
}
