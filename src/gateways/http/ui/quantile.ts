/** Reads current values from metrics, and histogram quantiles between two readings. */
import type { Metric } from '../../../metrics/index.ts';

export type Metrics = ReadonlyMap<string, Metric>;

/** The value of a metric without labels; 0 when the node does not have it. */
export function valueOf(metrics: Metrics, name: string): number {
  return metrics.get(name)?.samples[0]?.value ?? 0;
}

/** The observations of a histogram between two readings. */
export class HistogramDelta {
  readonly count: number;
  /** Upper bounds in seconds, each with the number of observations up to it. */
  readonly #buckets: readonly (readonly [bound: number, count: number])[];

  constructor(name: string, before: Metrics, now: Metrics) {
    const old = bucketsOf(before.get(name));
    const buckets = bucketsOf(now.get(name)).map(
      ([bound, count], i) => [bound, count - (old[i]?.[1] ?? 0)] as const,
    );
    this.#buckets = buckets;
    this.count = buckets.at(-1)?.[1] ?? 0;
  }

  /** Returns a quantile in ms, interpolated within its bucket; null without observations. */
  quantileMs(share: number): number | null {
    if (this.count === 0) return null;
    const wanted = share * this.count;
    let [low, below] = [0, 0];
    for (const [bound, count] of this.#buckets) {
      if (count >= wanted && count > below) {
        // The last bucket has no upper bound, so report its lower bound.
        const high = bound === Infinity ? low : bound;
        return (low + ((wanted - below) / (count - below)) * (high - low)) * 1000;
      }
      [low, below] = [bound, count];
    }
    return low * 1000;
  }
}

function bucketsOf(metric: Metric | undefined): (readonly [number, number])[] {
  const buckets = metric?.samples.filter(({ suffix }) => suffix === '_bucket') ?? [];
  return buckets.map(({ labels, value }) => {
    const bound = labels?.['le'] ?? '';
    return [bound === '+Inf' ? Infinity : Number(bound), value] as const;
  });
}
