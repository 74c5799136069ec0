/** The interface of a registry, which embedded nodes and network clients share. */

import type { ClusterAccess } from './access.ts';
import type { CallOptions, Codec, Duration, Key, Value } from './common.ts';
import type { Election } from './elections.ts';
import type { HashTree } from './hash-trees.ts';
import type { ChangesOptions, ChangesPage, KnownSession, Timeline } from './history.ts';
import type {
  CountOptions,
  GetOptions,
  IncrementOptions,
  ListOptions,
  ListPage,
  LockRef,
  PutOptions,
  ReadOptions,
  RegistryRecord,
  UpdateOptions,
  WriteOptions,
} from './keys.ts';
import type { ClusterLimits } from './limits.ts';
import type {
  AcquireOptions,
  HeldLock,
  HeldLocks,
  Lock,
  LockOptions,
  LockQueueEntry,
  LocksOptions,
  LocksPage,
  WithLockOptions,
} from './locks.ts';
import type { RegistryMaps } from './maps.ts';
import type { NoticeOptions, Notices } from './notices.ts';
import type { Session, SessionDetails, SessionOptions } from './sessions.ts';
import type { SessionKeysOptions, SessionsOptions, SessionWithKeys } from './session-list.ts';
import type { Table, TableDetails, TableOptions } from './tables.ts';
import type { Expected, SwapOptions, SwapOutcome, Transaction } from './transactions.ts';
import type { TypedRegistry } from './typed-registry.ts';
import type {
  Watch,
  WatchEvent,
  WatchOptions,
  WatchProgress,
  WatchProgressOptions,
} from './watches.ts';

/**
 * The key-value and lock API of an embedded node or a network client.
 *
 * When a write resolves, it is durable on a majority of the nodes. Failed calls reject with a
 * `HoldfastError`: `code` identifies the failure, and `outcome` indicates whether the write may
 * have been applied. Any call can reject with `timeout`, `no-quorum`, `connection-lost`,
 * `overloaded`, `aborted` or `closed`, and with `invalid-argument` or `invalid-key` for invalid
 * input.
 *
 * Calls without a `session` use the registry's own session, which is opened with the first write
 * and renewed in the background. It holds the locks acquired without a session. It also gives each
 * write a sequence number, so that a write whose response was lost can be retried and is still
 * applied only once.
 *
 * Once the registry's own session has ended, as when the client cannot reach the cluster for its
 * TTL, later writes use a new session. A write that the cluster rejects because the old session has
 * ended is retried in the new one. If the old session was ever used for a lock or an ephemeral key,
 * that write fails with `session-expired` instead, to report that these are gone.
 *
 * A lost lock fences the key of its name: writes of that key in the former holder's session fail
 * with `not-held` or `session-expired` until the caller ends its hold. For a lock in the registry's
 * own session, that includes writes in the new one.
 */
export interface Registry extends RegistryMaps, AsyncDisposable {
  /**
   * Returns the record of a key, or undefined when there is none.
   * @example
   * const rate = (await registry.get('config/rate'))?.text() ?? '100';
   */
  get(key: Key, options?: GetOptions): Promise<RegistryRecord | undefined>;
  /**
   * Creates or replaces a key. Without `ttl` the key gets the registry's `defaultTtl`, if there is
   * one. Rejects with `locked` while another session holds the lock with the key's name. A put by
   * the holder keeps the lock.
   * @example
   * await registry.put('config/rate', '100', { ttl: '10m' });
   * await registry.put('users/7', { name: 'Ada', roles: ['admin'] });
   */
  put(key: Key, value: Value | object, options?: PutOptions): Promise<RegistryRecord>;
  /**
   * Deletes a key and resolves to its last record. Rejects with `locked` while another session
   * holds the lock with the key's name.
   */
  delete(key: Key, options?: WriteOptions): Promise<RegistryRecord | undefined>;
  /**
   * Gives a key a new TTL, counted from this write, without transferring its value. Resolves to
   * false, and creates nothing, when there is no such key. Rejects with `locked` while another
   * session holds the lock with the key's name.
   * @example
   * const isLoggedIn = await registry.expire('logins/7', '30m');
   */
  expire(key: Key, ttl: Duration, options?: WriteOptions): Promise<boolean>;
  /** Removes the TTL of a key. Resolves to undefined when there is no such key. */
  persist(key: Key, options?: WriteOptions): Promise<RegistryRecord | undefined>;
  /** Another name for `persist`. */
  removeTtl(key: Key, options?: WriteOptions): Promise<RegistryRecord | undefined>;
  /**
   * Returns the records under a prefix, in key order and as of one revision: all of them, or the
   * first `limit`.
   */
  list(options?: ListOptions): Promise<ListPage>;
  /**
   * Yields all records as of one revision, reading them in pages. A loop may take any time: after a
   * second, the remaining pages are read ahead and kept in memory.
   * @example
   * for await (const record of registry.records({ prefix: 'users/' })) console.log(record.key);
   */
  records(options?: ListOptions): AsyncIterable<RegistryRecord>;
  /** Counts the keys under a prefix without transferring them. */
  count(options?: CountOptions): Promise<number>;

  /**
   * Builds a transaction: conditions, operations to run if all of them hold, and operations to run
   * otherwise. The operations are applied atomically, in one revision. Conditions check the state
   * before the transaction; reads see the effects of earlier operations. A transaction may not put
   * a key twice, nor both put and delete it.
   *
   * @example
   * const { succeeded } = await registry
   *   .txn()
   *   .if(compare.value('accounts/ada').equals('100'), compare.absent('transfers/7'))
   *   .then(op.put('accounts/ada', '60'), op.increment('accounts/bob', 40))
   *   .then(op.put('transfers/7', ''))
   *   .else(op.get('accounts/ada'))
   *   .commit();
   */
  txn(): Transaction<[], []>;
  /**
   * Puts a value only if the key is as expected: it has a given value, is unchanged since a record
   * was read, or is absent. Otherwise the outcome contains the key's current record.
   * @example
   * const before = await registry.get('config/rate');
   * const { swapped } = await registry.compareAndSwap('config/rate', before, '200');
   */
  compareAndSwap(
    key: Key,
    expected: Expected,
    value: Value | object,
    options?: SwapOptions,
  ): Promise<SwapOutcome>;
  /**
   * Puts a value only if the key is absent.
   * @example
   * const { swapped } = await registry.putIfAbsent('owners/3', 'node a', { ephemeral: true });
   */
  putIfAbsent(key: Key, value: Value | object, options?: SwapOptions): Promise<SwapOutcome>;
  /**
   * Adds to an integer stored as decimal text, and resolves to the sum. An absent key counts as 0.
   * An existing key keeps its TTL and session. A new one gets `ttl`, and never the `defaultTtl`.
   * Rejects with `invalid-argument` if the value is not an integer.
   *
   * @example
   * const ticket = await registry.increment('tickets/next');
   * const tries = await registry.increment('tries/ada', 1, { ttl: '1m' });
   */
  increment(key: Key, by?: number, options?: IncrementOptions): Promise<number>;
  /**
   * Reads a key, calls `change` with its record or undefined, and stores the result unless the
   * value has changed meanwhile. Then it tries again, so `change` may run often, and should have
   * no side effects. The key keeps its TTL and session. Resolves to the new record. If `change`
   * returns undefined, nothing is written, and the call resolves to what it read.
   *
   * A client's updates of one key run in turn. Those that wait may be stored as one change, and all
   * but the last then get their own value with the revision from before that change. The call
   * rejects with the error of `change`, or with `timeout` at its deadline.
   *
   * @example
   * await registry.update('notes/7', (record) => `${record?.text() ?? ''}one more line\n`);
   */
  update<Next extends Value | object | undefined>(
    key: Key,
    change: (record: RegistryRecord | undefined) => Next | Promise<Next>,
    options?: UpdateOptions,
  ): Promise<RegistryRecord | Extract<Next, undefined>>;
  /**
   * Deletes all keys with this prefix in one revision and resolves to their number. Deletes nothing
   * and rejects with `locked` when another session holds the lock of one of them, and with
   * `too-large` when there are more keys than the registry's limit.
   */
  deletePrefix(prefix: Key, options?: WriteOptions): Promise<number>;
  /**
   * Discards the history before this revision, which can then no longer be read or watched. Rejects
   * with `compacted` if that history is already gone. The cluster also compacts automatically, by
   * age and by number of revisions.
   */
  compact(revision: number, options?: CallOptions): Promise<void>;

  /**
   * Acquires the lock with this name and returns a handle to it. It opens a new session for the
   * lock, so it excludes every other caller, including those in the same process. Waits in the
   * lock's queue unless `try` is set. `withLock` does the same around a function.
   *
   * Rejects with `locked` (with `try`), `lock-timeout` (with `wait`), or `session-expired`.
   *
   * @example
   * await using lock = await registry.acquire('jobs/nightly', { wait: '5s' });
   * await storage.write(report, { fencingToken: lock.token, signal: lock.signal });
   */
  acquire(name: Key, options?: AcquireOptions): Promise<Lock>;
  /**
   * Acquires a lock for one caller at a time, in this process as in others. The holder writes the
   * key of that name without a `session`. Give each `lock` one `unlock`, also after a loss. With
   * `session`, that session holds the lock for all its callers.
   *
   * Waits in the lock's queue unless `try` is set. Rejects with `locked` (with `try`),
   * `lock-timeout` (with `wait`), or `session-expired`. `Session.lock` has the details.
   *
   * @example
   * await registry.lock('config/rate', { wait: '5s' });
   * try {
   *   await registry.put('config/rate', '100');
   * } finally {
   *   await registry.unlock('config/rate');
   * }
   */
  lock(name: Key, options?: LockOptions): Promise<Lock>;
  /**
   * Ends this client's current hold from `lock` or from a put with `lock`. It never ends a hold of
   * `withLock` or `acquire`, or one in a session from `openSession`.
   *
   * Rejects with `not-held` if there is no such hold, or if this caller's `lock` has failed during
   * it. If the lock has passed on, it ends the hold, and rejects with `not-held` or
   * `session-expired`. If the cluster does not respond, it resolves, and the release goes on in the
   * background.
   */
  unlock(name: Key): Promise<void>;
  /**
   * Releases a lock, given the holder's session and token. Rejects with `not-held` when they do not
   * match. Given the handle of `lock` or `acquire`, it ends only that hold, and after a put with
   * `lock` only the hold of the puts. A function of `withLock` keeps the lock until it returns.
   */
  unlock(name: Key, lock: LockRef, options?: CallOptions): Promise<void>;
  /**
   * Runs `body` while holding the lock, then releases it. Opens a session for the call unless one
   * is given. Resolves or rejects as the body does. The call waits up to half a second for the
   * cluster to confirm the release, which then continues in the background.
   *
   * The body's `signal` aborts before the session can have expired, and when an operator breaks the
   * lock. The call then rejects with `session-expired` or `not-held` after the body has ended.
   *
   * @example
   * await registry.withLock('jobs/nightly', { wait: '5s' }, async ({ token, signal }) => {
   *   await runNightlyJob({ fencingToken: token, signal });
   * });
   */
  withLock<T>(name: Key, body: (lock: HeldLock) => Promise<T>): Promise<T>;
  /**
   * Runs `body` while holding several locks in one session. They are taken in sorted order, so two
   * lists cannot deadlock. If one cannot be taken, the others are released.
   */
  withLock<T>(names: readonly Key[], body: (locks: HeldLocks) => Promise<T>): Promise<T>;
  /** Takes several locks with the same options. `wait` limits the time for all together. */
  withLock<T>(
    names: readonly Key[],
    options: WithLockOptions,
    body: (locks: HeldLocks) => Promise<T>,
  ): Promise<T>;
  /** Takes one lock with options, such as `try` or `wait`. */
  withLock<T>(
    name: Key,
    options: WithLockOptions,
    body: (lock: HeldLock) => Promise<T>,
  ): Promise<T>;
  /**
   * Returns the queue of a lock, holders first. With `revision` it returns the queue at that time.
   */
  lockQueue(name: Key, options?: GetOptions): Promise<readonly LockQueueEntry[]>;
  /**
   * Returns the held locks in the order of their names: all of them, or the first `limit`. With
   * `revision` it lists the locks that were held then.
   */
  locks(options?: LocksOptions): Promise<LocksPage>;
  /**
   * Returns the election with this name, in which processes compete to be the leader; see
   * `Election`.
   * @example
   * const leadership = await registry.election('jobs/leader').campaign('10.0.0.7:8080');
   * await work({ fencingToken: leadership.token, signal: leadership.signal });
   * await leadership.resign();
   */
  election(name: Key): Election;
  /** Hash trees for comparing replicas. `verify` on a client or node does the whole comparison. */
  readonly hashTree: HashTree;
  /**
   * For operators: forcibly releases the lock of the holder with this token. The reason is recorded
   * in the history.
   */
  breakLock(name: Key, token: number, reason: string, options?: CallOptions): Promise<void>;
  /**
   * For operators: permanently removes a user-defined state machine with its state, timers and
   * pending effects. Keys that it has written are kept. Its name cannot be reused.
   *
   * Resolves once every reachable node has saved its state, so that it can be started without the
   * machine, or else at the timeout. Rejects with `no-such-machine` if the machine is not active.
   */
  dropMachine(name: string, options?: CallOptions): Promise<void>;
  /**
   * For operators, to recover from a leader whose clock was far ahead: resets the `date` of all
   * state machines to the current leader's clock. Schedules continue from there, so runs that fired
   * early fire again at their proper dates. Postponed timers are retried immediately. Rejects with
   * `invalid-argument` unless the clocks of the leader and of this process agree within a minute.
   */
  resetMachineDate(options?: CallOptions): Promise<void>;

  /**
   * Opens a table, creating it if it does not exist. A table never overwrites an entry. Its entries
   * can be tied to sessions by edges, which work like Erlang's links and monitors. See `EdgeType`
   * for what happens when the entry or the session ends, and `notices` for how a session is
   * notified.
   *
   * @example
   * const workers = await registry.table('workers');
   * await workers.storeConnect('link', session, 'worker/7', '10.0.0.7:80');
   * await workers.connect('monitor', 'self', 'worker/7');
   */
  table(name: Key, options?: TableOptions): Promise<Table>;
  /** Returns all open tables in the order of their names. */
  tables(options?: ReadOptions): Promise<readonly TableDetails[]>;
  /**
   * Yields one notice for each of a session's edges that ends. Without `session` it reads the
   * notices of the registry's own session, which traps exits. A session can have one consumer at a
   * time.
   *
   * @example
   * for await (const { connection, reason } of registry.notices()) {
   *   console.log(`${connection.key} is gone: ${reason.type}`);
   * }
   */
  notices(options?: NoticeOptions): Notices;

  /**
   * Opens a session: a lease that owns locks and ephemeral keys. When it ends, the locks are
   * released and the keys deleted.
   * @example
   * await using session = await registry.openSession({ ttl: '10s', label: 'worker 7' });
   * await registry.put('workers/7', 'up', { session, ephemeral: true });
   */
  openSession(options?: SessionOptions): Promise<Session>;
  /**
   * Ends a session, even one of another process, and removes everything it owns. Rejects with
   * `session-expired` if it has already ended.
   */
  closeSession(id: number, options?: CallOptions): Promise<void>;
  /**
   * Returns the open sessions in id order, or with `revision` those that were open then. Sessions
   * that ended before the responding node started or received a snapshot are missing: see
   * `Timeline.knownAfter`.
   */
  sessions(options?: SessionsOptions): Promise<readonly SessionDetails[]>;
  /**
   * Returns an open session with its remaining TTL and the names of its keys, or undefined if the
   * session is not open. This does not renew the session.
   *
   * @example
   * if (record.session !== undefined) {
   *   const session = await registry.session(record.session);
   *   console.log(session?.remainingMs, session?.keyNames);
   * }
   */
  session(id: number, options?: SessionKeysOptions): Promise<SessionWithKeys | undefined>;

  /**
   * Returns the range of the history, with conversions between dates, cluster time and revisions.
   *
   * @example
   * const timeline = await registry.timeline();
   * const revision = await timeline.revisionAt(new Date('2026-12-20T03:12:00'));
   * const { locks } = await registry.locks({ revision });
   */
  timeline(options?: ReadOptions): Promise<Timeline>;
  /**
   * Returns past changes to keys and locks, newest first: all of the history, or `limit` revisions.
   * Without a prefix it includes the entries of maps and tables.
   *
   * @example
   * const { revisions } = await registry.changes({ prefix: 'jobs/', limit: 20 });
   */
  changes(options?: ChangesOptions): Promise<ChangesPage>;
  /**
   * Returns the session that wrote each of these revisions, such as the `modRevision` of records.
   * An item is undefined if the write had no session, if the revision was compacted, or if the
   * responding node does not know the session.
   *
   * @example
   * const [author] = await registry.authors([record.modRevision]);
   * console.log(author?.client?.host);
   */
  authors(
    revisions: readonly number[],
    options?: ReadOptions,
  ): Promise<readonly (KnownSession | undefined)[]>;
  /**
   * Returns when each of these sessions got its lock, which is later than `sinceClusterTime` if it
   * had to wait. An item is undefined while the session waits, and if the responding node does not
   * know the date. A node knows the grants within its history, and those of present holders that it
   * has applied since its start or its last received snapshot.
   *
   * @example
   * const queue = await registry.lockQueue('orders');
   * const dates = await registry.grantDates(queue.map((one) => ({ ...one, name: 'orders' })));
   */
  grantDates(
    holders: readonly (LockRef & { readonly name: Key })[],
    options?: ReadOptions,
  ): Promise<readonly (Date | undefined)[]>;

  /**
   * Yields changes as they are committed, from now or from a given revision, until the watch is
   * closed. Throws `invalid-argument` at once for invalid options; the iteration throws all other
   * errors.
   * @example
   * for await (const event of registry.watch({ prefix: 'config/' })) {
   *   console.log(event.type, event.key, event.record.text());
   * }
   * @example
   * for await (const item of registry.watch({ prefix: 'jobs/', from, progress: true })) {
   *   if (item.type !== 'progress') await handle(item);
   *   if (item.type === 'progress' || item.last) await remember(item.revision + 1);
   * }
   */
  watch(options: WatchProgressOptions): Watch<WatchEvent | WatchProgress>;
  watch(options?: WatchOptions): Watch;
  /**
   * Returns a registry for values of one type. The codec checks and encodes a value before it is
   * sent, and decodes it when `data` is read.
   * @example
   * const users = registry.as(codecs.zod(z.object({ name: z.string() })));
   * await users.put('users/7', { name: 'Ada' });
   * const name = (await users.get('users/7'))?.data.name;
   */
  as<T>(codec: Codec<T>): TypedRegistry<T>;
  /** The limits of the cluster, which can be changed while it runs. */
  readonly limits: ClusterLimits;
  /** Access control: users, roles and their rights. */
  readonly access: ClusterAccess;
  /** Returns the latest revision. */
  revision(options?: ReadOptions): Promise<number>;
  /**
   * Ends the registry's own session and all waiting calls. Sessions opened with `openSession` are
   * no longer renewed and expire after their TTL. The registry of an embedded node is closed by the
   * node's `stop`.
   */
  close(): Promise<void>;
}
