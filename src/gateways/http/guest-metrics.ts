/** `/metrics` needs no login, so it names only the queues that guests may read. */
import type { Metric, Sample } from '../../metrics/index.ts';
import { GUEST } from './auth/principal.ts';
import type { HttpNode } from './http-node.ts';

/** The cluster's metrics follow that rule already. Those of the process know no permissions. */
export function forGuests(node: HttpNode): readonly Metric[] {
  return node.metrics().map((metric) => {
    const { name, help, type } = metric;
    if (!name.startsWith('holdfast_process_job_')) return metric;
    return { name, help, type, samples: withQueues(node, metric.samples) };
  });
}

/** Adds the samples of the hidden queues up under the empty name. */
function withQueues(node: HttpNode, samples: readonly Sample[]): Sample[] {
  const sums = new Map<string, Sample>();
  for (const sample of samples) {
    const { queue = '' } = sample.labels ?? {};
    const labels = { ...sample.labels, queue: node.mayReadQueue?.(GUEST, queue) ? queue : '' };
    const series = JSON.stringify([sample.suffix, labels]);
    sums.set(series, { ...sample, labels, value: sample.value + (sums.get(series)?.value ?? 0) });
  }
  return [...sums.values()];
}
