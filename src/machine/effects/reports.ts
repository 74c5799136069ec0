import { backoffMs, HoldfastError, type Backoff } from '../../base/index.ts';
import { systemTimers, type TimerSource } from '../../system/index.ts';

const RETRY_BACKOFF: Backoff = { firstMs: 50, maxMs: 2_000 };

/**
 * Reports the outcomes of effects to the cluster. Reports that are added in one event loop
 * iteration, or while a command is in flight, are batched into the next command. A failed command
 * is retried, since a duplicate report is harmless.
 */
export class Reports<Report> {
  readonly #propose: (reports: readonly Report[]) => Promise<unknown>;
  readonly #batchSize: number;
  readonly #timers: TimerSource;
  /** The unsent reports, by effect id. */
  readonly #waiting = new Map<string, Report>();
  #sending: Promise<void> | undefined = undefined;
  #isClosed = false;

  constructor(
    propose: (reports: readonly Report[]) => Promise<unknown>,
    batchSize: number,
    timers: TimerSource = systemTimers,
  ) {
    this.#propose = propose;
    this.#batchSize = batchSize;
    this.#timers = timers;
  }

  /** Queues a report. It replaces a queued report about the same effect. */
  add(id: string, report: Report): void {
    this.#waiting.set(id, report);
    this.#sending ??= this.#send();
  }

  /**
   * Stops retrying. Resolves once all queued reports are committed, or the next attempt has failed.
   */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#sending;
  }

  async #send(): Promise<void> {
    const waiting = this.#waiting;
    let retries = 0;
    while (waiting.size > 0) {
      await new Promise<void>((resolve) => this.#timers.defer(resolve));
      const batch = waiting.entries().take(this.#batchSize).toArray();
      try {
        await this.#propose(batch.map(([, report]) => report));
        for (const [id, report] of batch) if (waiting.get(id) === report) waiting.delete(id);
        retries = 0;
      } catch (error) {
        // The machine was dropped together with its effects, so there is nothing left to report.
        if (error instanceof HoldfastError && error.code === 'no-such-machine') waiting.clear();
        // Giving up is safe: the effects stay pending, and a later leader delivers them again.
        if (this.#isClosed) break;
        const pauseMs = backoffMs(RETRY_BACKOFF, retries++);
        await new Promise<void>((resolve) => this.#timers.setTimer(pauseMs, resolve));
      }
    }
    this.#sending = undefined;
  }
}
