/** Runs a program of the suite in a separate process, and returns its output. */
import { execFile, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';
import { canPin } from './measure/cores.ts';
import { adopt } from './workspace.ts';

const run = promisify(execFile);

export interface ProgramOptions {
  /** Arguments for Node.js itself. */
  readonly nodeArguments?: readonly string[];
  /** Binds it to the first core, if the system supports that. */
  readonly onOneCore?: boolean;
}

/** @param program a compiled file; its only argument is `input` as JSON, and it prints JSON */
export async function runProgram<T>(
  program: string,
  input: unknown,
  options: ProgramOptions = {},
): Promise<T> {
  const command = [...(options.nodeArguments ?? []), program, JSON.stringify(input)];
  const isPinned = options.onOneCore === true && (await canPin());
  const running = isPinned
    ? run('taskset', ['-c', '0', process.execPath, ...command])
    : run(process.execPath, command);
  adopt(running.child);
  const { stdout } = await running;
  return JSON.parse(stdout) as T;
}

/** Resolves to the next message of a forked program, and rejects if that ends first. */
export async function responseOf<T>(child: ChildProcess): Promise<T> {
  const ended = new AbortController();
  const abort = (): void => ended.abort();
  child.once('exit', abort);
  const [response] = await once(child, 'message', { signal: ended.signal });
  child.off('exit', abort);
  return response;
}
