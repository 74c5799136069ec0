/** Records of the registry, and the options of calls that read and write keys. */

import type { Consistency } from '../../base/index.ts';
import type { CallOptions, Codec, Duration, Key } from './common.ts';
import type { SessionRef } from './sessions.ts';

/** Options of calls that read. */
export interface ReadOptions extends CallOptions {
  /**
   * How current the result must be.
   * - `linearizable`, the default: the read sees every write acknowledged before the call, on any
   *   node.
   * - `lease`: the same, but the leader does not contact the other nodes while its lease is valid.
   *   This relies on the nodes' clocks running at about the same rate.
   * - `local`: the serving node reads its own state. This requires no quorum, and the result may be
   *   stale. `get`, `list` and `count` still see this client's awaited writes: if the node lacks
   *   them, they ask the leader. Only if that times out do they return the older state, and warn.
   */
  readonly consistency?: Consistency;
}
/** Options of `put`. */
export interface PutOptions extends CallOptions {
  /** Time until the key expires, counted from the write in cluster time. */
  readonly ttl?: Duration;
  /** Store the key without a TTL, even if the registry has a `defaultTtl`. */
  readonly persist?: boolean;
  /**
   * If the key exists, keep its TTL or its lack of one. `ttl`, `persist` and `defaultTtl` then
   * apply only when the put creates the key. Requires cluster level 7.
   */
  readonly keepTtl?: boolean;
  /** Delete the key when the session of this call ends. */
  readonly ephemeral?: boolean;
  /**
   * Also acquire the lock with the key's name, in the same revision. If the lock is not free, the
   * whole put is rejected. Without `session`, that includes a lock which this client holds.
   */
  readonly lock?: boolean;
  /** Make the call in this session instead of the registry's own. */
  readonly session?: SessionRef;
}
/** Options of calls that write. */
export interface WriteOptions extends CallOptions {
  /** Make the call in this session instead of the registry's own. */
  readonly session?: SessionRef;
}
/** Options of `increment`. */
export interface IncrementOptions extends WriteOptions {
  /** The TTL of the key if this call creates it. An existing key keeps its own. */
  readonly ttl?: Duration;
}
/** Options of `update`. Its `timeout` covers all attempts, and the wait for earlier updates. */
export interface UpdateOptions extends WriteOptions {
  /** The TTL of the key if this call creates it. An existing key keeps its own. */
  readonly ttl?: Duration;
  /** Create the key without a TTL, even if the registry has a `defaultTtl`. */
  readonly persist?: boolean;
}
/** Options of `get`. */
export interface GetOptions extends ReadOptions {
  /**
   * Read the state at this revision. Rejects with `compacted` if the history no longer contains it.
   */
  readonly revision?: number;
}
/** Options of `count`, which select the keys. Bounds on revisions are inclusive. */
export interface CountOptions extends GetOptions {
  /** Only keys that begin with this prefix; all keys by default. */
  readonly prefix?: Key;
  /** Only this key and those above it. It is the lower bound also with `descending`. */
  readonly start?: Key;
  /** Only keys below this one, which is excluded. It is the upper bound also with `descending`. */
  readonly end?: Key;
  /** Only keys last changed at this revision or later. */
  readonly minModRevision?: number;
  /**
   * Only keys last changed (`maxModRevision`) or created (`maxCreateRevision`) at this revision or
   * earlier.
   */
  readonly maxModRevision?: number;
  /** Only keys created at this revision or later. */
  readonly minCreateRevision?: number;
  /**
   * Only keys last changed (`maxModRevision`) or created (`maxCreateRevision`) at this revision or
   * earlier.
   */
  readonly maxCreateRevision?: number;
}
/** Options of `list` and `records`. */
export interface ListOptions extends CountOptions {
  /** Maximum number of records; all by default. 0 returns none. */
  readonly limit?: number;
  /** Return records with empty values. */
  readonly keysOnly?: boolean;
  /**
   * Start after this key, or with `descending` below it: pass the last key of the previous page.
   * Works only when sorting by key.
   */
  readonly after?: Key | undefined;
  /**
   * The field to sort by, `key` by default. Ties are in key order. `limit` is applied after
   * sorting. By `value`, numbers come first in their order, and then all other values by
   * their bytes; in a transaction that requires cluster level 8.
   *
   * In another order than by key, the records must fit into one response of 1 MiB, or the call
   * rejects with `too-large`. A `limit` makes them fewer.
   */
  readonly sortBy?: 'key' | 'version' | 'createRevision' | 'modRevision' | 'value';
  /** Reverses the order. When sorting by key, the node reads only the keys of the page. */
  readonly descending?: boolean;
}

/** The holder of a lock: its session, and the fencing token of its grant. */
export interface LockRef {
  readonly session: number;
  readonly token: number;
}

/** A key with its value and metadata at one revision. `JSON.stringify` shows the value as text. */
export interface RegistryRecord {
  /**
   * The key as text. Bytes that are not valid UTF-8 appear as U+FFFD; `keyBytes` has the exact key.
   */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  readonly value: Uint8Array;
  /** The revision that created the key. */
  readonly createRevision: number;
  /** The revision that last changed the key. */
  readonly modRevision: number;
  /** Number of writes since the key was created; 1 for a new key. */
  readonly version: number;
  /** The session that owns the key, which is deleted when that session ends; undefined for none. */
  readonly session: number | undefined;
  /**
   * When the key expires, in ms of cluster time, which starts when the cluster is bootstrapped.
   * `Timeline.dateOf` converts it to a date. Undefined if the key never expires.
   */
  readonly untilClusterTime: number | undefined;
  /**
   * Time until the key expires, in ms, as of the response. With fixed peers, a follower counts from
   * its last log entry, which may be old in an idle cluster. Undefined if the key never expires, in
   * records that a transaction read or removed, in the results of `delete` and `changes`, and in
   * watch events.
   */
  readonly ttlMs: number | undefined;
  /**
   * The holder of the lock with the key's name. Undefined when the lock is free, shared or a
   * semaphore, in the results of `changes`, and in watch events.
   */
  readonly lock: LockRef | undefined;
  /** Id of the node that received the last write of the key. */
  readonly node: string;
  /** When the key was last changed, in ms of cluster time. */
  readonly clusterTime: number;
  /** The value as UTF-8 text. */
  text(): string;
  /** The value parsed as JSON. Throws a `SyntaxError` when it is not valid JSON. */
  json(): unknown;
  /**
   * The value decoded by a codec. Throws `invalid-value` if the codec rejects it.
   *
   * @example
   * const user = record.as(codecs.zod(userSchema));
   */
  as<T>(codec: Codec<T>): T;
}

/** A page of records, as `list` returns it. */
export interface ListPage {
  readonly records: readonly RegistryRecord[];
  /** The revision at which all records of the page were read. */
  readonly revision: number;
  /** Whether there are more records. To get them, call again with `after` and this `revision`. */
  readonly more: boolean;
}
