/**
 * Where the processes of one machine keep a service's data, and the file in which the one that
 * holds the store publishes its address. The command line reads it too, so this loads little.
 */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { renameSync } from '../../system/rename.ts';
import { SERVICE_FILES } from '../data-directory.ts';
import { NETWORK } from './network-id.ts';

export interface Holder {
  readonly name: string;
  readonly clusterId: string;
  readonly address: string;
  readonly hasSecret?: boolean;
  readonly pid: number;
  readonly host: string;
  /** The holder's `NETWORK`. Release 0.6.0 writes none. */
  readonly network?: string;
}

/**
 * Returns `.holdfast` beside the nearest package.json above the working directory, or else above
 * the program, which cron may run from anywhere. Without either it is in the working directory.
 */
export function projectData(program?: string): string {
  const cwd = process.cwd();
  return join(rootAbove(cwd) ?? rootAbove(resolve(program ?? cwd)) ?? cwd, '.holdfast');
}

function rootAbove(path: string): string | undefined {
  // The standalone server of Next.js works in a folder that each build deletes.
  let root = path.replace(/([\\/])(\.next[\\/]standalone|node_modules)\b.*/, '$1');
  for (; !existsSync(join(root, 'package.json')); root = dirname(root)) {
    if (root === dirname(root)) return undefined;
  }
  return root;
}

/** Returns the folder that the holder of a data directory locks. */
export function holderFolder(data: string): string {
  return join(data, SERVICE_FILES.holder);
}

/** Returns the path of the Unix socket at which other containers reach the holder. */
export function holderSocket(data: string): string {
  return join(holderFolder(data), 'socket');
}

const fileOf = (data: string): string => join(holderFolder(data), 'address');
const inodeOf = (data: string): string => String(statSync(data, { bigint: true }).ino);

/** Returns the last holder, which may have been killed since. */
export function readHolder(data: string): Holder | undefined {
  try {
    const found = JSON.parse(readFileSync(fileOf(data), 'utf8')) as Holder & { inode: string };
    // The file in a copy of the project names the node of the original.
    return found.inode === inodeOf(data) ? found : undefined;
  } catch {
    return undefined;
  }
}

/** Publishes this process as the holder, or nobody. The caller has the lock. */
export function writeHolder(data: string, holder: Omit<Holder, 'pid' | 'host'> | undefined): void {
  const file = fileOf(data);
  if (holder === undefined) return rmSync(file, { force: true });
  const own = { pid: process.pid, host: hostname(), network: NETWORK, inode: inodeOf(data) };
  writeFileSync(`${file}.new`, JSON.stringify({ ...holder, ...own }));
  renameSync(`${file}.new`, file);
}
