/**
 * The dead letters whose key was replaced or discarded. They stay as the record of a failure, but
 * cannot be retried, since their data are outdated.
 */
import type { Queues } from './queues.ts';
import { idOf, Lane, withKey, type Job } from './state.ts';

/** @param ruleData the data of the key's new rule, which remain current */
export function supersedeDeadLetters(
  queues: Queues,
  queue: string,
  key: string,
  ruleData?: string,
): void {
  if (!queues.has('supersededJobs')) return;
  const { state } = queues;
  const indexed = state.deadKeys.range({ prefix: [queue, key] });
  const ids = new Set(Array.from(indexed, ([[, , number]]) => idOf({ queue, number })));
  // `deadKeys` lacks the dead letters of earlier levels.
  const last = withKey(state, 'endedKeys', { queue, key });
  if (last?.lane === Lane.dead) ids.add(idOf(last));
  for (const id of ids) {
    if (state.data.get(id) !== ruleData) queues.change(state.jobs.get(id)!, { isSuperseded: true });
  }
}

/** Whether the key of a running job was replaced or discarded since that job was added. */
export function isRunSuperseded(queues: Queues, job: Job): boolean {
  if (!queues.has('supersededJobs')) return false;
  const { state } = queues;
  if (job.isDiscarded || withKey(state, 'blockedKeys', job)) return true;
  const rule = withKey(state, 'ruleKeys', job);
  return rule !== undefined && state.data.get(idOf(rule)) !== state.data.get(idOf(job));
}
