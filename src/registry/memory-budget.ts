/**
 * Compares the state's memory use with the memory limit in the log. Both are the same on every
 * replica, so `apply` can enforce the limit after each command. Without a limit everything fits.
 */
import { KIB, MIB } from '../base/index.ts';
import type { MemoryLimit } from './schema/cluster-limits.ts';
import type { RegistryError } from './schema/types.ts';
import { registryError } from './limit-checks.ts';
import type { StateMemory } from './store/state-memory.ts';

/** Machines stop growing at this share of the limit. Keys and timers may use the rest. */
export const MACHINES_SHARE = 0.9;
/** Jobs may take this share of the limit, so that a backlog leaves memory for keys and locks. */
export const JOBS_SHARE = 0.5;
/**
 * Sessions can be opened up to this share of the limit. It is above 1 because a client needs a
 * session before it can delete anything.
 */
export const SESSIONS_SHARE = 1.1;
/**
 * TTLs can be set up to this share of the limit. That adds only history, which a full state
 * compacts. It still needs a bound, since a snapshot may keep the copied values from being freed.
 */
export const TTLS_SHARE = 1.45;
/** History that takes at most this share of the limit is never compacted for lack of memory. */
export const SMALL_HISTORY_SHARE = 0.05;
/** Cached results get this share of the limit even in a full state, so that deletes still work. */
const RESULTS_SHARE = 0.1;
/** A result of up to this size is cached however little memory is left. */
const SMALL_RESULT_BYTES = 2 * KIB;
/**
 * When compacted history that is not freed yet exceeds this share of the limit, it is freed without
 * waiting for watches.
 */
const GARBAGE_SHARE = 0.1;
/**
 * While the state takes less than this share of the memory limit, a client that manages compaction
 * may keep more history than the history limits allow.
 */
const SPARE_SHARE = 0.7;

interface MeasuredState {
  readonly store: { readonly memory: StateMemory };
  readonly heapOutsideStore: number;
}

export class MemoryBudget {
  /**
   * The memory limit, which is part of the replicated state. Undefined until a leader has set it.
   */
  limit: MemoryLimit | undefined = undefined;
  readonly #state: MeasuredState;

  constructor(state: MeasuredState) {
    this.#state = state;
  }

  /** The bytes that are left of this share of the limit; negative when the state takes more. */
  freeBytes(share = 1): number {
    const { limit } = this;
    if (limit === undefined) return Infinity;
    const { live, history, resultBytes } = this.#state.store.memory;
    const heap = live.heapBytes + history.heapBytes + resultBytes + this.#state.heapOutsideStore;
    const total = heap + live.valueBytes + history.valueBytes;
    return Math.min(share * limit.heapBytes - heap, share * limit.totalBytes - total);
  }

  /** The heap that is available for caching further results for retries. */
  get freeResultBytes(): number {
    if (this.limit === undefined) return Infinity;
    return Math.max(this.freeBytes(), this.#freeResultReserve);
  }

  /**
   * Whether a session may have several unacknowledged writes. The threshold is above that of
   * `freeResultBytes`, so that large cached results of idle sessions do not slow down the clients
   * that are deleting data.
   */
  get admitsConcurrentWrites(): boolean {
    return this.freeBytes(SESSIONS_SHARE + RESULTS_SHARE) > 0 || this.#freeResultReserve > 0;
  }

  get #freeResultReserve(): number {
    const { heapBytes, totalBytes } = this.limit!;
    return RESULTS_SHARE * Math.min(heapBytes, totalBytes) - this.#state.store.memory.resultBytes;
  }

  get maxResultBytes(): number {
    return Math.max(SMALL_RESULT_BYTES, this.freeResultBytes);
  }

  /** Returns a rejection if a result of this heap size cannot be cached. */
  checkResult(heapBytes: number): RegistryError | undefined {
    if (heapBytes <= SMALL_RESULT_BYTES || heapBytes <= this.freeResultBytes) return undefined;
    return this.rejection('a result of this size, which is kept for retries', 'read less at once');
  }

  /**
   * Whether enough memory is free to keep history beyond the history limits, and still absorb a
   * burst of writes.
   */
  get hasSpareMemory(): boolean {
    return this.limit !== undefined && this.freeBytes(SPARE_SHARE) > 0;
  }

  /** Whether the oldest revision must be compacted to keep the state within the limit. */
  get hasExcessHistory(): boolean {
    if (this.freeBytes() >= 0) return false;
    const { heapBytes, valueBytes } = this.#state.store.memory.history;
    return this.#exceeds(SMALL_HISTORY_SHARE, heapBytes, valueBytes);
  }

  /**
   * Whether compacted history that is not freed yet exceeds `GARBAGE_SHARE`. This differs between
   * replicas, so no command result may depend on it.
   */
  get hasMuchGarbage(): boolean {
    const { memory } = this.#state.store;
    const { live, history } = memory;
    const heap = memory.heapBytes - live.heapBytes - history.heapBytes - memory.resultBytes;
    return this.#exceeds(GARBAGE_SHARE, heap, this.#garbageValueBytes);
  }

  /**
   * The share of the limit up to which a leader admits writes. A snapshot can keep compacted values
   * for seconds, which must not fail writes whose data fit. The heap gets no such reserve, because
   * it may be nearly full. This differs between replicas, like `hasMuchGarbage`.
   */
  get shareWithGarbage(): number {
    if (this.limit === undefined) return 1;
    return Math.min(1 + this.#garbageValueBytes / this.limit.totalBytes, TTLS_SHARE);
  }

  get #garbageValueBytes(): number {
    const { valueBytes, live, history } = this.#state.store.memory;
    return valueBytes - live.valueBytes - history.valueBytes;
  }

  #exceeds(share: number, heapBytes: number, valueBytes: number): boolean {
    const { limit } = this;
    if (limit === undefined) return false;
    return heapBytes > share * limit.heapBytes || heapBytes + valueBytes > share * limit.totalBytes;
  }

  rejection(what: string, remedy = 'delete data'): RegistryError {
    const { heapBytes, totalBytes } = this.limit!;
    const limit = (Math.min(heapBytes, totalBytes) / MIB).toFixed(1);
    const why = `the smallest node has ${limit} MiB for the state`;
    const more = 'start the nodes with more memory (--max-old-space-size) or another maxStateBytes';
    return registryError(
      'state-full',
      `there is no room for ${what}: ${why}; ${remedy}, or ${more}`,
      {
        limit: 'maxStateBytes',
      },
    );
  }
}
