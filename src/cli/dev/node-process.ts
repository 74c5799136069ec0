/**
 * One node of the development cluster: a `serve` process with a prefixed log, restarted when it
 * ends.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { withoutSettings } from '../config/sources.ts';
import { errorLine } from '../exit.ts';

const MAIN = fileURLToPath(new URL('../main.js', import.meta.url));
const RESTART_DELAY_MS = 1000;
/**
 * The minimum uptime for a restart. A node that exits sooner is not restarted, since it would fail
 * again.
 */
const TOO_SOON_MS = 3000;

export interface NodeProcessOptions {
  readonly id: string;
  readonly args: readonly string[];
  /** Prints one line of the node's output, or about the node. */
  readonly print: (line: string) => void;
  /** Called when the node has ended and will not be restarted. */
  readonly gaveUp: (reason: string) => void;
}

export class NodeProcess {
  readonly id: string;
  readonly #options: NodeProcessOptions;
  #child: ChildProcess | undefined;
  #restart: NodeJS.Timeout | undefined;
  #stopping = false;
  #startedAt = 0;
  #ended: Promise<void> = Promise.resolve();

  constructor(options: NodeProcessOptions) {
    this.id = options.id;
    this.#options = options;
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  start(): void {
    const { args, print } = this.#options;
    this.#startedAt = performance.now();
    // The node stops when the IPC channel closes, so it never outlives this process, even after a
    // kill.
    const child = spawn(process.execPath, ['--enable-source-maps', MAIN, 'serve', ...args], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      // Use a separate process group, so that Ctrl-C reaches only `dev`, which then stops the
      // nodes.
      detached: true,
      env: withoutSettings(process.env),
    });
    this.#child = child;
    for (const stream of [child.stdout, child.stderr]) {
      if (stream !== null) createInterface({ input: stream }).on('line', print);
    }
    this.#ended = new Promise((resolve) => {
      child.once('exit', (code, signal) => {
        resolve();
        this.#exited(signal ?? `exit code ${code}`);
      });
      child.once('error', (error) => print(errorLine(error)));
    });
  }

  #exited(how: string): void {
    this.#child = undefined;
    if (this.#stopping) return;
    if (performance.now() - this.#startedAt < TOO_SOON_MS) {
      const text = `node ${this.id} ended right after its start (${how})`;
      this.#options.gaveUp(`${text}, and is not restarted: look for the cause in its output above`);
      return;
    }
    this.#options.print(`ended (${how}); starting it again in ${RESTART_DELAY_MS / 1000} s`);
    this.#restart = setTimeout(() => this.start(), RESTART_DELAY_MS);
  }

  /** Asks the node to stop, and kills it if it still runs after `timeoutMs`. */
  async stop(timeoutMs: number): Promise<void> {
    this.#stopping = true;
    clearTimeout(this.#restart);
    const child = this.#child;
    if (child === undefined) return;
    // On Windows every signal kills at once.
    if (process.platform === 'win32' && child.connected) child.disconnect();
    else child.kill('SIGTERM');
    const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs);
    await this.#ended;
    clearTimeout(timer);
  }
}
