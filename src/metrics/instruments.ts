/**
 * Instruments that code updates as it runs. Each is a `Metric` whose samples show its current
 * value. An update takes nanoseconds and allocates nothing.
 */
import type { Labels, Metric, Sample } from './metric.ts';

/**
 * Histogram bucket bounds for latencies, in seconds. They range from an in-memory write to a call
 * that times out.
 */
export const LATENCY_BOUNDS: readonly number[] = [
  0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
];

/** A number that only grows until the process ends. */
export class Counter implements Metric {
  readonly type = 'counter';
  readonly name: string;
  readonly help: string;
  value = 0;

  constructor(name: string, help: string) {
    this.name = name;
    this.help = help;
  }

  add(count: number): void {
    this.value += count;
  }

  get samples(): readonly Sample[] {
    return [{ value: this.value }];
  }
}

/** A family of counters, one for each value of a label. */
export class LabelledCounter implements Metric {
  readonly type = 'counter';
  readonly name: string;
  readonly help: string;
  readonly #label: string;
  readonly #counts = new Map<string, number>();

  /**
   * `known` lists the label values whose series are exported as 0 from the start. Prometheus
   * computes a rate from the first sample on, so it misses the event that creates a series.
   */
  constructor(name: string, help: string, label: string, known: readonly string[] = []) {
    this.name = name;
    this.help = help;
    this.#label = label;
    for (const value of known) this.#counts.set(value, 0);
  }

  /** Adds to the counter of this value of the label. */
  add(value: string, count = 1): void {
    this.#counts.set(value, (this.#counts.get(value) ?? 0) + count);
  }

  /** Drops every series whose label value is not in `values`. */
  retain(values: readonly string[]): void {
    retainKeys(this.#counts, values);
  }

  get samples(): readonly Sample[] {
    return [...this.#counts].map(([label, value]) => ({ labels: { [this.#label]: label }, value }));
  }
}

/** Counts observations in buckets. The bounds are ascending, inclusive upper bounds. */
export class Histogram implements Metric {
  readonly type = 'histogram';
  readonly name: string;
  readonly help: string;
  readonly #labels: Labels;
  readonly #bounds: Float64Array;
  /**
   * The count of each bucket (not cumulative), then the count above the last bound, then the sum of
   * all observed values.
   */
  readonly #numbers: Float64Array;

  constructor(name: string, help: string, bounds: readonly number[], labels: Labels = {}) {
    this.name = name;
    this.help = help;
    this.#labels = labels;
    this.#bounds = Float64Array.from(bounds);
    this.#numbers = new Float64Array(bounds.length + 2);
  }

  /** Records `times` observations of `value`. */
  observe(value: number, times = 1): void {
    const bounds = this.#bounds;
    const numbers = this.#numbers;
    let bucket = 0;
    while (bucket < bounds.length && value > bounds[bucket]!) bucket++;
    numbers[bucket]! += times;
    numbers[bounds.length + 1]! += value * times;
  }

  /** The cumulative buckets with their bounds as the label `le`, then the sum and the count. */
  get samples(): readonly Sample[] {
    const labels = this.#labels;
    const samples: Sample[] = [];
    let count = 0;
    for (let i = 0; i <= this.#bounds.length; i++) {
      count += this.#numbers[i]!;
      const le = i < this.#bounds.length ? String(this.#bounds[i]) : '+Inf';
      samples.push({ suffix: '_bucket', labels: { ...labels, le }, value: count });
    }
    const sum = this.#numbers[this.#bounds.length + 1]!;
    samples.push({ suffix: '_sum', labels, value: sum });
    samples.push({ suffix: '_count', labels, value: count });
    return samples;
  }
}

/** A family of histograms, one for each value of a label. */
export class LabelledHistogram implements Metric {
  readonly type = 'histogram';
  readonly name: string;
  readonly help: string;
  readonly #bounds: readonly number[];
  readonly #label: string;
  readonly #histograms = new Map<string, Histogram>();

  constructor(name: string, help: string, bounds: readonly number[], label: string) {
    this.name = name;
    this.help = help;
    this.#bounds = bounds;
    this.#label = label;
  }

  observe(labelValue: string, value: number): void {
    let histogram = this.#histograms.get(labelValue);
    if (histogram === undefined) {
      histogram = new Histogram(this.name, this.help, this.#bounds, { [this.#label]: labelValue });
      this.#histograms.set(labelValue, histogram);
    }
    histogram.observe(value);
  }

  /** Drops every series whose label value is not in `values`. */
  retain(values: readonly string[]): void {
    retainKeys(this.#histograms, values);
  }

  get samples(): readonly Sample[] {
    return [...this.#histograms.values()].flatMap(({ samples }) => samples);
  }
}

function retainKeys(map: Map<string, unknown>, keys: readonly string[]): void {
  for (const key of map.keys()) if (!keys.includes(key)) map.delete(key);
}
