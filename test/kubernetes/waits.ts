/** Waits for conditions instead of for times, so that a busy machine only makes a run slower. */
import { setTimeout as sleep } from 'node:timers/promises';

const PATIENCE_MS = 300_000;
const PAUSE_MS = 250;

/** Calls `probe` until it returns something other than false or undefined, and does not throw. */
export async function until<T>(
  what: string,
  probe: () => Promise<T | false | undefined> | T | false | undefined,
): Promise<T> {
  const end = performance.now() + PATIENCE_MS;
  let cause: unknown;
  while (performance.now() < end) {
    try {
      const found = await probe();
      if (found !== false && found !== undefined) return found;
    } catch (error) {
      cause = error;
    }
    await sleep(PAUSE_MS);
  }
  throw new Error(`waited ${PATIENCE_MS / 1000} s for ${what}`, { cause });
}

/** Calls `work` for 0 to `count` - 1, four at a time. */
export async function forEach(count: number, work: (i: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: 4 }, worker));
}
