/** Commands and queries for one map in its stored form. */
import { bugError, HoldfastError } from '../../base/index.ts';
import {
  decodeMapOptions,
  mapEntryPrefix,
  mapKey,
  mapMarkKey,
  mapRangeEnd,
  type ByteString,
  type KeyRecord,
  type MapCommand,
  type MapOptions as StoredOptions,
  type MapRef,
  type Revision,
} from '../../registry/schema/index.ts';
import { consistencyOf } from '../values/arguments.ts';
import { textOf } from '../values/records.ts';
import { readResponse } from '../link/errors.ts';
import type { ReadKept } from '../watches/across-recovery.ts';
import { watchKeys } from '../watches/open-watch.ts';
import type { CallOptions } from '../api/common.ts';
import type { ReadOptions, WriteOptions } from '../api/keys.ts';
import type { MapDetails } from '../api/maps.ts';
import type { Watch } from '../api/watches.ts';
import type { ActingSession } from '../calls/acting-session.ts';
import { resultOf, type CommandResult, type QueryResult } from '../calls/results.ts';
import { recordPages, type RecordPage } from '../calls/reads.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';

/** Sends the commands and queries of one map. */
export class MapAccess {
  readonly calls: RegistryCalls;
  readonly ref: MapRef;

  /** @param created the revision that created the map; 0 for any map of this name */
  constructor(calls: RegistryCalls, map: ByteString, created: number) {
    this.calls = calls;
    this.ref = { map, created: created as Revision };
  }

  get name(): string {
    return textOf(this.ref.map);
  }

  async open(
    options: StoredOptions,
    acting: ActingSession,
    deadline: CallDeadline,
  ): Promise<number> {
    const command = { type: 'openMap', ...this.ref, ...options } as const;
    const { result } = await this.calls.proposeAs(command, acting, deadline);
    return resultOf(result, 'map').created;
  }

  async detach(acting: ActingSession, deadline: CallDeadline): Promise<void> {
    await this.calls.proposeAs({ type: 'detachMap', ...this.ref }, acting, deadline);
  }

  async drop(options: CallOptions | undefined): Promise<void> {
    await this.#propose({ type: 'dropMap', ...this.ref }, options ?? {}, false);
  }

  async put(
    key: ByteString,
    value: Uint8Array,
    options: WriteOptions,
    needsSession: boolean,
  ): Promise<KeyRecord> {
    const command = { type: 'mapPut', ...this.ref, key, value } as const;
    const { record } = resultOf(await this.#propose(command, options, needsSession), 'key').view;
    if (record === undefined) throw bugError('unexpected response: the put returned no record');
    return record;
  }

  /** Removes an entry. Returns whether it existed, and a revision at which it is absent. */
  async remove(
    key: ByteString,
    options: WriteOptions,
  ): Promise<{ readonly removed: boolean; readonly revision: number }> {
    const command = { type: 'mapRemove', ...this.ref, key } as const;
    const { view, revision } = resultOf(await this.#propose(command, options, false), 'key');
    return { removed: view.record !== undefined, revision };
  }

  async details(options: ReadOptions = {}): Promise<MapDetails & { readonly asOf: number }> {
    const { view, revision } = await this.#get(mapKey(this.ref.map), options);
    const { record } = view;
    if (record === undefined || !this.#isThisMap(record)) throw this.noSuchMap();
    return { ...detailsIn(record), asOf: revision };
  }

  /**
   * Reads an entry. Rejects with `no-such-map` if the map does not exist. The entry is read before
   * the map's marker key, which exists until the map is dropped. So finding the marker proves that
   * the entry belongs to this map, and not to a later one of the same name.
   */
  async get(key: ByteString, options: ReadOptions = {}): Promise<KeyRecord | undefined> {
    const entry = await this.#get(mapEntryPrefix(this.ref.map) + key, options);
    const { record: mark } = (await this.#get(mapMarkKey(this.ref.map), options)).view;
    if (mark === undefined || !this.#isThisMap(mark)) throw this.noSuchMap();
    return entry.view.record;
  }

  /** Reads all entries in pages, as of one revision. */
  async *pages(
    options: ReadOptions = {},
    at?: Revision,
  ): AsyncGenerator<RecordPage, void, undefined> {
    const mark = mapMarkKey(this.ref.map);
    let isFirst = true;
    for await (const page of recordPages(
      this.calls,
      mark,
      mapRangeEnd(this.ref.map),
      options,
      at,
    )) {
      const records = [...page.records];
      if (isFirst) {
        const first = records.shift();
        if (first?.key !== mark || !this.#isThisMap(first)) throw this.noSuchMap();
        isFirst = false;
      }
      yield { records, revision: page.revision };
    }
  }

  /** Reads all entries, as of one revision that is not older than the call. */
  async all(options: ReadOptions = {}): Promise<RecordPage> {
    const records: KeyRecord[] = [];
    let revision = 0 as Revision;
    for await (const page of this.pages(options)) {
      for (const record of page.records) records.push(record);
      ({ revision } = page);
    }
    return { records, revision };
  }

  /** Watches the entries and the map's marker key, which is deleted when the map is dropped. */
  watch(from: number, signal: AbortSignal, kept?: ReadKept): Watch {
    const { map } = this.ref;
    return watchKeys(this.calls, mapMarkKey(map), mapRangeEnd(map), from, signal, kept);
  }

  noSuchMap(): HoldfastError {
    const message = `there is no map '${this.name}': it was dropped or never opened. Open it first`;
    return new HoldfastError('no-such-map', message);
  }

  /**
   * Whether a map's marker or definition record belongs to this map, and not to another of the same
   * name. Both are written only when the map is created, so their create revision identifies it.
   */
  #isThisMap({ createRevision }: KeyRecord): boolean {
    return this.ref.created === 0 || this.ref.created === createRevision;
  }

  async #propose(
    command: MapCommand,
    options: WriteOptions,
    needsSession: boolean,
  ): Promise<CommandResult> {
    const deadline = this.calls.deadline(options);
    const { result } = await this.calls.inSession(
      options.session,
      deadline,
      needsSession,
      (acting) => this.calls.proposeAs(command, acting, deadline),
    );
    return result;
  }

  async #get(
    key: ByteString,
    options: ReadOptions,
  ): Promise<Extract<QueryResult, { type: 'get' }>> {
    const calls = this.calls;
    const deadline = this.calls.deadline(options);
    const query = { type: 'get', key } as const;
    const result = await calls.query(query, consistencyOf(options), deadline);
    return resultOf(result, 'get');
  }
}

/** Reads the details of a map from the record that defines it. */
export function detailsIn({ key, value, createRevision }: KeyRecord): MapDetails {
  const { persist, prune } = readResponse(decodeMapOptions, value);
  return { name: textOf(key.slice(mapKey('').length)), persist, prune, createRevision };
}
