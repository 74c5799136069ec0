/** Types for comparing replicas by hash trees (Merkle trees); see `Registry.hashTree`. */

import type { TreeHash } from '../../registry/schema/index.ts';
import type { CallOptions, Key } from './common.ts';
import type { SessionRef } from './sessions.ts';

/**
 * The path of a tree node. `[]` is the root. `[prefix]` contains the keys that have `prefix` before
 * their first `/`. `[prefix, subPrefix]` contains those of them that have `subPrefix` between the
 * first and the second `/`. A missing part counts as ''. For example, `jobs/nightly/1` is in
 * `['jobs', 'nightly']`.
 */
export type TreePath = readonly [] | readonly [prefix: Key] | readonly [prefix: Key, sub: Key];

/** Options of `HashTree.lock`, `update` and `release`. */
export interface TreeLockOptions extends CallOptions {
  /**
   * The session that locks the trees; the registry's own by default. The lock is released when the
   * session ends.
   */
  readonly session?: SessionRef;
}

/** Options of calls that read one member's tree. */
export interface TreeNodeOptions extends CallOptions {
  /** Id of the member whose tree to read. */
  readonly node: string;
}

/**
 * The revision and log index at which the hash trees were locked or updated. Each replica's tree
 * reflects that state once it has been rehashed.
 */
export interface TreePoint {
  /** The log index of the state that the trees describe. */
  readonly index: number;
  readonly revision: number;
}

/** The result of `HashTree.lock`. `holder` is the session that holds the lock on the hash trees. */
export type TreeLocked =
  | ({ readonly type: 'ok' } & TreePoint)
  | { readonly type: 'locked'; readonly holder: number };
/** The result of `HashTree.update`: `not_allowed` if another session has locked the hash trees. */
export type TreeUpdated =
  | ({ readonly type: 'ok' } & TreePoint)
  | { readonly type: 'not_locked' }
  | { readonly type: 'not_allowed'; readonly holder: number };
/** The result of `HashTree.release`: `not_allowed` if another session has locked the hash trees. */
export type TreeReleased =
  | { readonly type: 'ok' }
  | { readonly type: 'not_locked' }
  | { readonly type: 'not_allowed'; readonly holder: number };

/** Why a replica's tree cannot serve a query. */
export type TreeUnready =
  /** The tree was never built, or the replica's state was replaced. The next `lock` builds it. */
  | { readonly type: 'not_built' }
  /** The tree is being built or rehashed. Try again later. */
  | { readonly type: 'ongoing_update' }
  /**
   * The trees are not locked. An unlocked tree only returns the hashes of the root and of prefixes.
   */
  | { readonly type: 'not_locked' };

/** The result of `prefixHash`. */
export type PrefixHash =
  | ({
      readonly type: 'ok';
      /** The hash of the keys under the path; undefined when there are none. */
      readonly hash: TreeHash | undefined;
      /** Number of keys in the whole tree, including reserved keys and sessions. */
      readonly keys: number;
      readonly locked: boolean;
    } & TreePoint)
  | TreeUnready;

/** A named node of a hash tree (a bucket, prefix, sub-prefix or key) with its hash. */
export interface NamedTreeHash {
  /**
   * The name as text. Bytes that are not valid UTF-8 appear as U+FFFD; `nameBytes` has the exact
   * name.
   */
  readonly name: string;
  readonly nameBytes: Uint8Array;
  readonly hash: TreeHash;
}
/** The result of `bucket` and `keyHashes`. */
export type TreeHashes =
  | ({ readonly type: 'ok'; readonly hashes: readonly NamedTreeHash[] } & TreePoint)
  | TreeUnready;

/** A key in which two replicas differ. */
export interface KeyDifference {
  /**
   * `missing`: only the remote replica has the key. `remoteMissing`: only the local one has it.
   * `different`: both have it, but the value, revision, session or another field differs.
   */
  readonly type: 'missing' | 'remoteMissing' | 'different';
  readonly key: string;
  readonly keyBytes: Uint8Array;
}
/** A difference between the trees of two replicas. */
export type TreeDifference =
  /**
   * One replica has no key under this prefix or sub-prefix. The other replica's keys under it are
   * reported next.
   */
  | {
      readonly type: 'missingPrefix';
      readonly side: 'local' | 'remote';
      readonly path: readonly string[];
      readonly pathBytes: readonly Uint8Array[];
    }
  | {
      readonly type: 'keyDiffs';
      readonly path: readonly string[];
      readonly pathBytes: readonly Uint8Array[];
      readonly diffs: readonly KeyDifference[];
    };

/** Options of `compare`. */
export interface TreeCompareOptions extends CallOptions {
  /**
   * Ids of the two members to compare. Both are queried over the network: "local" is only a label.
   */
  readonly local: string;
  readonly remote: string;
}

/**
 * Locks, reads and compares the hash trees of the replicas. Every replica can keep a hash tree of
 * all its data. `lock` goes through the log, so the locked trees of all replicas describe the same
 * log index while writes continue. Any difference between two such trees is a difference between
 * the replicas. `verify` does the whole comparison in one call; these methods are its individual
 * steps.
 *
 * Each tree query goes to one member, which serves it even while quarantined. The call rejects with
 * `connection-lost` if the member cannot be reached, and with `invalid-argument` if no member has
 * the id.
 *
 * @example
 * const locked = await registry.hashTree.lock();
 * const a = await registry.hashTree.prefixHash(['jobs'], { node: 'a' });
 * const b = await registry.hashTree.prefixHash(['jobs'], { node: 'b' });
 * await registry.hashTree.release();
 */
export interface HashTree {
  /**
   * Locks the trees of all replicas at the log index of this call, and builds any that do not
   * exist. A second call by the same session returns the position that is already locked. The lock
   * is released when the session ends, or when the trees have not been updated for
   * `limits.maxTreeLockMs`.
   */
  lock(options?: TreeLockOptions): Promise<TreeLocked>;
  /**
   * Advances the locked trees to the log index of this call. Only data that has changed since the
   * last lock or update is rehashed.
   */
  update(options?: TreeLockOptions): Promise<TreeUpdated>;
  release(options?: TreeLockOptions): Promise<TreeReleased>;
  /**
   * Returns the hash of all data (`[]`), of a prefix or of a sub-prefix, as of the last lock or
   * update.
   */
  prefixHash(path: TreePath, options: TreeNodeOptions): Promise<PrefixHash>;
  /**
   * Lists hashes below a node of the tree. With level 0 and bucket 0 it returns the numbers and
   * hashes of the node's non-empty buckets; with level 1 the prefixes or sub-prefixes in one
   * bucket. The list is empty for an unknown path.
   */
  bucket(
    path: TreePath,
    level: 0 | 1,
    bucket: number,
    options: TreeNodeOptions,
  ): Promise<TreeHashes>;
  /** Returns the keys in one bucket of a sub-prefix, with their hashes. */
  keyHashes(
    path: readonly [prefix: Key, sub: Key],
    segment: number,
    options: TreeNodeOptions,
  ): Promise<TreeHashes>;
  /**
   * Compares two replicas' trees in the manner of `Array.reduce`: calls `handler` for each
   * difference with the previous result, and resolves to the last result. The trees must be locked
   * and rehashed.
   *
   * Rejects with `not-built` unless both trees are ready at the same log index, and with `not-held`
   * if one of them is not locked.
   *
   * @example
   * const { hashTree } = registry;
   * if ((await hashTree.lock()).type !== 'ok') throw new Error('another comparison is running');
   * try {
   *   for (const node of ['a', 'b']) {
   *     while ((await hashTree.prefixHash([], { node })).type === 'ongoing_update') {
   *       await new Promise((resolve) => setTimeout(resolve, 50));
   *     }
   *   }
   *   const keys = await hashTree.compare<KeyDifference[]>(
   *     { local: 'a', remote: 'b' },
   *     (found, all) => (found.type === 'keyDiffs' ? [...all, ...found.diffs] : all),
   *     [],
   *   );
   *   console.log(`${keys.length} keys differ`);
   * } finally {
   *   await hashTree.release();
   * }
   */
  compare<Result>(
    options: TreeCompareOptions,
    handler: (difference: TreeDifference, result: Result) => Result | Promise<Result>,
    initial: Result,
  ): Promise<Result>;
  /**
   * Rebuilds the tree of one replica from all its stored data. This reveals differences between the
   * data and a tree that was only updated incrementally. Resolves to `postponed` if the trees are
   * locked: the tree is then rebuilt after their release.
   */
  reset(options: TreeNodeOptions): Promise<{ readonly type: 'ok' | 'postponed' }>;
}
