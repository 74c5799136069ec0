/** Calls discovery, and remembers which addresses it has listed. */
import { messageOf } from '../base/index.ts';
import type { ReplicaHost } from './contract.ts';

/** How often a replica calls discovery while it needs fresh results. */
export const DISCOVER_MS = 1_000;
const DISCOVERY_TIMEOUT_MS = 10_000;
/**
 * How long an address counts as listed after discovery returned it, since a name service may return
 * only a few random replicas each time. It is shorter than the time for which `Neighbors` remembers
 * an address.
 */
const LISTED_MS = 15_000;

/** The addresses that discovery has listed lately, or why its last call has no result. */
export type Discovered = readonly string[] | { readonly reason: string };

export class Listing {
  discovered: Discovered = { reason: 'its first lookup has not finished yet' };
  /** Whether a call of discovery has ended, with or without a result. */
  hasTried = false;
  readonly #host: ReplicaHost;
  readonly #onResult: (addresses: readonly string[]) => void;
  /** When each address was last listed: the start of that call. */
  readonly #listedAt = new Map<string, number>();
  #calledAtMs = -Infinity;
  /** When the call with the newest result began. */
  #resultAtMs = -Infinity;
  /** The sequence number of the pending call of `discover`; 0 for none. */
  #awaited = 0;
  #calls = 0;

  constructor(host: ReplicaHost, onResult: (addresses: readonly string[]) => void) {
    this.#host = host;
    this.#onResult = onResult;
  }

  /** Whether discovery has listed the address lately, and not only before `sinceMs`. */
  has(address: string, sinceMs: number = -Infinity): boolean {
    const atMs = this.#listedAt.get(address);
    return atMs !== undefined && atMs >= Math.max(sinceMs, this.#resultAtMs - LISTED_MS);
  }

  /** Whether the newest result lists the address, and its call began after `sinceMs`. */
  hasNewly(address: string, sinceMs: number): boolean {
    return this.#resultAtMs > sinceMs && this.has(address, this.#resultAtMs);
  }

  /** Calls discovery, unless the last call began less than `everyMs` ago. */
  refresh(everyMs: number): void {
    const nowMs = this.#host.environment.now();
    const isPending = this.#awaited !== 0;
    if (nowMs - this.#calledAtMs < (isPending ? DISCOVERY_TIMEOUT_MS : everyMs)) return;
    if (isPending) this.discovered = { reason: `no result in ${DISCOVERY_TIMEOUT_MS} ms` };
    const call = ++this.#calls;
    this.#awaited = call;
    this.#calledAtMs = nowMs;
    const settle = (result: Discovered): void => {
      if (this.#awaited !== call) return;
      this.#awaited = 0;
      this.hasTried = true;
      this.discovered = 'reason' in result ? result : this.#record(result, nowMs);
      this.#onResult('reason' in result ? [] : result);
    };
    this.#host.discover().then(settle, (error: unknown) => settle({ reason: messageOf(error) }));
  }

  #record(addresses: readonly string[], atMs: number): string[] {
    this.#resultAtMs = atMs;
    for (const address of addresses) this.#listedAt.set(address, atMs);
    for (const [address, listedAtMs] of this.#listedAt) {
      if (atMs - listedAtMs > LISTED_MS) this.#listedAt.delete(address);
    }
    return [...this.#listedAt.keys()];
  }
}
