/** Child processes that work on a store. */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { DurableStoreOptions } from './options.ts';

export interface ChildTask {
  readonly type: 'work' | 'hold' | 'playScripts' | 'playFaults' | 'fillDisk' | 'restart';
  readonly module: string;
  readonly exportName: string;
  readonly directory: string;
  /**
   * The seed of `crashScript`. `count` is its other argument, and `from` the first operation to
   * run.
   */
  readonly seed: number;
  readonly count: number;
  readonly from: number;
  /** Whether the child ends by closing the store, instead of being killed. */
  readonly closeAtEnd: boolean;
  readonly progressFile: string;
  readonly long?: boolean;
}

const PROGRAM = fileURLToPath(new URL('./crash-child.js', import.meta.url));

export class Child {
  readonly #process: ChildProcess;
  readonly #lines: AsyncIterator<string>;
  readonly #exited: Promise<unknown>;
  #errors = '';
  #begun: number;
  #done: number;

  constructor(
    options: DurableStoreOptions,
    task: Pick<ChildTask, 'type' | 'directory'> & Partial<ChildTask>,
    environment: Readonly<Record<string, string>> = {},
  ) {
    const whole: ChildTask = {
      module: options.module.href,
      exportName: options.exportName ?? 'createStore',
      seed: 0,
      count: 0,
      from: 0,
      closeAtEnd: false,
      progressFile: '',
      ...task,
    };
    this.#begun = whole.from;
    this.#done = whole.from;
    this.#process = spawn(process.execPath, [PROGRAM, JSON.stringify(whole)], {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: { ...process.env, ...environment },
    });
    const { stdout, stderr } = this.#process;
    if (stdout === null || stderr === null) throw new Error('a child without pipes');
    stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#errors += text;
    });
    this.#lines = createInterface({ input: stdout })[Symbol.asyncIterator]();
    this.#exited = once(this.#process, 'exit');
  }

  /** The next line of the child's output. Throws the child's error output when it has ended. */
  async line(): Promise<string> {
    const { value, done } = await this.#lines.next();
    if (done !== true) return value;
    await this.#exited;
    throw new Error(`the store's process ended: ${this.#errors}`);
  }

  /** Waits for the line `wanted` or for the end of the child; returns whether the line came. */
  async waitForLine(wanted: string): Promise<boolean> {
    for (;;) {
      const { value, done } = await this.#lines.next();
      if (done === true) return false;
      const [word, number] = value.split(' ');
      if (word === 'begin') this.#begun = Number(number);
      if (word === 'done') this.#done = Number(number);
      if (value === wanted) return true;
    }
  }

  /** How many operations the child reported as begun and as done before it ended. */
  async progress(): Promise<{ readonly begun: number; readonly done: number }> {
    await this.waitForLine('nothing more');
    return { begun: this.#begun, done: this.#done };
  }

  /** Sends SIGKILL; resolves when the process has ended. */
  async kill(): Promise<void> {
    this.#process.kill('SIGKILL');
    await this.#exited;
  }

  /** Resolves when the child has ended by itself; throws unless it ended as expected. */
  async ended(expected: 'killed' | 'closed'): Promise<void> {
    await this.#exited;
    const { exitCode, signalCode } = this.#process;
    const asExpected = expected === 'killed' ? signalCode === 'SIGKILL' : exitCode === 0;
    if (asExpected) return;
    const how = signalCode ?? `exit code ${exitCode}`;
    throw new Error(`the store's process ended unexpectedly, with ${how}: ${this.#errors}`);
  }
}
