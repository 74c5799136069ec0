/** Finds processes in Linux's `/proc`, and signals them. */
import { readdirSync, readFileSync } from 'node:fs';
import type { ManagedProcess } from '../real/managed-process.ts';

export const HAS_PROC: boolean = process.platform === 'linux';

/** Positions in a line of `/proc/PID/stat`, counted after the name. */
const FIELDS = { parent: 1, group: 2, start: 19 } as const;

/** The ids of all processes. */
export function allProcesses(): readonly string[] {
  return HAS_PROC ? readdirSync('/proc').filter((name) => /^\d+$/.test(name)) : [];
}

/** Reads a field of `/proc/PID/stat`; undefined if the process has ended. */
export function statOf(pid: string, field: keyof typeof FIELDS): number | undefined {
  const line = textOf(`/proc/${pid}/stat`);
  const value = line.slice(line.lastIndexOf(')') + 2).split(' ')[FIELDS[field]];
  return value === undefined ? undefined : Number(value);
}

/** Returns the pids of all descendants of `pid`. */
export function descendantsOf(pid: number): readonly number[] {
  const children = new Map<number | undefined, number[]>();
  for (const one of allProcesses()) {
    const parent = statOf(one, 'parent');
    children.set(parent, [...(children.get(parent) ?? []), Number(one)]);
  }
  const found: number[] = [];
  for (let next = [pid]; next.length > 0; found.push(...next)) {
    next = next.flatMap((one) => children.get(one) ?? []);
  }
  return found;
}

/** All processes that were started with this variable, unless they have overwritten it since. */
export function processesWith(name: string, value: string): readonly number[] {
  const wanted = `${name}=${value}`;
  const found = allProcesses().filter((pid) => {
    return textOf(`/proc/${pid}/environ`).split('\0').includes(wanted);
  });
  return found.map(Number);
}

/** Returns '' for a file that no longer exists, or belongs to another user. */
export function textOf(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch {
    return '';
  }
}

/**
 * Signals a process and all its descendants. Signalling its group is not enough: PostgreSQL, for
 * example, gives each process its own.
 */
export function signalAll(running: ManagedProcess | undefined, signal: NodeJS.Signals): void {
  if (running?.pid === undefined) return;
  const all = descendantsOf(running.pid);
  running.kill(signal);
  for (const pid of all) sendSignal(pid, signal);
}

export function sendSignal(pid: number, signal: NodeJS.Signals = 'SIGKILL'): void {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has already exited.
  }
}
