/** The metrics of the jobs and calls of this process, over all its clients. */
import {
  Counter,
  gauge,
  Histogram,
  LabelledCounter,
  LabelledHistogram,
} from '../../metrics/index.ts';
import type { Metric } from '../../metrics/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';

const BOUNDS = [0.01, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300, 900, 3600];
/** Further queues share the empty label, since a program may make up names without end. */
const MAX_QUEUES = 500;

const queues = new Set<string>();
const jobDurations = new LabelledHistogram(
  'holdfast_process_job_duration_seconds',
  'Duration of the attempts that succeeded or failed in this process.',
  BOUNDS,
  'queue',
);
const jobFailures = new LabelledCounter(
  'holdfast_process_job_failures_total',
  'Attempts that failed in this process.',
  'queue',
);
const lockWaits = new Histogram(
  'holdfast_process_lock_wait_seconds',
  'Time that calls of this process waited for a taken lock, whether they got it or not.',
  BOUNDS,
);
export const rejectedCalls: Counter = new Counter(
  'holdfast_process_rejected_calls_total',
  'Calls of this process that were rejected unsent, since they could not finish in their time.',
);
let lockWaiters = 0;

/** Creates the series of failures, so that Prometheus sees the first one as an increase. */
export function declareQueue(queue: string): void {
  if (queues.size < MAX_QUEUES) queues.add(queue);
  jobFailures.add(labelOf(queue), 0);
}

export function countAttempt(queue: string, durationMs: number, hasFailed: boolean): void {
  jobDurations.observe(labelOf(queue), durationMs / 1000);
  if (hasFailed) jobFailures.add(labelOf(queue), 1);
}

function labelOf(queue: string): string {
  return queues.has(queue) ? queue : '';
}

/** Returns the function that ends the wait. */
export function countLockWaiter(): () => void {
  lockWaiters += 1;
  return () => void (lockWaiters -= 1);
}

/** Like `countLockWaiter`, and also measures the wait. */
export function beginLockWait(environment: ClientEnvironment): () => void {
  const sinceMs = environment.now();
  const endWait = countLockWaiter();
  return () => {
    endWait();
    lockWaits.observe((environment.now() - sinceMs) / 1000);
  };
}

export function workMetrics(): readonly Metric[] {
  const help = 'Calls of this process that wait for a taken lock.';
  const waiters = gauge('holdfast_process_lock_waiters', help, lockWaiters);
  return [jobDurations, jobFailures, lockWaits, waiters, rejectedCalls];
}
