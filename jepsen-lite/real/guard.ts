/**
 * Makes sure that no process or file of a run outlives it, however it ends. A process that is
 * killed cannot clean up, and a paused node does not notice. Therefore a small separate process,
 * `guard-main.ts`, waits for the end of the run's process, kills the remaining processes, and
 * removes the run's directory.
 */
import { spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

const MAIN = fileURLToPath(new URL('./guard-main.js', import.meta.url));

export class Guard {
  readonly #process: ChildProcess;

  private constructor(child: ChildProcess) {
    this.#process = child;
    // Ignore errors: the run can continue without a guard.
    child.on('error', () => undefined);
    child.stdin?.on('error', () => undefined);
  }

  /** Starts the guard process, which removes `directory` at the end of the run. */
  static start(directory: string): Guard {
    // Detached, so that Ctrl-C in the terminal does not reach the guard, which must clean up
    // afterwards.
    const [command, detached] = [process.execPath, true];
    const stdio: StdioOptions = ['pipe', 'ignore', 'ignore'];
    return new Guard(spawn(command, [MAIN, directory], { stdio, detached }));
  }

  /** Registers a process that must not outlive this one; with `leadsGroup`, its whole group. */
  begun(pid: number, leadsGroup = false): void {
    this.#process.stdin?.write(`${leadsGroup ? '*' : '+'}${pid}\n`);
  }

  /** Unregisters a process that has ended, since its pid may be reused. */
  ended(pid: number): void {
    this.#process.stdin?.write(`-${pid}\n`);
  }

  /** Ends all remaining processes, as if this process had ended, and waits for that. */
  async close(): Promise<void> {
    const child = this.#process;
    if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const over = once(child, 'exit');
    child.stdin?.end();
    await over;
  }
}
