/** Tables: separate key spaces whose entries are tied to sessions by edges (links and monitors). */

import type { EdgeType } from '../../registry/schema/index.ts';
import type { CallOptions, Key, Value } from './common.ts';
import type { ReadOptions, RegistryRecord, WriteOptions } from './keys.ts';
import type { SessionRef } from './sessions.ts';

/** The session at one end of an edge. `self` is the session in which the call is made. */
export type Peer = SessionRef | 'self';

/** The edge that `store` creates. */
export interface EdgeOptions {
  readonly type: EdgeType;
  readonly peer: Peer;
}

/** Identifies an edge while it exists, and in notices after it has ended. */
export interface Connection {
  /** Unique among all edges, including those that have ended. */
  readonly id: number;
  readonly table: string;
  /**
   * The key as text. Bytes that are not valid UTF-8 appear as U+FFFD; `keyBytes` has the exact key.
   */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  readonly type: EdgeType;
  readonly peer: number;
}

/** The fields of a connection that identify its edge, enough to end it from another process. */
export interface ConnectionRef {
  readonly id: number;
  readonly peer: number;
  readonly key: Key;
  /** Used instead of `key` when the key is not valid UTF-8. */
  readonly keyBytes?: Uint8Array;
}

/** Options of `table`. */
export interface TableOptions extends WriteOptions {
  /**
   * Drop the table when the session of this call ends. Applies only if this call creates the table.
   */
  readonly link?: boolean;
  /**
   * With `false`, reject with `no-such-table` when the table does not exist, instead of creating
   * it. True by default.
   */
  readonly create?: boolean;
}

/** A table as `tables` lists it. */
export interface TableDetails {
  readonly name: string;
  /**
   * The session that the table is tied to: when it ends, the table is dropped. Undefined for none.
   */
  readonly session: number | undefined;
  /** The revision that created the table. */
  readonly createRevision: number;
}

/** Options of `store`. */
export interface StoreOptions extends WriteOptions {
  /**
   * Also create an edge to the entry, in the same revision. No edge is created if the entry is not
   * stored.
   */
  readonly connect?: EdgeOptions;
}

/** The result of `store`. */
export type StoreOutcome =
  | {
      readonly stored: true;
      readonly record: RegistryRecord;
      /** The edge, if the call asked for one. */
      readonly connection: Connection | undefined;
    }
  /** The key already had an entry, which stays unchanged. */
  | { readonly stored: false; readonly current: RegistryRecord };

/** Options of `entries` and `toList`. */
export interface EntriesOptions extends ReadOptions {
  /** Only entries whose keys begin with this prefix. */
  readonly prefix?: Key;
}

/**
 * An open table. A table ends when it is dropped, or when the session it is tied to ends. All calls
 * then reject with `no-such-table`. Records have the entry's key without the table's name. Their
 * `session` is undefined, because only edges tie an entry to sessions.
 *
 * Each call uses the session in its options, else the session that the table was opened with, else
 * the registry's own.
 */
export interface Table {
  readonly name: string;
  /** Whether the table existed before it was opened. If so, its settings were left unchanged. */
  readonly existed: boolean;
  /**
   * Stores a new entry. An existing entry is never replaced.
   * @example
   * const { stored } = await table.store('worker/7', '10.0.0.7:80', {
   *   connect: { type: 'link', peer: session },
   * });
   */
  store(key: Key, value: Value | object, options?: StoreOptions): Promise<StoreOutcome>;
  /** Stores an entry and creates an edge to it; the same as `store` with `connect`. */
  storeConnect(
    type: EdgeType,
    peer: Peer,
    key: Key,
    value: Value | object,
    options?: WriteOptions,
  ): Promise<StoreOutcome>;
  /** Returns an entry, or undefined when there is none. */
  find(key: Key, options?: ReadOptions): Promise<RegistryRecord | undefined>;
  /**
   * Yields all entries in key order as of one revision, reading them in pages.
   * @example
   * for await (const entry of table.entries()) console.log(entry.key, entry.text());
   */
  entries(options?: EntriesOptions): AsyncIterable<RegistryRecord>;
  /** Returns all entries in one array. */
  toList(options?: EntriesOptions): Promise<RegistryRecord[]>;
  /**
   * Removes an entry, if it exists. Its edges end, and their notices name the session that erased
   * it.
   */
  erase(key: Key, options?: WriteOptions): Promise<void>;
  /**
   * Creates an edge between a session and an entry. Resolves to a connection even if the entry does
   * not exist; the session then gets a notice with the reason `noentry`, unless the edge is a
   * `backward_link`. A session and an entry can have several edges, and each has its own notice. If
   * the session has already ended, a `link` or `backward_link` erases the entry immediately.
   * Rejects with `overloaded` if the session has reached its limit of edges and pending notices.
   *
   * @example
   * const connection = await table.connect('monitor', 'self', 'worker/7');
   */
  connect(type: EdgeType, peer: Peer, key: Key, options?: WriteOptions): Promise<Connection>;
  /**
   * Ends an edge. Once the call has resolved, this registry's `notices` yields no notice for the
   * connection. Can be called repeatedly.
   */
  disconnect(connection: ConnectionRef, options?: CallOptions): Promise<void>;
  /** Ends all edges between a session and an entry, and resolves to their ids. */
  disconnectAll(peer: Peer, key: Key, options?: WriteOptions): Promise<number[]>;
  /**
   * Discards notices that have arrived in this process and were not consumed yet: those of a
   * connection, or of all edges between a session and a key. Returns their number. Sends nothing to
   * the cluster.
   */
  flush(connection: ConnectionRef): number;
  flush(peer: Peer, key: Key): number;
  /**
   * Removes the table with all its entries. Sessions with edges get a notice with the reason
   * `tableDown`.
   */
  drop(options?: WriteOptions): Promise<void>;
}
