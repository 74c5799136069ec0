import { HoldfastError } from '../../base/index.ts';
import { onAbort } from '../../system/index.ts';
import { knownOptions } from '../values/option-names.ts';
import { wholeNumber } from '../values/arguments.ts';
import { KEEP_RECEIVED } from '../watches/watch-stream.ts';
import type { MapAccess } from './map-access.ts';
import {
  eventOf,
  recordChange,
  watchedChange,
  type Decode,
  type MapChange,
} from './map-changes.ts';
import { sharedController } from '../time/waiting.ts';
import type { MapEvent, MapSubscribeOptions, MapSubscription } from '../api/maps.ts';
import type { Watch } from '../api/watches.ts';
import { retryWithBackoff } from '../calls/retry-with-backoff.ts';
import type { CallOptions } from '../api/common.ts';

/**
 * The start of a subscription: the initial entries, if requested, and the watch for later changes.
 */
interface Beginning<T> {
  readonly snapshot: MapChange<T>[];
  readonly watch: Watch;
  /** Only changes after this revision are yielded. */
  readonly revision: number;
}

/** The open map that the subscription belongs to. */
interface FeedSource<T> {
  /** Aborts when the map closes. */
  readonly signal: AbortSignal;
  /** Applies a change to the map's local copy before the subscription yields it. */
  beforeEvent(change: MapChange<T>): void;
}

const ENDED_BY_SIZE_OR_AGE: ReadonlySet<string> = new Set(['compacted', 'overrun']);

/** A subscription: watches the keys of a map and yields the changes of its entries. */
export class MapFeed<T> implements MapSubscription<T> {
  readonly started: Promise<{ readonly revision: number }>;
  readonly #access: MapAccess;
  readonly #decode: Decode<T>;
  readonly #source: FeedSource<T> | undefined;
  readonly #controller = sharedController();
  readonly #beginning: Promise<Beginning<T>>;
  readonly #release: () => void;
  readonly #signal: AbortSignal | undefined;
  #events: AsyncGenerator<MapEvent<T>, void, undefined> | undefined = undefined;

  /** @throws HoldfastError `invalid-argument` for invalid options */
  constructor(
    access: MapAccess,
    decode: Decode<T>,
    options: MapSubscribeOptions,
    source: FeedSource<T> | undefined,
  ) {
    knownOptions('subscribe', options);
    const from = wholeNumber(options.from ?? 0, 'from');
    if (options.initial === true && options.from !== undefined) {
      const rule = 'a subscription takes initial or from, not both';
      throw new HoldfastError('invalid-argument', rule);
    }
    this.#access = access;
    this.#decode = decode;
    this.#source = source;
    this.#signal = options.signal;
    const end = (): void => this.#controller.abort();
    // When the map closes, as after a drop, still yield the changes that were already received.
    const endWithMap = (): void => this.#controller.abort(KEEP_RECEIVED);
    if (options.signal?.aborted === true) end();
    if (source?.signal.aborted === true) endWithMap();
    const releases = [onAbort(options.signal, end), onAbort(source?.signal, endWithMap)];
    this.#release = () => releases.forEach((release) => release());
    this.#beginning = options.initial === true ? this.#beginWhole() : this.#beginAt(from);
    this.started = this.#beginning.then(({ revision }) => ({ revision }));
    // Avoids an unhandled rejection if `started` is ignored. The iteration throws the error too.
    this.started.catch(() => undefined);
    if (from === 0 && options.initial !== true) access.calls.holdWritesFor(this.started);
  }

  async close(): Promise<void> {
    this.#controller.abort();
    await this.#beginning.then(({ watch }) => watch.close()).catch(() => undefined);
    this.#release();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  [Symbol.asyncIterator](): AsyncIterator<MapEvent<T>, void> {
    const events = (this.#events ??= this.#run());
    return {
      next: () => events.next(),
      return: async () => {
        await this.close();
        return { done: true, value: undefined };
      },
    };
  }

  async #beginWhole(): Promise<Beginning<T>> {
    const { map } = this.#access.ref;
    const { records, revision } = await this.#read((until) => this.#access.all(until));
    const snapshot = records.map((record) => recordChange(map, record, this.#decode));
    return { snapshot, revision, watch: this.#watch(revision + 1) };
  }

  async #beginAt(from: number): Promise<Beginning<T>> {
    const { createRevision, asOf } = await this.#read((until) => this.#access.details(until));
    // The map existed at revision `asOf`. Start the watch no later than `asOf + 1`, so that it
    // cannot miss the map being dropped. Start it no earlier than the map's creation, since older
    // entries belong to a former map of this name.
    const wanted = from === 0 ? asOf + 1 : Math.max(from, createRevision);
    const watch = this.#watch(Math.min(wanted, asOf + 1));
    return { snapshot: [], revision: wanted - 1, watch };
  }

  /** Retries a read through outages, which the watch outlasts too. */
  #read<R>(call: (until: CallOptions) => Promise<R>): Promise<R> {
    const { signal } = this.#controller;
    return retryWithBackoff(() => call({ signal }), this.#access.calls.environment, signal);
  }

  #watch(from: number): Watch {
    return this.#access.watch(from, this.#controller.signal, (at) => this.#access.pages({}, at));
  }

  async *#run(): AsyncGenerator<MapEvent<T>, void, undefined> {
    const { signal } = this.#controller;
    try {
      const { snapshot, watch, revision } = await this.#beginning;
      for (const change of snapshot) {
        if (signal.aborted) return;
        yield this.#eventFor(change);
      }
      // Free the initial entries, which would otherwise stay in memory while the subscription runs.
      snapshot.length = 0;
      for await (const event of watch) {
        if (this.#signal?.aborted === true) return;
        const change = watchedChange(this.#access.ref.map, event, this.#decode);
        if (change === undefined && event.type === 'delete') return;
        if (change !== undefined && change.revision > revision) yield this.#eventFor(change);
      }
    } catch (error) {
      if (signal.aborted || (await this.#isOver(error))) return;
      throw error;
    } finally {
      await this.close();
    }
  }

  #eventFor(change: MapChange<T>): MapEvent<T> {
    this.#source?.beforeEvent(change);
    return eventOf(change);
  }

  /**
   * Whether a watch error only means that the map was dropped. The revision of the drop may be too
   * large to send (`overrun`), or already compacted.
   */
  async #isOver(error: unknown): Promise<boolean> {
    if (!(error instanceof HoldfastError) || !ENDED_BY_SIZE_OR_AGE.has(error.code)) return false;
    try {
      await this.#read((until) => this.#access.details(until));
      return false;
    } catch (gone) {
      if (this.#controller.signal.aborted) return true;
      return gone instanceof HoldfastError && gone.code === 'no-such-map';
    }
  }
}
