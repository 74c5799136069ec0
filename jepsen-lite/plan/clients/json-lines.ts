/** A client in a program of its own: it reads calls and writes results, each a line of JSON. */
import { spawn, type ChildProcess } from 'node:child_process';
import { HoldfastError, messageOf } from '../../../src/base/index.ts';
import { parseExactly } from '../../history/large-numbers.ts';
import { ManagedProcess, NOT_FOUND } from '../../real/managed-process.ts';
import {
  argumentsOf,
  holderOf,
  variablesOf,
  type Call,
  type ClientLocation,
  type Connection,
} from './connection.ts';

interface Waiting {
  readonly resolve: (output: unknown) => void;
  readonly reject: (error: Error) => void;
}

interface Reply {
  readonly output?: unknown;
  readonly error?: unknown;
  readonly outcome?: unknown;
}

export class JsonLinesClient implements Connection {
  readonly #child: ChildProcess;
  readonly #process: ManagedProcess;
  #waiting: Waiting | undefined = undefined;
  /** The last line that the client program wrote to stderr, reported if it exits. */
  #said = 'it said nothing';
  #end: Error | undefined = undefined;

  constructor(line: string, { cwd, target, guard, client, holders }: ClientLocation) {
    const holder = holderOf(client, () => this.#process);
    const env = { ...process.env, ...variablesOf(target) };
    this.#child = spawn(line, { shell: true, detached: true, cwd, env, stdio: 'pipe' });
    this.#child.stdin?.on('error', () => undefined);
    this.#process = new ManagedProcess(this.#child, {
      guard,
      leadsGroup: true,
      onLine: (text, from) => {
        if (from === 'stdout') return this.#onResponse(text);
        this.#said = text;
        holders.printed(holder, text);
      },
      onExit: (code) => {
        holders.ended(holder);
        this.#ended(code);
      },
    });
  }

  call(call: Call): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#end !== undefined) {
        reject(this.#end);
        return;
      }
      this.#waiting = { resolve, reject };
      this.#child.stdin?.write(`${JSON.stringify({ f: call.f, ...argumentsOf(call) })}\n`);
    });
  }

  async close(): Promise<void> {
    this.#process.kill('SIGKILL');
    await this.#process.exited;
  }

  #ended(code: number | null): void {
    const text = `client: its program ended (exit code ${code}): ${this.#said}`;
    this.#end = code === NOT_FOUND ? new HoldfastError('invalid-argument', text) : new Error(text);
    this.#waiting?.reject(this.#end);
  }

  #onResponse(text: string): void {
    const waiting = this.#waiting;
    this.#waiting = undefined;
    let response: Reply | null;
    try {
      response = parseExactly(text) as Reply | null;
    } catch (error) {
      waiting?.reject(notJson(text, error));
      return;
    }
    if (response?.error === undefined) {
      waiting?.resolve(response?.output);
      return;
    }
    const { error, outcome } = response;
    const said = typeof error === 'string' ? error : JSON.stringify(error);
    waiting?.reject(Object.assign(new Error(said), { outcome }));
  }
}

function notJson(text: string, error: unknown): HoldfastError {
  const rule = 'a client program prints {"output": ...} or {"error": "..."} for each call';
  const message = `client: ${rule}, not '${text}' (${messageOf(error)})`;
  return new HoldfastError('invalid-argument', message);
}
