import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const PATIENCE_MS = 5_000;

function isRunning(pid: string): boolean {
  try {
    // A zombie has no command line.
    return readFileSync(`/proc/${pid}/cmdline`).length > 0;
  } catch {
    return false;
  }
}

/** Whether a process has ended, or ends soon: a signal takes effect a little later. Linux only. */
export async function hasEnded(pid: string): Promise<boolean> {
  const deadline = performance.now() + PATIENCE_MS;
  while (isRunning(pid) && performance.now() < deadline) await sleep(20);
  return !isRunning(pid);
}
