/** One node in memory that the tests of a file share, and functions that run commands on it. */
import assert from 'node:assert/strict';
import { after, before } from 'node:test';
import { freePorts } from '../support/ports.ts';
import { runCli, startCli, type CliResult, type RunningCli } from './run-cli.ts';

export interface OneNode {
  /** Set once the tests run. */
  readonly endpoint: string;
  /**
   * Runs the command in a separate process, for commands that wait, keep running, or start other
   * programs.
   */
  readonly start: (...args: string[]) => RunningCli;
  readonly holdfast: (...args: string[]) => Promise<CliResult>;
  /** Runs a command that must succeed, and returns its output. */
  readonly ok: (...args: string[]) => Promise<string>;
  /** Runs a command that must end with this code and print this on stderr. */
  readonly rejected: (code: number, message: RegExp, ...args: string[]) => Promise<CliResult>;
}

/** Starts the node before the file's tests and stops it after them. */
export function oneNode(): OneNode {
  let endpoint = '';
  let server: RunningCli;
  before(async () => {
    const [port] = await freePorts(1);
    endpoint = `127.0.0.1:${port}`;
    server = startCli(['serve', '--id', 'a', '--listen', endpoint, '--store', 'memory']);
    await server.printed(/a serves/);
  });
  after(async () => {
    server.kill('SIGTERM');
    assert.equal((await server.result).code, 0, 'a node told to stop exits 0');
  });
  const start = (...[verb = '', ...rest]: string[]): RunningCli =>
    startCli([verb, '--endpoints', endpoint, ...rest]);
  const holdfast = (...[verb = '', ...rest]: string[]): Promise<CliResult> =>
    runCli([verb, '--endpoints', endpoint, ...rest]);
  return {
    get endpoint(): string {
      return endpoint;
    },
    start,
    holdfast,
    ok: async (...args) => {
      const { code, stdout, stderr } = await holdfast(...args);
      assert.equal(code, 0, `${args.join(' ')}: ${stderr}`);
      return stdout;
    },
    rejected: async (code, message, ...args) => {
      const result = await holdfast(...args);
      assert.equal(result.code, code, `${args.join(' ')}: ${result.stderr}`);
      assert.match(result.stderr, message);
      return result;
    },
  };
}
