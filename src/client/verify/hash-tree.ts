import {
  bugError,
  backoffMs,
  byteStringToBytes,
  HoldfastError,
  type Backoff,
} from '../../base/index.ts';
import {
  decodeQueryResponse,
  encodeQuery,
  type ByteString,
  type NamedHash,
  type RegistryQuery,
  type Revision,
  type TreeResponse,
  type TreeCommand,
  type TreeQuery,
  type TreeState,
} from '../../registry/schema/index.ts';
import { wholeNumber } from '../values/arguments.ts';
import { encodePrefix, textOf } from '../values/records.ts';
import { readResponse } from '../link/errors.ts';
import type { MemberCalls } from '../link/member-calls.ts';
import { toUserDifference, treeDifferences, type ComparedTree } from './tree-compare.ts';
import { abortError, pause } from '../time/waiting.ts';
import type { Key } from '../api/common.ts';
import type { ReplicaRecord } from '../api/verify.ts';
import type {
  HashTree,
  PrefixHash,
  TreeCompareOptions,
  TreeDifference,
  TreeHashes,
  TreeLockOptions,
  TreeLocked,
  TreeNodeOptions,
  TreePath,
  TreeReleased,
  TreeUnready,
  TreeUpdated,
} from '../api/hash-trees.ts';
import { resultOf, type CommandResult, type QueryResult } from '../calls/results.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import type { CallDeadline } from '../time/call-deadline.ts';

/** The backoff between queries to a tree that is being hashed. */
const POLL_BACKOFF: Backoff = { firstMs: 1, maxMs: 100 };

/** A read of one key on one member: the key, the revision, and whether to include the value. */
export interface AskedRecord {
  readonly key: ByteString;
  readonly revision: number;
  readonly values: boolean;
}

type Ready = Extract<TreeState, { readonly type: 'ready' }>;

/** The response of one tree, or the reason why it is not ready. */
export type TreeReply =
  | { readonly type: 'ok'; readonly state: Ready; readonly result: TreeResponse }
  | TreeUnready;

/** Locks, reads and compares the hash trees of the replicas. */
export class ClientHashTree implements HashTree {
  readonly #calls: RegistryCalls;
  readonly #members: MemberCalls;

  constructor(calls: RegistryCalls, members: MemberCalls) {
    this.#calls = calls;
    this.#members = members;
  }

  async lock(options: TreeLockOptions = {}): Promise<TreeLocked> {
    const result = await this.#propose('lockTree', options);
    if (result.type === 'treeLocked') return pointOf(result);
    if (result.type === 'treeRefused') return { type: 'locked', holder: result.holder };
    throw unexpected(result.type);
  }

  async update(options: TreeLockOptions = {}): Promise<TreeUpdated> {
    const result = await this.#propose('updateTree', options);
    if (result.type === 'treeLocked') return pointOf(result);
    return rejectionOf(result);
  }

  async release(options: TreeLockOptions = {}): Promise<TreeReleased> {
    const result = await this.#propose('releaseTree', options);
    return result.type === 'done' ? { type: 'ok' } : rejectionOf(result);
  }

  async prefixHash(path: TreePath, options: TreeNodeOptions): Promise<PrefixHash> {
    const query = { type: 'treeHash', path: encodePath(path) } as const;
    const reply = await this.ask(options.node, query, this.#calls.deadline(options));
    if (reply.type !== 'ok') return reply;
    const { index, revision, keys, locked } = reply.state;
    return { type: 'ok', hash: reply.result.hashes[0]?.hash, index, revision, keys, locked };
  }

  async bucket(
    path: TreePath,
    level: 0 | 1,
    bucket: number,
    options: TreeNodeOptions,
  ): Promise<TreeHashes> {
    const encoded = encodePath(path);
    const asked = {
      type: 'treeBucket',
      path: encoded,
      level: wholeNumber(level, 'level'),
      bucket: wholeNumber(bucket, 'bucket'),
    } as const;
    return await this.#pages(options, (after) => ({ ...asked, after }));
  }

  async keyHashes(
    path: readonly [prefix: Key, sub: Key],
    segment: number,
    options: TreeNodeOptions,
  ): Promise<TreeHashes> {
    const encoded = encodePath(path);
    const asked = {
      type: 'treeKeys',
      path: encoded,
      segment: wholeNumber(segment, 'segment'),
    } as const;
    return await this.#pages(options, (after) => ({ ...asked, after }));
  }

  async compare<Result>(
    options: TreeCompareOptions,
    handler: (difference: TreeDifference, result: Result) => Result | Promise<Result>,
    initial: Result,
  ): Promise<Result> {
    const deadline = this.#calls.deadline(options);
    const tree = (node: string): ComparedTree => this.compared(node, () => deadline, deadline);
    let result = initial;
    for await (const found of treeDifferences(tree(options.local), tree(options.remote))) {
      result = await handler(toUserDifference(found), result);
    }
    return result;
  }

  async reset(options: TreeNodeOptions): Promise<{ readonly type: 'ok' | 'postponed' }> {
    const reply = await this.ask(
      options.node,
      { type: 'resetTree' },
      this.#calls.deadline(options),
    );
    return { type: reply.type === 'ok' && reply.state.locked ? 'postponed' : 'ok' };
  }

  /**
   * Returns one member's tree, ready to be compared with another.
   * @param each returns the deadline for one query
   * @param all the deadline for the whole comparison
   */
  compared(node: string, each: () => CallDeadline, all: CallDeadline): ComparedTree {
    const { environment } = this.#members;
    return {
      node,
      ask: (query) => this.#ask(node, query, each()),
      pause: async (round) => {
        await pause(backoffMs(POLL_BACKOFF, round), environment, all.signal);
        if (all.signal?.aborted === true) throw abortError(all.signal, 'the comparison');
        if (environment.now() < all.deadlineMs) return;
        throw new HoldfastError(
          'timeout',
          `${node} did not list its keys in time: raise the timeout`,
        );
      },
    };
  }

  /** Sends a query to one member's tree. */
  async ask(node: string, query: TreeQuery, deadline: CallDeadline): Promise<TreeReply> {
    const result = await this.#ask(node, query, deadline);
    const { state } = result;
    return state.type === 'ready' ? { type: 'ok', state, result } : state;
  }

  /** Reads a key from one member's state. */
  async record(
    node: string,
    { key, revision, values }: AskedRecord,
    deadline: CallDeadline,
  ): Promise<ReplicaRecord | undefined> {
    const range = { start: key, end: `${key}\0`, limit: 1, revision: revision as Revision };
    const query = { type: 'range', ...range, keysOnly: !values } as const;
    const { views } = resultOf(await this.#query(node, query, deadline), 'range');
    const record = views[0]?.record;
    if (record === undefined) return undefined;
    const { modRevision, value } = record;
    return values ? { modRevision, value } : { modRevision };
  }

  async #ask(node: string, query: TreeQuery, deadline: CallDeadline): Promise<TreeResponse> {
    return resultOf(await this.#query(node, query, deadline), 'tree');
  }

  async #query(node: string, query: RegistryQuery, deadline: CallDeadline): Promise<QueryResult> {
    // Each member responds from its own state. `linearizable` makes it first apply everything that
    // the caller has seen, such as the lock or update of the trees.
    const consistency = 'linearizable';
    const request = { type: 'query', consistency, query: encodeQuery(query) } as const;
    const { response } = await this.#members.call(node, request, deadline);
    if (response.type !== 'ok') throw unexpected(response.type);
    const result = readResponse(decodeQueryResponse, response.payload);
    if (result.type === 'error') {
      throw new HoldfastError(result.code, `${node}: ${textOf(result.message)}`);
    }
    return result;
  }

  async #pages(
    options: TreeNodeOptions,
    query: (after: ByteString | undefined) => TreeQuery,
  ): Promise<TreeHashes> {
    const deadline = this.#calls.deadline(options);
    const all: NamedHash[] = [];
    for (;;) {
      const reply = await this.ask(options.node, query(all.at(-1)?.name), deadline);
      if (reply.type !== 'ok') return reply;
      for (const one of reply.result.hashes) all.push(one);
      if (reply.result.more && reply.result.hashes.length > 0) continue;
      const { index, revision } = reply.state;
      const hashes = all.map(({ name, hash }) => {
        return { name: textOf(name), nameBytes: byteStringToBytes(name), hash };
      });
      return { type: 'ok', index, revision, hashes };
    }
  }

  async #propose(type: TreeCommand['type'], options: TreeLockOptions): Promise<CommandResult> {
    const calls = this.#calls;
    const deadline = calls.deadline(options);
    const { result } = await calls.inSession(options.session, deadline, true, (acting) =>
      calls.proposeAs({ type }, acting, deadline),
    );
    return result;
  }
}

function encodePath(path: readonly Key[]): ByteString[] {
  if (Array.isArray(path) && path.length <= 2) return path.map((name) => encodePrefix(name));
  const rule = 'a path must be [], [prefix] or [prefix, subPrefix]';
  throw new HoldfastError('invalid-argument', `path is ${JSON.stringify(path)}: ${rule}`);
}

function pointOf({ index, revision }: Extract<CommandResult, { type: 'treeLocked' }>): {
  readonly type: 'ok';
  readonly index: number;
  readonly revision: number;
} {
  return { type: 'ok', index, revision };
}

function rejectionOf(result: CommandResult): Exclude<TreeReleased, { readonly type: 'ok' }> {
  if (result.type !== 'treeRefused') throw unexpected(result.type);
  if (result.why === 'not_locked') return { type: 'not_locked' };
  return { type: 'not_allowed', holder: result.holder };
}

function unexpected(what: string): HoldfastError {
  return bugError(`unexpected response to a hash tree request: ${what}`);
}
