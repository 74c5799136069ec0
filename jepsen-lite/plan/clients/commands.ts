/** A client that runs a command line for each call. */
import { spawn } from 'node:child_process';
import { HoldfastError } from '../../../src/base/index.ts';
import { ManagedProcess, NOT_FOUND } from '../../real/managed-process.ts';
import {
  argumentsOf,
  holderOf,
  missingCall,
  variablesOf,
  type Call,
  type ClientLocation,
  type Connection,
} from './connection.ts';

export class CommandClient implements Connection {
  readonly #commands: Readonly<Record<string, string>>;
  readonly #location: ClientLocation;
  #running: ManagedProcess | undefined = undefined;

  constructor(commands: Readonly<Record<string, string>>, location: ClientLocation) {
    this.#commands = commands;
    this.#location = location;
  }

  /**
   * Resolves to what the command printed, without the last line break. A `get` that prints nothing
   * found no value: it has no other way to say so.
   */
  call(call: Call): Promise<string | null> {
    const { f } = call;
    const line = Object.hasOwn(this.#commands, f) ? this.#commands[f] : undefined;
    if (line === undefined) throw missingCall(f, Object.keys(this.#commands));
    const { cwd, target, guard, client, holders } = this.#location;
    const env = { ...process.env, ...variablesOf(target), ...wordsOf(call) };
    const child = spawn(line, { shell: true, detached: true, cwd, env });
    child.stdin.end();
    const printed = { stdout: [] as string[], stderr: [] as string[] };
    return new Promise((resolve, reject) => {
      const holder = holderOf(client, () => running);
      const running: ManagedProcess = new ManagedProcess(child, {
        guard,
        leadsGroup: true,
        onLine: (text, from) => {
          printed[from].push(text);
          if (from === 'stderr') holders.printed(holder, text);
        },
        onExit: (code) => {
          holders.ended(holder);
          const text = printed.stdout.join('\n');
          if (code === 0) resolve(f === 'get' && text === '' ? null : text);
          else reject(failure(f, code, [...printed.stderr, ...printed.stdout].join(' ')));
        },
      });
      this.#running = running;
    });
  }

  close(): void {
    this.#running?.kill('SIGKILL');
  }
}

function failure(f: string, code: number | null, said: string): Error {
  const text = `the command of ${f} ended with exit code ${code}: ${said || 'it said nothing'}`;
  if (code !== NOT_FOUND) return new Error(text);
  return new HoldfastError('invalid-argument', `client: ${text}`);
}

/** Converts a call's arguments into environment variables: `$KEY`, `$VALUE`, ... */
function wordsOf(call: Call): Record<string, string> {
  const given = Object.entries(argumentsOf(call));
  return Object.fromEntries(given.map(([name, value]) => [name.toUpperCase(), textOf(value)]));
}

function textOf(value: unknown): string {
  return typeof value === 'string' ? value : JSON.stringify(value ?? '');
}
