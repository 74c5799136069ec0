/** Runs the work of a hash tree, and reads the whole tree. */
import assert from 'node:assert/strict';
import {
  compareTrees,
  decodeQueryResponse,
  encodeQuery,
  type NamedHash,
  type SessionId,
  type TreeResponse,
  type TreeDifference,
  type TreePath,
  type TreeQuery,
  type TreeState,
} from '../../src/registry/index.ts';
import { responseOf, resultOf, type Rig } from './rig.ts';

export interface Point {
  readonly index: number;
  readonly revision: number;
}

export function lockTree(rig: Rig, session: SessionId): Point {
  const { index, revision } = resultOf(rig.do({ type: 'lockTree' }, { session }), 'treeLocked');
  return { index, revision };
}

export function updateTree(rig: Rig, session: SessionId): Point {
  const result = rig.do({ type: 'updateTree' }, { session });
  const { index, revision } = resultOf(result, 'treeLocked');
  return { index, revision };
}

export function releaseTree(rig: Rig, session: SessionId): void {
  resultOf(rig.do({ type: 'releaseTree' }, { session }), 'done');
}

/** Lets the tree finish its work, and returns the number of slices. */
export function work(rig: Rig): number {
  let slices = 1;
  while (rig.machine.treeWork()) slices++;
  return slices;
}

export function askTree(rig: Rig, query: TreeQuery): TreeResponse {
  return responseOf(decodeQueryResponse(rig.machine.query(encodeQuery(query))), 'tree');
}

export function stateOf(rig: Rig): TreeState {
  return askTree(rig, { type: 'treeHash', path: [] }).state;
}

/** The hash of one node; undefined when it is unknown. */
export function hashAt(rig: Rig, path: TreePath): string | undefined {
  const { hashes } = askTree(rig, { type: 'treeHash', path });
  return hashes[0]?.hash;
}

/** All pages of a response. The tree must be ready. */
function all(rig: Rig, query: Extract<TreeQuery, { after: unknown }>): NamedHash[] {
  const found: NamedHash[] = [];
  for (;;) {
    let result = askTree(rig, { ...query, after: found.at(-1)?.name });
    while (result.state.type === 'ongoing_update') {
      work(rig);
      result = askTree(rig, { ...query, after: found.at(-1)?.name });
    }
    assert.equal(result.state.type, 'ready', JSON.stringify(query));
    found.push(...result.hashes);
    if (!result.more) return found;
  }
}

/**
 * The whole tree as text, with one line for each node, bucket and key. It is read through queries
 * only.
 */
export function wholeTree(rig: Rig): string[] {
  const lines: string[] = [];
  const visit = (path: TreePath): void => {
    lines.push(`${JSON.stringify(path)} ${hashAt(rig, path)}`);
    const buckets = all(rig, {
      type: 'treeBucket',
      path,
      level: 0,
      bucket: 0,
      after: undefined,
    });
    for (const { name, hash } of buckets) {
      lines.push(`${JSON.stringify(path)} #${name} ${hash}`);
      const bucket = Number(name);
      if (path.length === 2) {
        const keys = all(rig, { type: 'treeKeys', path, segment: bucket, after: undefined });
        for (const key of keys) lines.push(`${JSON.stringify(key.name)} ${key.hash}`);
      } else {
        const query = { type: 'treeBucket', path, level: 1, bucket, after: undefined } as const;
        for (const child of all(rig, query)) visit([...path, child.name]);
      }
    }
  };
  visit([]);
  return lines;
}

/** The keys in a tree, which are the names in its lowest lines. */
export function keysIn(tree: readonly string[]): string[] {
  return tree
    .filter((line) => line.startsWith('"'))
    .map((line) => JSON.parse(line.slice(0, line.lastIndexOf(' '))) as string)
    .toSorted((a, b) => (a < b ? -1 : 1));
}

/** Compares two replicas' trees and lists the differences. */
export function compare(
  local: (query: TreeQuery) => TreeResponse,
  remote: (query: TreeQuery) => TreeResponse,
): TreeDifference[] {
  const comparing = compareTrees<TreeDifference[]>((one, found) => [...found, one], []);
  let step = comparing.next();
  while (step.done !== true) {
    step = comparing.next({ local: local(step.value), remote: remote(step.value) });
  }
  return step.value;
}
