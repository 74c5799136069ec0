/**
 * Counts the keys of a store, including those that this process is still writing. A quota would be
 * exact, but only an administrator may set one. This count lacks the writes that other processes
 * have in flight.
 */
import type { Registry } from '../../src/client/index.ts';

export class KeyCount {
  readonly #registry: Registry;
  readonly #prefix: string;
  /** The keys of all writes that this process has begun, and of those that have settled. */
  #begun = 0;
  #settled = 0;
  /** The registry's last count, and `#settled` and the time from just before it. */
  #last = { count: 0, settled: 0, atMs: -Infinity };
  #refreshing: Promise<void> | undefined;

  constructor(registry: Registry, prefix: string) {
    this.#registry = registry;
    this.#prefix = prefix;
  }

  /** Await nothing between reading this and `add`, or concurrent requests take the same room. */
  get value(): number {
    return this.#last.count + this.#begun - this.#last.settled;
  }

  /** For how long the writes of other processes have not been counted. */
  get ageMs(): number {
    return performance.now() - this.#last.atMs;
  }

  /** Concurrent callers share one read. */
  refresh(): Promise<void> {
    this.#refreshing ??= this.#read().finally(() => (this.#refreshing = undefined));
    return this.#refreshing;
  }

  async #read(): Promise<void> {
    const settled = this.#settled;
    const atMs = performance.now();
    this.#last = { count: await this.#registry.count({ prefix: this.#prefix }), settled, atMs };
  }

  /** Counts the keys that a write creates, until the registry's count has them. */
  add<Result>(keys: number, write: Promise<Result>): Promise<Result> {
    this.#begun += keys;
    return write.finally(() => (this.#settled += keys));
  }
}
