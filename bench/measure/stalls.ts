/** Measures how long event loops are blocked, with `stall-probe` in each process. */
import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { adopt, end } from '../workspace.ts';

const PROBE = fileURLToPath(new URL('../probes/stall-probe.js', import.meta.url));
const LINE = 'bench-stall ';

/** Arguments for Node.js; the probe wakes the process a thousand times a second. */
export const PROBING: readonly string[] = ['--import', PROBE];

/** Queries processes that run with `PROBING`, and finds the responses in their output. */
export class StallReports {
  readonly #waiting = new Map<string, (longestMs: number) => void>();

  /** The longest stall since the last call, in ms. */
  ask(name: string, pid: number | undefined): Promise<number> {
    if (pid === undefined) throw new Error(`${name} does not run`);
    const reported = new Promise<number>((resolve) => this.#waiting.set(name, resolve));
    process.kill(pid, 'SIGUSR2');
    return reported;
  }

  read(name: string, line: string): void {
    if (!line.startsWith(LINE)) return;
    this.#waiting.get(name)?.(Number(line.slice(LINE.length)));
    this.#waiting.delete(name);
  }
}

/** A process that does nothing, so that its stalls are those of the machine. */
export class IdleProcess {
  readonly #child: ChildProcess;
  readonly #reports = new StallReports();

  constructor() {
    const program = 'setInterval(() => {}, 60_000)';
    const stdio = ['ignore', 'pipe', 'inherit'] as const;
    const child = adopt(
      spawn(process.execPath, [...PROBING, '-e', program], { stdio: [...stdio] }),
    );
    createInterface(child.stdout).on('line', (line) => this.#reports.read('idle', line));
    this.#child = child;
  }

  longestStall(): Promise<number> {
    return this.#reports.ask('idle', this.#child.pid);
  }

  async stop(): Promise<void> {
    await end(this.#child);
  }
}
