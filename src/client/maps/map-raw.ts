import { type KeyRecord, mapEntryPrefix } from '../../registry/schema/index.ts';
import { readAhead } from '../calls/read-ahead.ts';
import { toReadRecord, encodeValue } from '../values/records.ts';
import type { MapAccess } from './map-access.ts';
import { encodeMapKey } from './map-changes.ts';
import { MapFeed } from './map-subscription.ts';
import type { Decoded } from './map-values.ts';
import type { CallOptions, Value } from '../api/common.ts';
import type { ReadOptions, RegistryRecord, WriteOptions } from '../api/keys.ts';
import type { MapDetails, MapSubscribeOptions, MapSubscription, RawMap } from '../api/maps.ts';

/** Reads and writes a map in its stored form, without opening it. */
export class RawMapClient implements RawMap {
  readonly name: string;
  readonly #access: MapAccess;

  constructor(access: MapAccess) {
    this.#access = access;
    this.name = access.name;
  }

  details(options?: ReadOptions): Promise<MapDetails> {
    return this.#access.details(options);
  }

  async get(key: string, options?: ReadOptions): Promise<RegistryRecord | undefined> {
    const record = await this.#access.get(encodeMapKey(key), options);
    return record === undefined ? undefined : this.#entry(record);
  }

  async *records(options?: ReadOptions): AsyncGenerator<RegistryRecord, void, undefined> {
    const pages = this.#access.pages(options);
    for await (const { records } of readAhead(pages, this.#access.calls.environment)) {
      for (const record of records) yield this.#entry(record);
    }
  }

  async put(
    key: string,
    value: Value | object,
    options: WriteOptions = {},
  ): Promise<RegistryRecord> {
    const bytes = encodeValue(value);
    return this.#entry(await this.#access.put(encodeMapKey(key), bytes, options, false));
  }

  async remove(key: string, options: WriteOptions = {}): Promise<boolean> {
    return (await this.#access.remove(encodeMapKey(key), options)).removed;
  }

  subscribe(options: MapSubscribeOptions = {}): MapSubscription<Uint8Array> {
    return new MapFeed(this.#access, keepBytes, options, undefined);
  }

  drop(options?: CallOptions): Promise<void> {
    return this.#access.drop(options);
  }

  /** Converts a stored entry to a public record, with the map's prefix removed from its key. */
  #entry(record: KeyRecord): RegistryRecord {
    const key = record.key.slice(mapEntryPrefix(this.#access.ref.map).length);
    return toReadRecord({ ...record, key }, undefined);
  }
}

function keepBytes(value: Uint8Array): Decoded<Uint8Array> {
  return { type: 'value', value };
}
