/**
 * The file in which the process that holds a service's store publishes its address. The command
 * line reads it too, so this loads little.
 */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { renameSync } from '../../system/rename.ts';
import { SERVICE_FILES } from '../data-directory.ts';
import { isOfThisMachine, NETWORK } from './network-id.ts';

export interface Holder {
  readonly name: string;
  readonly clusterId: string;
  readonly address: string;
  readonly hasSecret?: boolean;
  /** Present if the port admits only those who can read this file. */
  readonly portKey?: string | undefined;
  /** Release 0.6.0 does not write it. */
  readonly hasBackups?: boolean;
  readonly pid: number;
  readonly host: string;
  /** The holder's `NETWORK`. Release 0.6.0 writes none. */
  readonly network?: string;
}

/** Returns the folder that the holder of a data directory locks. */
export function holderFolder(data: string): string {
  return join(data, SERVICE_FILES.holder);
}

/** Returns the path of the Unix socket at which other containers reach the holder. */
export function holderSocket(data: string): string {
  return join(holderFolder(data), 'socket');
}

/** Returns the file with what a person must do before the holder can serve. */
export function adviceFile(data: string): string {
  return join(holderFolder(data), 'advice');
}

/** Returns the holder's socket if this process must use it in place of the holder's address. */
export function socketTo(data: string, { network, address }: Holder): string | undefined {
  if (network === undefined || network === NETWORK) return undefined;
  // A network file system shows the socket of another machine, but does not connect to it.
  if (!isOfThisMachine(network) && !address.startsWith('127.')) return undefined;
  return existsSync(holderSocket(data)) ? holderSocket(data) : undefined;
}

/**
 * Follows the `network` of a holder with a key. Release 0.8.0 knows no key, but then takes the
 * holder for another container's, and uses its socket.
 */
const CLOSED = ' closed';

const fileOf = (data: string): string => join(holderFolder(data), 'address');
const inodeOf = (data: string): string => String(statSync(data, { bigint: true }).ino);

/** Returns the last holder, which may have been killed since. */
export function readHolder(data: string): Holder | undefined {
  try {
    const found = JSON.parse(readFileSync(fileOf(data), 'utf8')) as Holder & { inode: string };
    // The file in a copy of the project names the node of the original.
    if (found.inode !== inodeOf(data)) return undefined;
    return found.network ? { ...found, network: found.network.replace(CLOSED, '') } : found;
  } catch {
    return undefined;
  }
}

/** Publishes this process as the holder, or nobody. The caller has the lock. */
export function writeHolder(data: string, holder: Omit<Holder, 'pid' | 'host'> | undefined): void {
  const file = fileOf(data);
  if (holder === undefined) return rmSync(file, { force: true });
  const network = holder.portKey === undefined ? NETWORK : `${NETWORK}${CLOSED}`;
  const own = { pid: process.pid, host: hostname(), network, inode: inodeOf(data) };
  // A file that is left from a kill would keep its mode.
  rmSync(`${file}.new`, { force: true });
  writeFileSync(`${file}.new`, JSON.stringify({ ...holder, ...own }), { mode: 0o600 });
  renameSync(`${file}.new`, file);
}
