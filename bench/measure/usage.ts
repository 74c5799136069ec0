/** CPU time and memory of processes, from `/proc`. */
import { readdirSync, readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';

/** Clock ticks per second in `/proc`. */
const TICKS_PER_SECOND = 100;

export interface Usage {
  /** The processor time of all threads since the process started. */
  readonly cpuMs: number;
  readonly residentMiB: number;
}

/** The usage of a process; undefined if the system does not report it, or the process has ended. */
export async function usageOf(pid: number | undefined): Promise<Usage | undefined> {
  try {
    const stat = await readFile(`/proc/${pid}/stat`, 'utf8');
    const status = await readFile(`/proc/${pid}/status`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const ticks = Number(fields[11]) + Number(fields[12]);
    const kib = Number(/VmRSS:\s+(\d+)/.exec(status)?.[1]);
    // Both are lower bounds: ticks are rounded down, and ended threads are not listed.
    const cpuMs = Math.max((ticks / TICKS_PER_SECOND) * 1000, cpuMsOfThreads(pid));
    return { cpuMs, residentMiB: kib / 1024 };
  } catch {
    return undefined;
  }
}

/** Sums the run times of the living threads, which the scheduler counts in nanoseconds. */
function cpuMsOfThreads(pid: number | undefined): number {
  let nanoseconds = 0;
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      nanoseconds += Number.parseInt(
        readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'),
        10,
      );
    } catch {
      // The thread has just ended, or the kernel keeps no such statistics.
    }
  }
  return nanoseconds / 1e6;
}

/** The sum for several processes; undefined if one of them is unknown. */
export async function cpuMsOf(pids: readonly (number | undefined)[]): Promise<number | undefined> {
  const all = await Promise.all(pids.map(usageOf));
  let sum = 0;
  for (const usage of all) {
    if (usage === undefined) return undefined;
    sum += usage.cpuMs;
  }
  return sum;
}

/** @throws Error if a process has ended, since the sum of the others would be too low */
export async function cpuMsOfAll(pids: readonly (number | undefined)[]): Promise<number> {
  const cpuMs = await cpuMsOf(pids);
  if (cpuMs === undefined) throw new Error('a server has ended, or this system has no /proc');
  return cpuMs;
}
