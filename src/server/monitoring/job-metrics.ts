/** The metrics of queues and schedules. */
import { gauge, type Labels, type Metric, type Sample } from '../../metrics/index.ts';
import { GUEST, type QueueDetails, type RegistryView } from '../../registry/index.ts';

type Measure = (queue: QueueDetails) => number | undefined;

const STATES = ['waiting', 'running', 'dead'] as const;
const OUTCOMES = ['succeeded', 'failed'] as const;
const sum = (a = 0, b = 0): number => a + b;

/**
 * Metrics need no login, so they name only the queues that guests may read. The others share the
 * label `queue=""`, with the sum of their counts and the greatest of their times.
 */
export function jobMetrics(view: RegistryView, now = 0): readonly Metric[] {
  const queues = view.jobs?.queues();
  if (queues === undefined) return [];
  const names = queues.map(({ name }) => (view.mayReadQueue(GUEST, name) ? name : ''));
  const samples = (measure: Measure, merge = Math.max, labels: Labels = {}): Sample[] => {
    const values = new Map<string, number>();
    for (const [i, name] of names.entries()) {
      const value = measure(queues[i]!);
      if (value !== undefined) values.set(name, merge(values.get(name) ?? 0, value));
    }
    return Array.from(values, ([queue, value]) => ({ labels: { queue, ...labels }, value }));
  };
  const counts = (label: string, fields: typeof STATES | typeof OUTCOMES): Sample[] =>
    fields.flatMap((field) => samples((queue) => queue[field], sum, { [label]: field }));
  const count = (field: 'done' | 'overdue' | 'expired'): Sample[] =>
    samples((queue) => queue[field], sum);
  const age = (date = now): number => Math.max(0, now - date) / 1000;
  return [
    gauge('holdfast_jobs', 'Jobs that are waiting, running or dead.', counts('state', STATES)),
    gauge('holdfast_jobs_done', 'Finished jobs that are still kept.', count('done')),
    gauge(
      'holdfast_jobs_overdue',
      'Runs that continue after their default timeout.',
      count('overdue'),
    ),
    {
      name: 'holdfast_jobs_expired_total',
      help: 'Dead letters that have expired, in the whole cluster.',
      type: 'counter',
      samples: count('expired'),
    },
    {
      name: 'holdfast_job_attempts_total',
      help: 'Attempts that succeeded or failed, in the whole cluster.',
      type: 'counter',
      samples: counts('outcome', OUTCOMES),
    },
    gauge(
      'holdfast_job_oldest_due_seconds',
      'How long the oldest waiting job has been due.',
      samples(({ firstDue }) => age(firstDue)),
    ),
    gauge(
      'holdfast_job_success_time_seconds',
      'When a job last succeeded, in seconds since 1970.',
      samples(({ lastSuccess }) => lastSuccess && lastSuccess / 1000),
    ),
    gauge(
      'holdfast_schedule_overdue_seconds',
      'Time since the oldest scheduled date that has had no successful run.',
      samples(({ schedule }) =>
        schedule?.isRetired === false ? age(schedule.unmetSince ?? schedule.next) : undefined,
      ),
    ),
  ];
}
