/** Exit codes for the outcomes of a run. */
import { ExitError } from '../../src/cli/exit.ts';
import type { Outcome } from '../simulation/outcome.ts';

/** Exit codes that scripts may rely on. */
export const EXIT = {
  passed: 0,
  /** A guarantee was violated. */
  violation: 1,
  /** The command line, or a file it names, is wrong. */
  usage: 2,
  /** No verdict was reached: a search gave up, or a run was interrupted. */
  unknown: 3,
} as const;

/** Ends the command with the exit code of its outcome, without printing anything. */
export function endWith(outcome: Outcome): void {
  if (outcome !== 'passed') throw new ExitError(EXIT[outcome]);
}

/**
 * Returns the exit code for a thrown error. An unexpected error gives `unknown`, since it shows
 * neither a pass nor a violation.
 */
export function codeOfError(error: unknown): number {
  return error instanceof ExitError ? error.exitCode : EXIT.unknown;
}
