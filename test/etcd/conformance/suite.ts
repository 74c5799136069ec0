/** The interface of a suite of `npm run test:etcd`, and the resources that it gets. */
import { execFile, spawnSync } from 'node:child_process';
import { promisify } from 'node:util';
import type { Guard } from '../../../jepsen-lite/real/guard.ts';

export interface Suite {
  readonly name: string;
  /** The Debian packages that the suite needs. */
  readonly packages: readonly string[];
  check(context: SuiteContext): Promise<void>;
}

export interface SuiteContext {
  /** For this suite alone. It is removed at the end. */
  readonly directory: string;
  /** Ends the processes that are left over. */
  readonly guard: Guard;
  /** Receives the name of each check, and whether it passed. */
  readonly report: (what: string, isGood: boolean) => void;
  /** How many random calls are compared with those of etcd. */
  readonly calls: number;
  readonly seed: number;
  readonly isQuick: boolean;
  /** Chooses some of etcd's own tests: a regular expression. */
  readonly only: string | undefined;
}

/** Rejects if the program fails; the error has what it printed. */
export const run: typeof execFile.__promisify__ = promisify(execFile);

/** Runs a command whose output belongs into the log. @throws Error if it fails */
export function runLoudly(command: string, ...options: readonly string[]): void {
  const { status, error } = spawnSync(command, options, { stdio: 'inherit' });
  if (status === 0) return;
  throw new Error(`${command} ${options.join(' ')}: ${error?.message ?? `exit code ${status}`}`);
}
