/** Installs another version of Node.js from the npm registry, for `--node` and for `test:node`. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { CACHE } from './cached-packages.ts';

const PACKAGE = `node-${process.platform}-${process.arch}`;

export const NODE_VERSION: RegExp = /^\d+(\.\d+){0,2}$/;

/** Returns the folder of the installed package, which has `bin/node` and the headers. */
export function installNode(version: string, directory: string): string {
  const home = join(directory, 'node_modules', PACKAGE);
  if (existsSync(home)) return home;
  const options = ['--prefix', directory, '--no-save', '--no-audit', '--no-fund'];
  const wanted = `${PACKAGE}@${version}`;
  const { status, stderr } = spawnSync('npm', ['install', ...options, wanted], {
    encoding: 'utf8',
  });
  if (status === 0) return home;
  if (stderr?.includes('ETARGET')) throw new Error(`there is no Node.js ${version} in ${PACKAGE}`);
  throw new Error(`npm could not install ${wanted}:\n${stderr}`);
}

/** Whether this process runs that version, such as `26` or `26.1.0`. */
export function runsOn(version: string): boolean {
  return `${process.versions.node}.`.startsWith(`${version}.`);
}

/** Runs this program again on that version, with the same arguments. Returns its exit code. */
export async function runAgainOn(version: string): Promise<number> {
  const home = installNode(version, join(CACHE, `node-${version}`));
  const child = spawn(join(home, 'bin/node'), process.argv.slice(1), { stdio: 'inherit' });
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => child.kill(signal));
  const [code] = await once(child, 'exit');
  return code ?? 1;
}
