/** Waits for conditions instead of for times, so that a busy machine only makes a run slower. */
import { untilWith } from '../support/until.ts';

/** An error of a probe means that a server is not ready yet. */
export const until: ReturnType<typeof untilWith> = untilWith({
  withinMs: 300_000,
  everyMs: 250,
  retriesErrors: true,
});

/** Calls `work` for 0 to `count` - 1, four at a time. */
export async function forEach(count: number, work: (i: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: 4 }, worker));
}
