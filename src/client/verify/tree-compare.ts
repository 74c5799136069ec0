/** Compares the trees of two members, reading only the parts whose hashes differ. */
import { byteStringToBytes, HoldfastError, unreachable } from '../../base/index.ts';
import {
  compareTrees,
  TreeNotComparable,
  type KeyDifference,
  type TreeResponse,
  type TreeDifference,
  type TreeQuery,
} from '../../registry/schema/index.ts';
import { textOf } from '../values/records.ts';
import type * as api from '../api/hash-trees.ts';

/** A member's tree in a comparison. */
export interface ComparedTree {
  /** The member's id, for error messages. */
  readonly node: string;
  readonly ask: (query: TreeQuery) => Promise<TreeResponse>;
  /**
   * Waits before the next query to a tree that is being hashed. Rejects when there is no time left.
   */
  readonly pause: (round: number) => Promise<void>;
}

/**
 * Yields the differences in tree order. It is lazy: the trees are queried only as the caller
 * iterates. Throws `not-built` when a tree does not exist or describes another log index, and
 * `not-held` when a tree is not locked.
 */
export async function* treeDifferences(
  local: ComparedTree,
  remote: ComparedTree,
): AsyncGenerator<TreeDifference, void> {
  let found: TreeDifference[] = [];
  const comparing = compareTrees<void>((difference) => void found.push(difference), undefined);
  try {
    for (let step = comparing.next(); step.done !== true;) {
      const query = step.value;
      const results = await Promise.all([resultOf(local, query), resultOf(remote, query)]);
      step = comparing.next({ local: results[0], remote: results[1] });
      yield* found;
      found = [];
    }
  } catch (error) {
    throw error instanceof TreeNotComparable ? explained(error, local, remote) : error;
  }
}

async function resultOf(tree: ComparedTree, query: TreeQuery): Promise<TreeResponse> {
  for (let round = 0; ; round++) {
    const result = await tree.ask(query);
    // Retry while the tree is hashing, since a subtree's keys are hashed on demand. A `treeHash`
    // query is not retried: the root must be ready when the comparison begins.
    if (result.state.type !== 'ongoing_update' || query.type === 'treeHash') return result;
    await tree.pause(round);
  }
}

function explained(
  error: TreeNotComparable,
  local: ComparedTree,
  remote: ComparedTree,
): HoldfastError {
  const { reason, side, message } = error;
  const nodes = `${local.node} (local) and ${remote.node} (remote)`;
  const text = `${side === undefined ? nodes : sideNode(side, local, remote)}: ${message}`;
  const code = reason === 'not_locked' ? 'not-held' : 'not-built';
  return new HoldfastError(code, text, { cause: error });
}

function sideNode(side: 'local' | 'remote', local: ComparedTree, remote: ComparedTree): string {
  return side === 'local' ? local.node : remote.node;
}

/** Converts a difference to its public type. */
export function toUserDifference(found: TreeDifference): api.TreeDifference {
  const path = found.path.map(textOf);
  const pathBytes = found.path.map(byteStringToBytes);
  switch (found.type) {
    case 'missingPrefix':
      return { type: 'missingPrefix', side: found.side, path, pathBytes };
    case 'keyDiffs':
      return { type: 'keyDiffs', path, pathBytes, diffs: found.keys.map(toUserKeyDifference) };
    default:
      return unreachable(found);
  }
}

function toUserKeyDifference({ key, how }: KeyDifference): api.KeyDifference {
  return { type: how, key: textOf(key), keyBytes: byteStringToBytes(key) };
}
