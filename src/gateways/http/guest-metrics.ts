/** `/metrics` needs no login, so it names only the queues that guests may read. */
import type { Metric, Sample } from '../../metrics/index.ts';

/** The cluster's metrics follow that rule already. Those of the process know no permissions. */
export function forGuests(metrics: readonly Metric[]): readonly Metric[] {
  const ofCluster = metrics.find(({ name }) => name === 'holdfast_jobs')?.samples ?? [];
  const readable = new Set(ofCluster.map(({ labels }) => labels?.['queue']));
  return metrics.map((metric) => {
    const { name, help, type } = metric;
    if (!name.startsWith('holdfast_process_job_')) return metric;
    return { name, help, type, samples: withQueues(readable, metric.samples) };
  });
}

/** Adds the samples of all other queues up under the empty name. */
function withQueues(readable: ReadonlySet<unknown>, samples: readonly Sample[]): Sample[] {
  const sums = new Map<string, Sample>();
  for (const sample of samples) {
    const { queue = '' } = sample.labels ?? {};
    const labels = { ...sample.labels, queue: readable.has(queue) ? queue : '' };
    const series = JSON.stringify([sample.suffix, labels]);
    sums.set(series, { ...sample, labels, value: sample.value + (sums.get(series)?.value ?? 0) });
  }
  return [...sums.values()];
}
