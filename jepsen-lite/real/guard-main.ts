/**
 * The process of a `Guard`. It reads from stdin which processes begin (`+PID`, or `*PID` for one
 * that leads a group) and end (`-PID`). The end of stdin means that the process that wrote to it
 * has ended.
 */
import { existsSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const POLL_MS = 5;
const MAX_WAIT_MS = 10_000;
/** The index of a process's start time in its line of `/proc`, counted after its name. */
const START_FIELD = 19;

/**
 * The start time of each registered pid, which distinguishes the process from a later one that
 * reuses the pid.
 */
const living = new Map<number, string>();
/** The process group leaders. Each group is killed as a whole. */
const leaders = new Set<number>();

/**
 * Returns a process's start time as its identity; '' if it has ended. Without `/proc`, returns a
 * constant for any live process.
 */
function identityOf(pid: number): string {
  if (!existsSync('/proc/self/stat')) return isThere(pid) ? 'there' : '';
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const fields = line.slice(line.lastIndexOf(')') + 2).split(' ');
    const isGone = fields[0] === 'Z' || fields[0] === 'X';
    return isGone ? '' : (fields[START_FIELD] ?? '');
  } catch {
    return '';
  }
}

function isThere(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** Kills a process, even a stopped one, and waits until it is gone. */
async function end(pid: number, identity: string): Promise<void> {
  if (identity === '') return;
  const deadline = performance.now() + MAX_WAIT_MS;
  while (identityOf(pid) === identity && performance.now() < deadline) {
    const target = leaders.has(pid) ? -pid : pid;
    if (isThere(target)) process.kill(target, 'SIGKILL');
    await sleep(POLL_MS);
  }
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
for await (const line of createInterface({ input: process.stdin })) {
  const pid = Number(line.slice(1));
  if (line.startsWith('*')) leaders.add(pid);
  if (line.startsWith('-')) {
    living.delete(pid);
    leaders.delete(pid);
  } else living.set(pid, identityOf(pid));
}
await Promise.all([...living].map(([pid, identity]) => end(pid, identity)));
const [directory] = process.argv.slice(2);
if (directory !== undefined) await rm(directory, { recursive: true, force: true, maxRetries: 3 });
