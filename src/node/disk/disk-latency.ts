/** Detects a disk that delays every write, long before it is too slow for a leader. */
import type { Runtime } from '../runtime/runtime.ts';

/** A disk is slow if its average write takes this fraction of `slowWriteMs`: 100 ms by default. */
const SLOW_SHARE = 0.1;
/** The moving average covers about this many of the latest writes. */
const WRITES = 16;
/** The average is stale after this long without a write. */
const STALE_MS = 20_000;

export class DiskLatency {
  readonly #runtime: Runtime;
  #averageMs = 0;
  #wroteAt = -Infinity;
  #isSlow = false;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
  }

  get averageMs(): number {
    return this.#averageMs;
  }

  wrote(tookMs: number): void {
    const { environment, settings } = this.#runtime;
    this.#wroteAt = environment.now();
    this.#averageMs += (tookMs - this.#averageMs) / WRITES;
    const slowMs = settings.slowWriteMs * SLOW_SHARE;
    if (!this.#isSlow && this.#averageMs > slowMs) {
      this.#isSlow = true;
      const remedy =
        'The node keeps working; check what else uses its disk, or use a faster one. With ' +
        "LevelDB, writes also wait in Node.js's thread pool, as behind hashes of passwords: then " +
        "raise UV_THREADPOOL_SIZE, or use the store 'file'";
      environment.log('warn', `slow disk: a durable write takes ${this.#text()}. ${remedy}`);
    } else if (this.#isSlow && this.#averageMs < slowMs / 2) {
      this.#isSlow = false;
      environment.log('info', `the disk is fast again: a durable write takes ${this.#text()}`);
    }
  }

  /** Describes the slow disk in one line; undefined while it is fast. */
  warning(isLeader: boolean): string | undefined {
    const isRecent = this.#runtime.environment.now() - this.#wroteAt <= STALE_MS;
    if (!this.#isSlow || !isRecent) return undefined;
    if (!isLeader) return `slow disk: a durable write takes ${this.#text()}`;
    return `slow disk: every write of the cluster waits ${this.#text()}, because this node leads`;
  }

  #text(): string {
    return `${Math.round(this.#averageMs)} ms`;
  }
}
