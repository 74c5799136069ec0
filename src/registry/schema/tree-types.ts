/**
 * Hash trees over the registry, used to compare replicas and to find the keys that differ.
 *
 * A tree has four layers: the root, prefixes, sub-prefixes and keys. The key `a/b/c` has the prefix
 * `a` and the sub-prefix `b`; `a/b` has the prefix `a` and the sub-prefix ''; `a` has '' for both.
 * For a reserved key the prefix is its kind and the sub-prefix the name of its table or map.
 * Sessions appear in the tree as keys of a reserved kind. The hash of a node is the sum of the
 * hashes of its keys.
 */
import type { ByteString, Revision, SessionId } from './basics.ts';

/**
 * A 64-bit hash as 16 hex digits. Records have equal hashes when their keys, values, revisions and
 * all other fields are equal.
 */
export type TreeHash = string;

/**
 * Names a node of the tree: `[]` is the root, `[prefix]` and `[prefix, subPrefix]` are below it.
 * Only a sub-prefix has keys as its children.
 */
export type TreePath = readonly ByteString[];

/** The children of a node are divided into this many buckets, by the hash of their names. */
export const TREE_BUCKETS = 1024;

/** Commands that lock, update and release the hash trees of all replicas at the same log index. */
export type TreeCommand =
  /**
   * Locks every replica's tree, at the state of this command, for the acting session. If that
   * session already holds the lock, it gets the first result again. The lock ends with the session,
   * or after `maxTreeLockMs` without an update, because it pins history.
   */
  | { readonly type: 'lockTree' }
  /** Advances every replica's tree to the state at this command. Only the lock holder may do so. */
  | { readonly type: 'updateTree' }
  | { readonly type: 'releaseTree' };

/** The results of tree commands. A release returns `done`. */
export type TreeResult =
  /**
   * The revision and log index at which the trees are locked. Each replica's tree reflects that
   * state once it has been rehashed.
   */
  | { readonly type: 'treeLocked'; readonly revision: Revision; readonly index: number }
  /**
   * `locked` and `not_allowed`: another session holds the lock. `not_locked`: no session holds it,
   * or its lock has ended.
   */
  | {
      readonly type: 'treeRefused';
      readonly revision: Revision;
      readonly why: 'locked' | 'not_locked' | 'not_allowed';
      /** The session that holds the lock; 0 for none. */
      readonly holder: SessionId;
    };

/** Queries that a replica serves from its own tree. They are never forwarded. */
export type TreeQuery =
  /**
   * Returns the hash of one node, under the last name of `path` ('' for the root), or nothing when
   * there is no such node.
   */
  | { readonly type: 'treeHash'; readonly path: TreePath }
  /**
   * With `level` 0 (and `bucket` 0), returns the tree node's buckets that are not empty; their
   * names are decimal numbers. With `level` 1, returns the prefixes or sub-prefixes in one bucket.
   * An unknown node has no children. The tree must be locked.
   */
  | {
      readonly type: 'treeBucket';
      readonly path: TreePath;
      readonly level: number;
      readonly bucket: number;
      /**
       * With `level` 1, only children whose names sort after this are returned; undefined for all.
       */
      readonly after: ByteString | undefined;
    }
  /** Returns the keys in one bucket (segment) of a sub-prefix. The tree must be locked. */
  | {
      readonly type: 'treeKeys';
      readonly path: TreePath;
      readonly segment: number;
      readonly after: ByteString | undefined;
    }
  /**
   * Discards this replica's tree and rebuilds it from all keys. While the tree is locked, this is
   * deferred.
   */
  | { readonly type: 'resetTree' };

export type TreeState =
  /**
   * The tree shows the state at `index` and `revision`. `index` is 0 while it is unknown: nothing
   * was applied since a restore. `keys` includes sessions.
   */
  | {
      readonly type: 'ready';
      readonly index: number;
      readonly revision: Revision;
      readonly keys: number;
      readonly locked: boolean;
    }
  /**
   * There is no tree: none was requested yet, the state was restored, or history could not be kept
   * for it. The next lock or update builds one.
   */
  | { readonly type: 'not_built' }
  /** The tree is being built or rehashed: repeat the query. */
  | { readonly type: 'ongoing_update' }
  /** The tree is ready, but this query needs a locked one. */
  | { readonly type: 'not_locked' };

/** The response to a tree query. `hashes` is empty after a reset, and unless `state` is `ready`. */
export interface TreeResponse {
  readonly type: 'tree';
  readonly revision: Revision;
  readonly state: TreeState;
  /** Children or keys, in the order of their names. */
  readonly hashes: readonly NamedHash[];
  /** The response was truncated: repeat the query with `after` set to the last name. */
  readonly more: boolean;
}

export interface NamedHash {
  readonly name: ByteString;
  readonly hash: TreeHash;
}
