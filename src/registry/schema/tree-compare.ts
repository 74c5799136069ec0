import { unreachable } from '../../base/index.ts';
import type { NamedHash, TreeResponse, TreePath, TreeQuery, TreeState } from './tree-types.ts';
import type { ByteString } from './basics.ts';

/** One of the two replicas that are compared. */
export type TreeSide = 'local' | 'remote';

export interface KeyDifference {
  readonly key: ByteString;
  /** `missing`: the local replica lacks the key. `remoteMissing`: the remote one lacks it. */
  readonly how: 'missing' | 'remoteMissing' | 'different';
}

export type TreeDifference =
  /**
   * `side` has no key under this prefix or sub-prefix. The keys of the other side follow as
   * `keyDiffs`.
   */
  | { readonly type: 'missingPrefix'; readonly side: TreeSide; readonly path: TreePath }
  /** Keys that differ under one prefix and sub-prefix, in key order; at least one. */
  | {
      readonly type: 'keyDiffs';
      readonly path: TreePath;
      readonly keys: readonly KeyDifference[];
    };

/** The two trees cannot be compared now. This does not say whether the replicas differ. */
export class TreeNotComparable extends Error {
  /** `unequal_index`: the trees show the state at different log indexes. */
  readonly reason: Exclude<TreeState['type'], 'ready'> | 'unequal_index';
  /** The replica whose tree is not ready or not locked; undefined for `unequal_index`. */
  readonly side: TreeSide | undefined;

  constructor(reason: TreeNotComparable['reason'], side: TreeSide | undefined, message: string) {
    super(message);
    this.name = 'TreeNotComparable';
    this.reason = reason;
    this.side = side;
  }
}

/** The responses of both replicas to one query. */
export interface ResponsePair {
  readonly local: TreeResponse;
  readonly remote: TreeResponse;
}

export type DifferenceHandler<Folded> = (difference: TreeDifference, folded: Folded) => Folded;

/** The hashes of one name on both sides; undefined where a side does not have it. */
interface Pair {
  readonly name: ByteString;
  readonly local: string | undefined;
  readonly remote: string | undefined;
}

type Asking<Result> = Generator<TreeQuery, Result, ResponsePair>;

/**
 * Finds the differences between the trees of two replicas, in a fixed order, and folds `handler`
 * over them. Only parts whose hashes differ are queried: equal trees take one query.
 *
 * This is a generator, so it needs neither promises nor a network. The caller sends each query to
 * both replicas, retries while one returns `ongoing_update`, and passes the responses in. It may
 * stop as soon as it knows enough. Throws `TreeNotComparable` when a tree is not ready or not
 * locked, or when the trees have different indexes.
 *
 * ```ts
 * const comparing = compareTrees(handler, 0);
 * let step = comparing.next();
 * while (step.done !== true) {
 *   const query = step.value;
 *   const [local, remote] = await Promise.all([askLocal(query), askRemote(query)]);
 *   step = comparing.next({ local, remote });
 * }
 * return step.value;
 * ```
 */
export function* compareTrees<Folded>(
  handler: DifferenceHandler<Folded>,
  initial: Folded,
): Asking<Folded> {
  const root = yield* askBoth({ type: 'treeHash', path: [] });
  if (root.local.hashes[0]?.hash === root.remote.hashes[0]?.hash) return initial;
  return yield* compareNode([], undefined, handler, initial);
}

/** Compares the subtrees at `path`. `without` is a side that was already reported to lack it. */
function* compareNode<Folded>(
  path: TreePath,
  without: TreeSide | undefined,
  handler: DifferenceHandler<Folded>,
  initial: Folded,
): Asking<Folded> {
  let folded = initial;
  const level0 = { type: 'treeBucket', path, level: 0, bucket: 0, after: undefined } as const;
  for (const { name } of differing(yield* askBoth(level0))) {
    const bucket = Number(name);
    if (path.length === 2) folded = yield* compareKeys(path, bucket, handler, folded);
    else folded = yield* compareChildren(path, bucket, without, handler, folded);
  }
  return folded;
}

function* compareChildren<Folded>(
  path: TreePath,
  bucket: number,
  without: TreeSide | undefined,
  handler: DifferenceHandler<Folded>,
  initial: Folded,
): Asking<Folded> {
  let folded = initial;
  let after: ByteString | undefined;
  do {
    const query = { type: 'treeBucket', path, level: 1, bucket, after } as const;
    const responses = yield* askBoth(query);
    after = lastOfBoth(responses);
    for (const { name, local, remote } of differing(responses, after)) {
      const childPath = [...path, name];
      const side = sideWithout(local, remote);
      if (side !== undefined && without === undefined) {
        folded = handler({ type: 'missingPrefix', side, path: childPath }, folded);
      }
      folded = yield* compareNode(childPath, side, handler, folded);
    }
  } while (after !== undefined);
  return folded;
}

function* compareKeys<Folded>(
  path: TreePath,
  segment: number,
  handler: DifferenceHandler<Folded>,
  initial: Folded,
): Asking<Folded> {
  let folded = initial;
  let after: ByteString | undefined;
  do {
    const responses = yield* askBoth({ type: 'treeKeys', path, segment, after });
    after = lastOfBoth(responses);
    const keys = differing(responses, after).map(({ name, local, remote }): KeyDifference => {
      const side = sideWithout(local, remote);
      if (side === undefined) return { key: name, how: 'different' };
      return { key: name, how: side === 'local' ? 'missing' : 'remoteMissing' };
    });
    if (keys.length > 0) folded = handler({ type: 'keyDiffs', path, keys }, folded);
  } while (after !== undefined);
  return folded;
}

function* askBoth(query: TreeQuery): Asking<ResponsePair> {
  const responses = yield query;
  const local = pointOf(responses.local.state, 'local');
  const remote = pointOf(responses.remote.state, 'remote');
  if (local.index !== remote.index) {
    throw new TreeNotComparable(
      'unequal_index',
      undefined,
      `the local tree is at index ${local.index}, the remote one at ${remote.index}: lock or ` +
        'update them first, with `hashTree.lock` or `hashTree.update`',
    );
  }
  return responses;
}

/** Returns a tree's state if it is ready and locked. Otherwise throws `TreeNotComparable`. */
function pointOf(state: TreeState, side: TreeSide): Extract<TreeState, { type: 'ready' }> {
  switch (state.type) {
    case 'ready':
      if (state.locked) return state;
      throw notComparable('not_locked', side);
    case 'not_built':
    case 'ongoing_update':
    case 'not_locked':
      throw notComparable(state.type, side);
    default:
      return unreachable(state);
  }
}

function notComparable(reason: Exclude<TreeState['type'], 'ready'>, side: TreeSide): Error {
  const what = {
    not_built: 'is not built: build the trees with `hashTree.lock`',
    ongoing_update: 'is being built or rehashed: try again',
    not_locked: 'is not locked, so its keys cannot be listed: call `hashTree.lock` first',
  };
  return new TreeNotComparable(reason, side, `the ${side} hash tree ${what[reason]}`);
}

/** Names whose hashes differ, in the order of names, up to `last` if it is given. */
function differing({ local, remote }: ResponsePair, last?: ByteString): Pair[] {
  const [ours, theirs] = [byName(local.hashes), byName(remote.hashes)];
  const pairs: Pair[] = [];
  for (const name of new Set([...ours.keys(), ...theirs.keys()])) {
    const pair = { name, local: ours.get(name), remote: theirs.get(name) };
    if (pair.local !== pair.remote && (last === undefined || name <= last)) pairs.push(pair);
  }
  return pairs.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

function byName(hashes: readonly NamedHash[]): Map<ByteString, string> {
  return new Map(hashes.map(({ name, hash }) => [name, hash]));
}

/** The last name up to which both responses are complete; undefined if neither is truncated. */
function lastOfBoth({ local, remote }: ResponsePair): ByteString | undefined {
  const lasts = [local, remote].filter(({ more }) => more).map(({ hashes }) => hashes.at(-1)!.name);
  return lasts.toSorted((a, b) => (a < b ? -1 : 1))[0];
}

function sideWithout(local: string | undefined, remote: string | undefined): TreeSide | undefined {
  if (local === undefined) return 'local';
  return remote === undefined ? 'remote' : undefined;
}
