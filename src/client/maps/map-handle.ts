import { HoldfastError, SharedCall } from '../../base/index.ts';
import { checkOnRead } from '../../system/index.ts';
import { isGone } from '../sessions/client-session.ts';
import { encodeMapKey, type MapChange, recordChange } from './map-changes.ts';
import { MapFollower } from './map-follower.ts';
import type { MapOpening } from './map-opening.ts';
import { MapReplica } from './map-replica.ts';
import { MapFeed } from './map-subscription.ts';
import type { MapValues } from './map-values.ts';
import type { CallOptions } from '../api/common.ts';
import type { ReadOptions, WriteOptions } from '../api/keys.ts';
import type {
  InvalidMapEntry,
  MapEntry,
  MapSubscribeOptions,
  MapSubscription,
  RegistryMap,
} from '../api/maps.ts';

/** The components and settings from which a `MapHandle` is built. */
export interface OpenedMap<Out, In> {
  readonly opening: MapOpening;
  readonly values: MapValues<Out, In>;
  readonly onInvalid: (entry: InvalidMapEntry) => void;
  readonly prune: boolean;
  /** The default session for writes. */
  readonly session: WriteOptions['session'];
  /** Aborts when the map closes. */
  readonly controller: AbortController;
}

/** An open map, as users see it. */
export class MapHandle<Out, In> implements RegistryMap<Out, In> {
  readonly name: string;
  readonly createRevision: number;
  readonly #opened: OpenedMap<Out, In>;
  readonly #replica: MapReplica<Out>;
  readonly #follower: MapFollower<Out>;
  readonly #detaching = new SharedCall();

  private constructor(opened: OpenedMap<Out, In>) {
    const { opening, values, onInvalid, controller } = opened;
    this.name = opening.access.name;
    this.createRevision = opening.access.ref.created;
    this.#opened = opened;
    this.#replica = new MapReplica(onInvalid);
    const decode = (bytes: Uint8Array) => values.decode(bytes);
    this.#follower = new MapFollower(opening.access, this.#replica, decode, controller.signal);
    checkOnRead(controller.signal, () => opening.check());
  }

  /** Loads all entries into the local copy, then keeps it up to date with a watch. */
  static async load<Out, In>(
    opened: OpenedMap<Out, In>,
    options: CallOptions,
  ): Promise<MapHandle<Out, In>> {
    const handle = new MapHandle(opened);
    await handle.#follower.load(options);
    void handle.#follower.follow().then((end) => handle.end(end));
    return handle;
  }

  get signal(): AbortSignal {
    return this.#opened.controller.signal;
  }

  get revision(): number {
    return this.#open().revision;
  }

  get size(): number {
    return this.#open().size;
  }

  get(key: string): Out | undefined {
    return this.#open().get(key);
  }

  has(key: string): boolean {
    return this.#open().has(key);
  }

  keys(): readonly string[] {
    return this.#open().keys();
  }

  entries(): readonly MapEntry<Out>[] {
    return this.#open().entries();
  }

  toList(): readonly (readonly [key: string, value: Out])[] {
    return this.entries().map(({ key, value }) => [key, value] as const);
  }

  invalid(): readonly InvalidMapEntry[] {
    return this.#open().invalid();
  }

  async fetch(key: string, options: ReadOptions = {}): Promise<Out | undefined> {
    this.#open();
    const { opening, values } = this.#opened;
    const record = await this.#closingIfGone(opening.access.get(encodeMapKey(key), options));
    if (record === undefined) return undefined;
    return values.accept(values.decode(record.value), this.#describe(key));
  }

  async fetchAll(options: ReadOptions = {}): Promise<readonly MapEntry<Out>[]> {
    this.#open();
    const { opening, values } = this.#opened;
    const { map } = opening.access.ref;
    const { records } = await this.#closingIfGone(opening.access.all(options));
    const found: MapEntry<Out>[] = [];
    for (const record of records) {
      const change = recordChange(map, record, (bytes) => values.decode(bytes));
      if (change.type === 'put') found.push(change.entry);
    }
    return found;
  }

  put(key: string, value: In, options: WriteOptions = {}): Promise<MapEntry<Out>> {
    return this.#opened.opening.access.calls.rejection(options) ?? this.#put(key, value, options);
  }

  async #put(key: string, value: In, options: WriteOptions): Promise<MapEntry<Out>> {
    this.#open();
    const { opening, values, prune } = this.#opened;
    const encodedKey = encodeMapKey(key);
    const encoded = values.encode(value, this.#describe(key));
    const putting = opening.access.put(encodedKey, encoded.bytes, this.#acting(options), prune);
    const { modRevision: revision } = await this.#closingIfGone(putting);
    const entry = { key, value: encoded.value, revision };
    this.#replica.applyAhead({ type: 'put', key, revision, entry });
    return entry;
  }

  remove(key: string, options: WriteOptions = {}): Promise<boolean> {
    return this.#opened.opening.access.calls.rejection(options) ?? this.#remove(key, options);
  }

  async #remove(key: string, options: WriteOptions): Promise<boolean> {
    this.#open();
    const removing = this.#opened.opening.access.remove(encodeMapKey(key), this.#acting(options));
    const { removed, revision } = await this.#closingIfGone(removing);
    this.#replica.applyAhead({ type: 'remove', key, revision, entry: { key, revision } });
    return removed;
  }

  delete(key: string, options?: WriteOptions): Promise<boolean> {
    return this.remove(key, options);
  }

  subscribe(options: MapSubscribeOptions = {}): MapSubscription<Out> {
    this.#open();
    const { opening, values } = this.#opened;
    const beforeEvent = (change: MapChange<Out>): void => this.#replica.applyAhead(change);
    const source = { signal: this.signal, beforeEvent };
    return new MapFeed(opening.access, (bytes) => values.decode(bytes), options, source);
  }

  detach(options?: CallOptions): Promise<void> {
    return this.#detaching.run(() => this.#detach(options));
  }

  async drop(options?: CallOptions): Promise<void> {
    this.#open();
    await this.#closingIfGone(this.#opened.opening.access.drop(options));
    this.end(this.#opened.opening.access.noSuchMap());
  }

  /**
   * Detaches the map and ignores errors: if the cluster cannot be reached, the map is detached when
   * the session ends.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.detach().catch(() => undefined);
  }

  /** Whether the map still exists on the cluster. If not, closes it. */
  async exists(options: CallOptions): Promise<boolean> {
    try {
      await this.#closingIfGone(this.#opened.opening.access.details(options));
      return !this.signal.aborted;
    } catch (error) {
      if (this.signal.aborted) return false;
      throw error;
    }
  }

  end(reason: HoldfastError): void {
    if (!this.signal.aborted) this.#opened.controller.abort(reason);
  }

  async #detach(options: CallOptions | undefined): Promise<void> {
    const wasDropped = this.signal.aborted && this.#reason().code === 'no-such-map';
    this.end(
      new HoldfastError('closed', `map '${this.name}' was closed by detach(): open it again`),
    );
    if (wasDropped) return;
    try {
      await this.#opened.opening.detach(options);
    } catch (error) {
      const isGoneAlready = error instanceof HoldfastError && error.code === 'no-such-map';
      if (!isGoneAlready && !isGone(error)) throw error;
    }
  }

  #open(): MapReplica<Out> {
    if (this.signal.aborted) throw this.#reason();
    return this.#replica;
  }

  #reason(): HoldfastError {
    return this.signal.reason as HoldfastError;
  }

  #acting(options: WriteOptions): WriteOptions {
    const { session } = this.#opened;
    return session === undefined || options.session !== undefined
      ? options
      : { ...options, session };
  }

  /** Passes on the result of a call, and closes the map if the call fails with `no-such-map`. */
  async #closingIfGone<T>(call: Promise<T>): Promise<T> {
    try {
      return await call;
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'no-such-map') this.end(error);
      throw error;
    }
  }

  #describe(key: string): string {
    return `map '${this.name}', key '${key}'`;
  }
}
