import { unreachable } from '../../base/index.ts';
import type { HashTree } from '../hash-tree/hash-tree.ts';
import { registryError } from '../limit-checks.ts';
import type { RegistryState } from '../state.ts';
import { toTreeHash } from '../hash-tree/tree-hash.ts';
import type { TreeSum } from '../hash-tree/tree-node.ts';
import {
  type NamedHash,
  TREE_BUCKETS,
  type TreeQuery,
  type TreeState,
} from '../schema/tree-types.ts';
import type { QueryResponse } from '../schema/query-types.ts';
import type { ByteString } from '../schema/basics.ts';

/** A response ends before the name that would exceed this size, but has at least one name. */
const MAX_RESPONSE_BYTES = 512 * 1024;
/** The size of a hash in a response, without its name. */
const HASH_BYTES = 16;
/** The length of a path with a prefix and a sub-prefix, whose children are keys. */
const WHOLE_PATH = 2;

type Children = TreeState | readonly NamedHash[];
const NONE: readonly NamedHash[] = [];

/** Serves a query from this replica's own tree. */
export function runTreeQuery({ store, tree }: RegistryState, query: TreeQuery): QueryResponse {
  const rule = faultOf(query);
  if (rule !== undefined) return registryError('invalid-argument', rule);
  const { revision } = store;
  if (query.type === 'resetTree') tree.reset();
  const { state } = tree;
  const found = state.type === 'ready' ? hashesOf(tree, query, state.locked) : state;
  if ('type' in found) return { type: 'tree', revision, state: found, hashes: NONE, more: false };
  return { type: 'tree', revision, state, ...pageOf(found, afterOf(query)) };
}

/** Describes why a query is invalid; undefined if it is valid. */
function faultOf(query: TreeQuery): string | undefined {
  switch (query.type) {
    case 'treeHash':
    case 'resetTree':
      return undefined;
    case 'treeBucket': {
      const { path, level, bucket } = query;
      if (level === 0)
        return bucket === 0
          ? undefined
          : `at level 0 of a hash tree the bucket must be 0, not ${bucket}`;
      if (level > 1) return `the level of a hash tree bucket must be 0 or 1, not ${level}`;
      if (path.length >= WHOLE_PATH)
        return 'a path of two parts has only keys below it: call `hashTree.keyHashes` instead';
      return faultOfBucket(bucket);
    }
    case 'treeKeys':
      if (query.path.length < WHOLE_PATH)
        return 'listing keys needs a path of two parts: [prefix, sub-prefix]';
      return faultOfBucket(query.segment);
    default:
      return unreachable(query);
  }
}

function faultOfBucket(bucket: number): string | undefined {
  if (bucket < TREE_BUCKETS) return undefined;
  return `a hash tree bucket or segment must be from 0 to ${TREE_BUCKETS - 1}, not ${bucket}`;
}

/** The hashes that a ready tree returns, or the tree state that prevents the query. */
function hashesOf(tree: HashTree, query: TreeQuery, locked: boolean): Children {
  if (query.type === 'resetTree') return NONE;
  const node = tree.find(query.path);
  if (query.type === 'treeHash') {
    return node === undefined ? NONE : [named(node)];
  }
  if (!locked) return { type: 'not_locked' };
  if (node === undefined) return NONE;
  const { path } = query;
  if (path.length < WHOLE_PATH) {
    const { level, bucket } = query as Extract<TreeQuery, { type: 'treeBucket' }>;
    return (level === 0 ? node.buckets() : node.inBucket(bucket)).map(named);
  }
  const listing = tree.listing(path[0]!, path[1]!);
  if (listing === undefined) return { type: 'ongoing_update' };
  if (query.type === 'treeBucket') return listing.sums().map(named);
  return listing.keys(query.segment).map(({ key, hashLow, hashHigh }) => ({
    name: key,
    hash: toTreeHash(hashLow, hashHigh),
  }));
}

function named({ name, low, high }: TreeSum): NamedHash {
  return { name, hash: toTreeHash(low, high) };
}

/**
 * Returns the query's pagination cursor. A `treeBucket` query with `level` 0 lists only bucket
 * sums, which are never paginated.
 */
function afterOf(query: TreeQuery): ByteString | undefined {
  if (query.type === 'treeBucket') return query.level === 0 ? undefined : query.after;
  return query.type === 'treeKeys' ? query.after : undefined;
}

/** The hashes with names above `after`, as many as fit into a response. */
function pageOf(
  all: readonly NamedHash[],
  after: ByteString | undefined,
): { readonly hashes: readonly NamedHash[]; readonly more: boolean } {
  const rest = after === undefined ? all : all.filter(({ name }) => name > after);
  let bytes = 0;
  const fitting = rest.findIndex(
    ({ name }) => (bytes += HASH_BYTES + name.length) > MAX_RESPONSE_BYTES,
  );
  if (fitting < 0) return { hashes: rest, more: false };
  return { hashes: rest.slice(0, Math.max(fitting, 1)), more: Math.max(fitting, 1) < rest.length };
}
