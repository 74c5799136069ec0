/**
 * The jobs whose key has a newer state. As dead letters they stay as the record of a failure, but
 * cannot be retried, since their data are outdated.
 */
import type { Queues } from './queues.ts';
import { idOf, Lane, withKey, type Job } from './state.ts';

/**
 * Supersedes the dead letters of a key, and its unfinished job, which may become one.
 * @param currentData jobs with these data remain current
 */
export function supersede(
  queues: Queues,
  { queue, key }: Pick<Job, 'queue' | 'key'>,
  currentData?: string,
): void {
  if (key === undefined || !queues.has('supersededJobs')) return;
  const { state } = queues;
  const outdated = new Set<string>();
  for (const [[, , number]] of state.deadKeys.range({ prefix: [queue, key] })) {
    const id = idOf({ queue, number });
    if (state.data.get(id) !== currentData) outdated.add(id);
  }
  // `deadKeys` lacks the dead letters of earlier levels, of which `endedKeys` has the last.
  for (const index of ['keys', 'endedKeys'] as const) {
    const job = withKey(state, index, { queue, key });
    if (job === undefined || job.lane === Lane.done) continue;
    if (state.data.get(idOf(job)) !== currentData) outdated.add(idOf(job));
  }
  for (const id of outdated) queues.change(state.jobs.get(id)!, { isSuperseded: true });
}

/** Call it before a job is discarded by its id. To delete an ended job changes no key's state. */
export function supersedeByDiscard(queues: Queues, job: Job): void {
  if (job.lane === Lane.dead || job.lane === Lane.done) return;
  const { state } = queues;
  const remainingRule = job.rule === undefined ? withKey(state, 'ruleKeys', job) : undefined;
  supersede(queues, job, remainingRule && state.data.get(idOf(remainingRule)));
}

export function isSupersededLetter(job: Job): boolean {
  return job.lane === Lane.dead && job.isSuperseded === true;
}
