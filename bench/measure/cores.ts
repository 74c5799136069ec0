/** Pins processes to cores, which requires `taskset` (util-linux). */
import { execFile } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { promisify } from 'node:util';

const run = promisify(execFile);

let pinning: Promise<boolean> | undefined;

/** Whether `taskset` is there. */
export function canPin(): Promise<boolean> {
  pinning ??= run('taskset', ['--version']).then(
    () => true,
    () => false,
  );
  return pinning;
}

/**
 * Pins the first process to the first core, the second to the second, and so on. Other processes
 * may use these cores too.
 */
export async function setApart(pids: readonly (number | undefined)[]): Promise<void> {
  if (pids.length > availableParallelism()) {
    throw new Error(`${pids.length} processes need as many cores; see nproc`);
  }
  if (!(await canPin())) throw new Error('this row needs taskset; install util-linux');
  for (const [core, pid] of pids.entries()) {
    await run('taskset', ['--all-tasks', '--cpu-list', '--pid', String(core), String(pid)]);
  }
}
