/** What some tests need of the machine. Without it they skip, except in CI, where they fail. */
import { spawnSync } from 'node:child_process';

const succeeds = (command: string, ...args: string[]): boolean =>
  spawnSync(command, args, { stdio: 'ignore' }).status === 0;

const LISTENS = `const server = net.createServer().listen(0, '127.0.0.2', () => server.close());`;

const PROBES = {
  openssl: (): boolean => succeeds('openssl', 'version'),
  // The compiled libraries are preloaded into processes, which works only on Linux.
  'a C compiler for Linux': (): boolean =>
    process.platform === 'linux' && ['cc', 'gcc'].some((name) => succeeds(name, '--version')),
  // macOS has only 127.0.0.1. A child process gives the result without an `await`.
  'a second loopback address': (): boolean => succeeds(process.execPath, '-e', LISTENS),
  'IPv6 on loopback': (): boolean =>
    succeeds(process.execPath, '-e', LISTENS.replace('127.0.0.2', '::1')),
};

export type Tool = keyof typeof PROBES;

const found = new Map<Tool, boolean>();

/**
 * Returns the reason for the option `skip` of a test, or false if the machine has the tool.
 * @throws Error in CI, if the tool is missing
 */
export function lacks(tool: Tool): string | false {
  if (!found.has(tool)) found.set(tool, PROBES[tool]());
  if (found.get(tool) === true) return false;
  const isCi = !['', '0', 'false'].includes(process.env['CI'] ?? '');
  if (isCi) throw new Error(`a test needs ${tool}, and CI must not skip it`);
  return `needs ${tool}`;
}

/**
 * Makes `test/run.mjs` skip each test file that loads the calling module, if the tool is missing.
 * Call it at the top level, before any test is registered.
 */
export function skipFileWithout(tool: Tool): void {
  const reason = lacks(tool);
  if (reason !== false) throw Object.assign(new Error(reason), { code: 'SKIP_FILE' });
}
