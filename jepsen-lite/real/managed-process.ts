/** A process that a run has started: its output, signals to it, and its end. */
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { messageOf } from '../../src/base/index.ts';
import type { Guard } from './guard.ts';

/**
 * The running children, which are killed at exit: a paused one would not notice that its parent has
 * ended.
 */
const living = new Set<ManagedProcess>();
process.on('exit', () => {
  for (const kept of living) kept.kill('SIGKILL');
});

/** The exit code that shells use for a program that does not exist. */
export const NOT_FOUND = 127;
/** How long to wait for a process group's remaining output after its leader has exited. */
const LAST_OUTPUT_MS = 500;

export interface KeptProcessOptions {
  /** Called with each line of the process's output. */
  readonly onLine: (line: string, from: 'stdout' | 'stderr') => void;
  /** Called when the process has ended, for any reason. */
  readonly onExit: (code: number | null) => void;
  /** Kills the child if the harness's own process is killed. */
  readonly guard?: Pick<Guard, 'begun' | 'ended'> | undefined;
  /**
   * Whether the child was started `detached`, and so leads a process group. Signals then go to the
   * whole group, which is killed once the child has ended.
   */
  readonly leadsGroup?: boolean;
}

export class ManagedProcess {
  /** Resolves when the process has ended. */
  readonly exited: Promise<void>;
  readonly #child: ChildProcess;
  readonly #leadsGroup: boolean;

  constructor(child: ChildProcess, options: KeptProcessOptions) {
    const { onLine, onExit, guard, leadsGroup = false } = options;
    this.#child = child;
    this.#leadsGroup = leadsGroup;
    living.add(this);
    const { pid } = child;
    if (pid !== undefined) guard?.begun(pid, leadsGroup);
    for (const from of ['stdout', 'stderr'] as const) {
      const input = child[from];
      if (input !== null) createInterface({ input }).on('line', (line) => onLine(line, from));
    }
    this.exited = new Promise((resolve) => {
      let isOver = false;
      const ended = (code: number | null): void => {
        if (isOver) return;
        isOver = true;
        living.delete(this);
        if (pid !== undefined) guard?.ended(pid);
        onExit(code);
        resolve();
      };
      child.once('exit', (code) => {
        if (!leadsGroup) return ended(code);
        this.kill('SIGKILL');
        child.once('close', () => ended(code));
        setTimeout(() => ended(code), LAST_OUTPUT_MS).unref();
      });
      child.once('error', (error) => {
        if (pid !== undefined) return;
        onLine(messageOf(error), 'stderr');
        ended(NOT_FOUND);
      });
    });
  }

  /** The signal that ended the process, if any. */
  get signal(): NodeJS.Signals | null {
    return this.#child.signalCode;
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  kill(signal: NodeJS.Signals): void {
    const { pid } = this.#child;
    if (!this.#leadsGroup || pid === undefined) {
      this.#child.kill(signal);
      return;
    }
    try {
      process.kill(-pid, signal);
    } catch {
      // No process of the group is left.
    }
  }
}
