/** Runs the text of a program in a process of its own, so that a test can send it signals. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

const HOLDFAST = import.meta.resolve('holdfast');
/**
 * What every program has. `allowed()` resolves at the next `proceed` of the test, and `alone()`
 * returns the options of a single node.
 */
const PRELUDE = `
import { once } from 'node:events';
import { defineStateMachine, Holdfast, MemoryLogStore } from '${HOLDFAST}';
const say = console.log;
const allowed = () => once(process.stdin, 'data');
const alone = () => ({ id: 'a', listen: '127.0.0.1:0', store: new MemoryLogStore() });
setTimeout(() => process.kill(process.pid, 'SIGKILL'), 100_000).unref();
`;

export class Program implements AsyncDisposable {
  /** The lines of standard output. */
  readonly lines: string[] = [];
  errors = '';
  /** Resolves to the exit code, or to the signal that ended the process. */
  readonly ended: Promise<number | string>;
  readonly #directory = mkdtempSync(join(tmpdir(), 'holdfast-shutdown-'));
  readonly #child;
  readonly #output;

  constructor(text: string) {
    const file = join(this.#directory, 'program.mjs');
    writeFileSync(file, PRELUDE + text);
    this.#child = spawn(process.execPath, [file]);
    this.#child.stderr.on('data', (chunk) => (this.errors += String(chunk)));
    this.#output = createInterface({ input: this.#child.stdout });
    this.#output.on('line', (line) => this.lines.push(line));
    this.ended = once(this.#child, 'close').then(([code, signal]) => code ?? signal);
  }

  /** Resolves to the rest of the first line that begins with `start`. */
  async said(start: string): Promise<string> {
    for (let end: unknown; ;) {
      const line = this.lines.find((one) => one.startsWith(start));
      if (line !== undefined) return line.slice(start.length).trim();
      if (end !== undefined) throw new Error(`ended before '${start}': ${this.errors}`);
      end = await Promise.race([once(this.#output, 'line').then(() => undefined), this.ended]);
    }
  }

  /** Sends the signal once the program has printed `start`. */
  async signalAt(start: string, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    await this.said(start);
    this.#child.kill(signal);
  }

  proceed(): void {
    this.#child.stdin.write('\n');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.ended;
    rmSync(this.#directory, { recursive: true });
  }
}
