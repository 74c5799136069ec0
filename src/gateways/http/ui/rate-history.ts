import type { Metric } from '../../../metrics/index.ts';
import type { PulsePoint, PulseView } from '../page/data.ts';
import { HistogramDelta, valueOf, type Metrics } from './quantile.ts';

const EVERY_MS = 1_000;
const MAX_POINTS = 600;

/** Rates and latencies of the last ten minutes, one point a second. */
export class RateHistory {
  readonly #read: () => readonly Metric[];
  readonly #points: PulsePoint[] = [];
  #last: Reading | undefined = undefined;
  #timer: NodeJS.Timeout | undefined = undefined;

  constructor(read: () => readonly Metric[]) {
    this.#read = read;
  }

  /** Starts sampling. The timer does not keep the process alive. */
  start(): void {
    this.#timer = setInterval(() => this.note(Date.now()), EVERY_MS).unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  note(at: number): void {
    const metrics: Metrics = new Map(this.#read().map((metric) => [metric.name, metric]));
    if (this.#last !== undefined) this.#points.push(pointOf(this.#last, { at, metrics }));
    if (this.#points.length > MAX_POINTS) this.#points.shift();
    this.#last = { at, metrics };
  }

  /** Returns the points that were measured later than `after`, in ms since 1970. */
  view(after: number): PulseView {
    const points = this.#points.filter(({ at }) => at > after);
    return { now: Date.now(), everyMs: EVERY_MS, points };
  }
}

const REVISION = 'holdfast_revision';

interface Reading {
  readonly at: number;
  readonly metrics: Metrics;
}

function pointOf(before: Reading, now: Reading): PulsePoint {
  const seconds = Math.max(1, now.at - before.at) / 1000;
  const gained = (name: string): HistogramDelta =>
    new HistogramDelta(name, before.metrics, now.metrics);
  const gauge = (name: string): number => valueOf(now.metrics, name);
  const writes = gained('holdfast_write_seconds');
  const reads = gained('holdfast_read_seconds');
  // A log entry may hold many writes, but a node without the registry counts nothing else.
  const written = now.metrics.has(REVISION) ? REVISION : 'holdfast_commit_index';
  return {
    at: now.at,
    writes: (gauge(written) - valueOf(before.metrics, written)) / seconds,
    reads: reads.count / seconds,
    writeMs50: writes.quantileMs(0.5),
    writeMs99: writes.quantileMs(0.99),
    readMs50: reads.quantileMs(0.5),
    readMs99: reads.quantileMs(0.99),
    syncMs99: gained('holdfast_disk_write_seconds').quantileMs(0.99),
    connections: gauge('holdfast_client_connections'),
    watches: gauge('holdfast_watches'),
    sessions: gauge('holdfast_sessions'),
    locksHeld: gauge('holdfast_locks_held'),
    locksWaiting: gauge('holdfast_lock_waiters'),
    lagMs: gained('holdfast_event_loop_delay_seconds').quantileMs(1) ?? 0,
  };
}
