/** One value of a metric. */
export interface Sample {
  /** Set for the parts of a histogram, whose names are the metric's name with this suffix. */
  readonly suffix?: '_bucket' | '_sum' | '_count';
  readonly labels?: Labels;
  readonly value: number;
}

export type Labels = Readonly<Record<string, string>>;

export type MetricType = 'counter' | 'gauge' | 'histogram';

/** A metric with all its samples. Times are in seconds, sizes in bytes. */
export interface Metric {
  readonly name: string;
  readonly help: string;
  readonly type: MetricType;
  /** The current values. A metric with labels has one for each set of labels, and may have none. */
  readonly samples: readonly Sample[];
}

/** Creates a gauge, a metric that rises and falls, from its current value or samples. */
export function gauge(name: string, help: string, value: number | readonly Sample[]): Metric {
  const samples = typeof value === 'number' ? [{ value }] : value;
  return { name, help, type: 'gauge', samples };
}

/**
 * Creates a counter metric from a total that the caller keeps, and that only grows while its node
 * runs.
 */
export function counter(name: string, help: string, value: number): Metric {
  return { name, help, type: 'counter', samples: [{ value }] };
}
