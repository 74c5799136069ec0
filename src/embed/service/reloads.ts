/** Notices a job that a development server's reloaded module no longer declares. */
import type { JobWorker } from '../../client/jobs/worker.ts';

/** Returns the file that has called `entry`, without the position and a bundler's query. */
export function callerOf(entry: (...args: never[]) => unknown): string {
  const trace: { stack?: unknown } = {};
  Error.captureStackTrace(trace, entry);
  return (
    String(trace.stack)
      .split('\n')[1]
      ?.replace(/(\?.*|:\d+:\d+\)?)$/, '') ?? ''
  );
}

/**
 * Returns a function to call at each `Holdfast.service`. It only warns: a function that declares
 * another job at each call looks like a reloaded module.
 */
export function reloadWatcher(
  worker: JobWorker,
  warn: (text: string) => void,
): (file: string) => void {
  const declaredIn = new Map<string, readonly object[]>();
  return (file) => {
    const before = new Set(worker.handlers);
    queueMicrotask(() => {
      const { handlers } = worker;
      const kept = handlers.filter((one) => before.has(one) && declaredIn.get(file)?.includes(one));
      const added = handlers.filter((one) => !before.has(one));
      declaredIn.set(file, added);
      for (const { name } of kept) {
        const remedy = 'If you have renamed or deleted it, restart the development server';
        warn(`the job ${name} was not declared again, and keeps its old code. ${remedy}`);
      }
    });
  };
}
