import { HoldfastError } from '../../base/index.ts';
import { retryWithBackoff } from '../calls/retry-with-backoff.ts';
import type { MapAccess } from './map-access.ts';
import { type Decode, recordChange, watchedChange } from './map-changes.ts';
import type { MapReplica } from './map-replica.ts';
import type { CallOptions } from '../api/common.ts';

/** Errors of a watch after which the map must be loaded again. */
const TOO_FAR_BEHIND: ReadonlySet<string> = new Set(['compacted', 'overrun']);
const FINAL: ReadonlySet<string> = new Set(['no-such-map', 'closed']);

/**
 * Keeps the local copy of a map up to date: loads the whole map, then applies the events of a
 * watch. Reloads the map when the watch falls too far behind.
 */
export class MapFollower<T> {
  readonly #access: MapAccess;
  readonly #replica: MapReplica<T>;
  readonly #decode: Decode<T>;
  readonly #signal: AbortSignal;

  /** @param signal stops the follower */
  constructor(access: MapAccess, replica: MapReplica<T>, decode: Decode<T>, signal: AbortSignal) {
    this.#access = access;
    this.#replica = replica;
    this.#decode = decode;
    this.#signal = signal;
  }

  /** Loads all entries into the local copy. */
  async load(options: CallOptions): Promise<void> {
    const { map } = this.#access.ref;
    const { records, revision } = await this.#access.all(options);
    const changes = records.map((record) => recordChange(map, record, this.#decode));
    this.#replica.replace(changes, revision);
  }

  /**
   * Applies changes to the local copy until the map is dropped or closed, then resolves to the
   * error that describes why.
   */
  async follow(): Promise<HoldfastError> {
    for (;;) {
      try {
        return await this.#watch();
      } catch (error) {
        const known = error instanceof HoldfastError ? error : internal(error);
        if (!TOO_FAR_BEHIND.has(known.code)) return known;
      }
      const end = await this.#loadAgain();
      if (end !== undefined) return end;
    }
  }

  async #watch(): Promise<HoldfastError> {
    const watch = this.#access.watch(this.#replica.revision + 1, this.#signal);
    for await (const event of watch) {
      const change = watchedChange(this.#access.ref.map, event, this.#decode);
      if (change === undefined && event.type === 'delete') return this.#access.noSuchMap();
      if (change !== undefined) this.#replica.applyWatched(change, event.last);
    }
    return closedHere();
  }

  /** Reloads the map, with retries until that succeeds. The local copy is unchanged meanwhile. */
  async #loadAgain(): Promise<HoldfastError | undefined> {
    const signal = this.#signal;
    const load = (): Promise<void> => this.load({ signal });
    try {
      await retryWithBackoff(load, this.#access.calls.environment, signal, isNotFinal);
      return undefined;
    } catch (error) {
      return isNotFinal(error) ? closedHere() : (error as HoldfastError);
    }
  }
}

/** Whether reloading the map may succeed on a retry after this error. */
function isNotFinal(error: unknown): boolean {
  return !(error instanceof HoldfastError && FINAL.has(error.code));
}

function closedHere(): HoldfastError {
  return new HoldfastError('closed', 'the map was closed in this process: open it again');
}

function internal(cause: unknown): HoldfastError {
  const why = cause instanceof Error ? cause.message : String(cause);
  const text = `cannot watch the map for changes: ${why}; open the map again, and report a bug`;
  return new HoldfastError('internal', text, { cause });
}
