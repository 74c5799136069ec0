/** A restart by nodemon, `tsx watch` or `node --watch`, for which a developer waits. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout } from '../../system/index.ts';
import type { Participant } from './participant.ts';

export const NODEMON_SIGNAL = 'SIGUSR2';

export const RESTART_MS = {
  /** Aborted jobs and the drains get this long. At a second edit, `tsx watch` kills at once. */
  drain: 100,
  /** The process exits, whatever still runs. `tsx watch` would kill it after 5 s. */
  exit: 3_000,
} as const;

/** Other options begin alike: `node --test` passes `--watch-kill-signal` to every test file. */
const WATCHER = /\bnodemon(\.js)?\s|\btsx\b\S* watch | --watch(-path)?(?![\w-])/;

export function hasWatcher(): boolean {
  return WATCHER.test(parentCommand().replaceAll('\0', ' '));
}

/** Neither nodemon nor `tsx watch` sets a variable. */
function parentCommand(): string {
  const { platform, ppid } = process;
  try {
    if (platform === 'linux') return readFileSync(`/proc/${ppid}/cmdline`, 'utf8');
    return execFileSync('ps', ['-ww', '-o', 'args=', '-p', `${ppid}`], { encoding: 'utf8' });
  } catch {
    return '';
  }
}

/** Takes the steps of a shutdown, but hardly waits for the program's work. */
export async function stopForRestart(all: readonly Participant[]): Promise<void> {
  const stop = async (): Promise<void> => {
    await within(RESTART_MS.drain, Promise.all(all.map((one) => one.drainForRestart())));
    await Promise.all(all.map((one) => one.stop()));
    await Promise.all(all.map((one) => one.cleanUp()));
  };
  await within(RESTART_MS.exit, stop());
}

function within(ms: number, work: Promise<unknown>): Promise<unknown> {
  return Promise.race([work, new Promise((resolve) => setTimeout(resolve, ms))]);
}
