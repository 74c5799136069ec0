/** Finds which process on this machine owns a socket, from Linux's `/proc`. */
import { readdirSync, readlinkSync } from 'node:fs';
import type { Socket } from 'node:net';
import { allProcesses, HAS_PROC, statOf, textOf } from './processes.ts';

/** Positions in a line of `/proc/net/tcp`. */
const LOCAL = 1;
const REMOTE = 2;
const INODE = 9;

/**
 * Returns the node whose process group opened this connection; undefined if none did.
 * @param groups for each node, the pid of its process group leader
 */
export function openerOf(
  { remotePort, localPort }: Pick<Socket, 'remotePort' | 'localPort'>,
  groups: ReadonlyMap<string, number | undefined>,
): string | undefined {
  if (!HAS_PROC || remotePort === undefined || localPort === undefined) return undefined;
  const leaders = new Set(groups.values());
  const pid = holderOf(inodeOf(remotePort, localPort), (one) => leaders.has(statOf(one, 'group')));
  if (pid === undefined) return undefined;
  const group = statOf(pid, 'group');
  return [...groups].find(([, leader]) => leader === group)?.[0];
}

/** Returns the pid that listens on this port, if that process started after the current one. */
export function youngerListener(port: number): number | undefined {
  if (!HAS_PROC) return undefined;
  const begun = statOf(String(process.pid), 'start') ?? Infinity;
  const pid = holderOf(inodeOf(port, 0), (one) => (statOf(one, 'start') ?? 0) > begun);
  return pid === undefined ? undefined : Number(pid);
}

/** Returns the pid that has the socket `inode` open, among those that `mayBe` accepts. */
function holderOf(inode: string | undefined, mayBe: (pid: string) => boolean): string | undefined {
  if (inode === undefined) return undefined;
  return allProcesses().find((pid) => mayBe(pid) && holds(pid, `socket:[${inode}]`));
}

/**
 * Returns the inode of the socket from local port `from` to port `to`. For a listening socket, `to`
 * is 0.
 */
function inodeOf(from: number, to: number): string | undefined {
  const [local, remote] = [from, to].map((port) => {
    return `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  });
  for (const table of ['/proc/net/tcp', '/proc/net/tcp6']) {
    for (const line of textOf(table).split('\n')) {
      const fields = line.trim().split(/\s+/);
      if (fields[LOCAL]?.endsWith(local!) !== true || !fields[REMOTE]?.endsWith(remote!)) continue;
      return fields[INODE];
    }
  }
  return undefined;
}

function holds(pid: string, link: string): boolean {
  try {
    const files = `/proc/${pid}/fd`;
    return readdirSync(files).some((fd) => linkOf(`${files}/${fd}`) === link);
  } catch {
    return false;
  }
}

function linkOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return '';
  }
}
