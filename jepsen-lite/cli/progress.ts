/** Progress output while a single step takes long. */
import type { Progress } from '../../src/cli/streams/progress.ts';

const INTERVAL_MS = 500;

/** Shows `what()` and the elapsed seconds as progress until `doing` settles. */
export async function withProgress<T>(
  progress: Progress,
  what: () => string,
  doing: Promise<T>,
): Promise<T> {
  const begunAt = performance.now();
  const show = (): void => {
    const seconds = Math.round((performance.now() - begunAt) / 1_000);
    progress.update(() => (seconds === 0 ? what() : `${what()}, ${seconds} s`));
  };
  show();
  const timer = setInterval(show, INTERVAL_MS);
  try {
    return await doing;
  } finally {
    clearInterval(timer);
  }
}
