import type { Codec, LockRef, RegistryRecord } from '../client/index.ts';
import { readableFields } from '../client/values/readable-json.ts';
import { usedAsValue } from '../client/values/records.ts';

/**
 * A record as `apply` sees it. Its fields, their order and its methods never change, since a node
 * applies the logs of earlier releases again.
 */
export class CommandRecord {
  readonly key: string;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly session: number | undefined;
  readonly expiresAt: number | undefined;
  readonly ttlMs: number | undefined;
  readonly lock: LockRef | undefined;
  readonly node: string;
  readonly time: number;
  readonly #record: RegistryRecord;

  constructor(record: RegistryRecord) {
    this.key = record.key;
    this.value = record.value;
    this.createRevision = record.createRevision;
    this.modRevision = record.modRevision;
    this.version = record.version;
    this.session = record.session;
    this.expiresAt = record.untilClusterTime;
    this.ttlMs = record.ttlMs;
    this.lock = record.lock;
    this.node = record.node;
    this.time = record.clusterTime;
    this.#record = record;
  }

  get keyBytes(): Uint8Array {
    return this.#record.keyBytes;
  }

  text(): string {
    return this.#record.text();
  }

  json(): unknown {
    return this.#record.json();
  }

  toJSON(): unknown {
    return readableFields(this);
  }

  as<T>(codec: Codec<T>): T {
    return this.#record.as(codec);
  }
}

/** From level 8 on, a record converts to a number or to text as a client's record does. */
export class StrictCommandRecord extends CommandRecord {
  override toString(): string {
    return this.text();
  }

  override valueOf(): never {
    throw usedAsValue(this.key, 'read the value with record.text() or record.json()');
  }
}
