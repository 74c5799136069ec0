import type { Attempt } from './jobs-1.ts';

/** The report of a worker, which is a command of the queue. */
export type Report =
  | { readonly type: 'finished'; readonly id: string }
  | {
      readonly type: 'failed';
      readonly id: string;
      readonly attempt: number;
      readonly reason: string;
    };

/**
 * Does the work. One job in a hundred fails its first attempt, and one in a thousand always fails.
 */
export function perform({ id, task, attempt }: Attempt): Report {
  const number = Number(task.split(' ')[1]);
  if (number % 1000 === 0) return { type: 'failed', id, attempt, reason: 'no such address' };
  if (number % 100 === 0 && attempt === 1) {
    return { type: 'failed', id, attempt, reason: 'the mail server is busy' };
  }
  return { type: 'finished', id };
}
