import { HoldfastError } from '../base/index.ts';
import type {
  ByteString,
  FencingToken,
  RangeQuery,
  Revision,
  SessionId,
} from '../registry/language/index.ts';
import { MAX_LABEL_LENGTH, SessionChoice } from './sessions/session-choice.ts';
import { ClientAccess } from './access/cluster-access.ts';
import { sessionDetails } from './sessions/session-details.ts';
import { sessionWithKeys } from './sessions/session-keys.ts';
import { openWatch } from './watches/open-watch.ts';
import { lockDetails, lockPlace, lockRequest } from './locks/lock-values.ts';
import { knownOptions } from './values/option-names.ts';
import { consistencyOf, wholeNumber } from './values/arguments.ts';
import { ClientLimits } from './calls/cluster-limits.ts';
import {
  viewToReadRecord,
  encodeKey,
  encodeValue,
  pageRange,
  textOf,
  withOwnPrefix,
} from './values/records.ts';
import { RegistryElection } from './locks/election.ts';
import type { ClientEnvironment } from './time/environment.ts';
import { ClientHashTree } from './replicas/hash-tree.ts';
import type { Link } from './link/link.ts';
import type { MemberCalls } from './link/member-calls.ts';
import { AcquiredLock } from './locks/acquired-lock.ts';
import { Locks, runHolding } from './locks/locks.ts';
import { dropMachine } from './machines/drop-machine.ts';
import { resetDate } from './machines/reset-date.ts';
import { machineCalls } from './machines/raw-machine.ts';
import { Maps } from './maps/maps.ts';
import { type RegistrySettings, ttlOf } from './values/settings.ts';
import {
  allRecords,
  openSessions,
  countAll,
  countQuery,
  foundRecord,
  getQuery,
  listQuery,
  putRecord,
  readPage,
  wholeQueue,
} from './calls/reads.ts';
import { authors, changes } from './history/changes.ts';
import { locksAt, queueAt, revisionIn, sessionsAt } from './history/past-reads.ts';
import { timeline } from './history/timeline.ts';
import { compareAndSwap, deletePrefix, increment } from './transactions/shortcuts.ts';
import { type Commit, transaction } from './transactions/transaction.ts';
import { Tables } from './tables/tables.ts';
import { CodecRegistry } from './values/typed-registry.ts';
import { appendEvents, appendEventsAndProgress, watchSubject } from './watches/watch-request.ts';
import type { ClusterAccess } from './api/access.ts';
import type { AnyMapOptions } from './api/any-map-options.ts';
import type { CallOptions, Codec, Key, Value } from './api/common.ts';
import type { Election } from './api/elections.ts';
import type {
  CountOptions,
  GetOptions,
  ListOptions,
  ListPage,
  LockRef,
  PutOptions,
  ReadOptions,
  RegistryRecord,
  WriteOptions,
} from './api/keys.ts';
import type { ChangesOptions, ChangesPage, KnownSession, Timeline } from './api/history.ts';
import type { ClusterLimits } from './api/limits.ts';
import type {
  AcquireOptions,
  HeldLock,
  Lock,
  LockOptions,
  LockPlace,
  LocksOptions,
  LocksPage,
  WithLockOptions,
} from './api/locks.ts';
import type { NamedMachine } from './api/machines.ts';
import type { MapDetails, RawMap } from './api/maps.ts';
import type { NoticeOptions, Notices } from './api/notices.ts';
import type { Registry } from './api/registry.ts';
import type { Session, SessionDetails, SessionOptions } from './api/sessions.ts';
import type { SessionKeysOptions, SessionsOptions, SessionWithKeys } from './api/session-list.ts';
import type { Table, TableDetails, TableOptions } from './api/tables.ts';
import type { Expected, SwapOptions, SwapOutcome, Transaction } from './api/transactions.ts';
import type { TypedRegistry } from './api/typed-registry.ts';
import type {
  Watch,
  WatchEvent,
  WatchOptions,
  WatchProgress,
  WatchProgressOptions,
} from './api/watches.ts';
import { type ActingSession, NO_SESSION } from './calls/acting-session.ts';
import { answerOf, type QueryAnswer } from './calls/answers.ts';
import { RegistryCalls } from './calls/registry-calls.ts';
import { settledWithin } from './time/waiting.ts';

/** How long `withLock` waits for the release of its lock. */
const RELEASE_MS = 500;

const sessionsOf = (calls: RegistryCalls): SessionChoice => new SessionChoice(calls);

/** Implements `Registry` over a link, for embedded nodes and network clients. */
export class RegistryClient implements Registry {
  readonly hashTree: ClientHashTree;
  readonly limits: ClusterLimits;
  readonly access: ClusterAccess;
  readonly #calls: RegistryCalls;
  readonly #locks: Locks;
  readonly #members: MemberCalls;
  readonly #tables: Tables;
  readonly #maps: Maps;
  #closing: Promise<void> | undefined = undefined;

  constructor(
    link: Link,
    environment: ClientEnvironment,
    settings: RegistrySettings,
    members: MemberCalls,
  ) {
    const calls = new RegistryCalls(link, environment, settings, sessionsOf);
    this.#calls = calls;
    this.#members = members;
    this.limits = new ClientLimits(calls);
    this.access = new ClientAccess(calls);
    this.hashTree = new ClientHashTree(calls, members);
    this.#locks = new Locks(calls);
    this.#tables = new Tables(calls);
    this.#maps = new Maps(calls);
  }

  /** See `HoldfastClient.machine`. */
  machine<Calls>(definition: NamedMachine<Calls>): Calls {
    return machineCalls(this.#calls, definition);
  }

  get(key: Key, options: GetOptions = {}): Promise<RegistryRecord | undefined> {
    try {
      const query = getQuery(encodeKey(key), wholeNumber(options.revision ?? 0, 'revision'));
      const deadline = this.#calls.deadline(options, 'get');
      return this.#calls.queryFor(query, consistencyOf(options), deadline, foundRecord);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  put(key: Key, value: Value, options: PutOptions = {}): Promise<RegistryRecord> {
    try {
      const command = {
        type: 'put',
        key: encodeKey(key),
        value: encodeValue(value),
        ttlMs: ttlOf(options) ?? this.#calls.settings.defaultTtlMs,
        ephemeral: options.ephemeral === true,
        lock: options.lock === true,
      } as const;
      const deadline = this.#calls.deadline(options, 'put');
      const needsSession = command.ephemeral || command.lock;
      const { session } = options;
      return this.#calls.proposeFor(command, session, deadline, needsSession, putRecord);
    } catch (error) {
      return Promise.reject(error);
    }
  }

  delete(key: Key, options: WriteOptions = {}): Promise<RegistryRecord | undefined> {
    return this.#changeKey('delete', key, options);
  }

  persist(key: Key, options: WriteOptions = {}): Promise<RegistryRecord | undefined> {
    return this.#changeKey('persist', key, options);
  }

  async list(options: ListOptions = {}): Promise<ListPage> {
    const isEmpty = options.limit === 0;
    // In the protocol, 0 stands for no limit.
    const query = listQuery(isEmpty ? { ...options, limit: 1 } : options);
    const deadline = this.#calls.deadline(options, 'list');
    const ask = (part: RangeQuery): Promise<QueryAnswer> =>
      this.#calls.query(part, consistencyOf(options), deadline);
    const { views, revision, time, more } = await readPage(query, ask);
    const records = views
      .map((view) => viewToReadRecord(view, time))
      .filter((record) => record !== undefined);
    return isEmpty
      ? { records: [], revision, more: records.length > 0 }
      : { records, revision, more };
  }

  records(options: Omit<ListOptions, 'after'> = {}): AsyncGenerator<RegistryRecord> {
    return allRecords((page) => this.list(page), withOwnPrefix(options));
  }

  async count(options: CountOptions = {}): Promise<number> {
    const query = countQuery(options);
    const deadline = this.#calls.deadline(options, 'count');
    return countAll(query, (part) => this.#calls.query(part, consistencyOf(options), deadline));
  }

  txn(): Transaction<[], []> {
    return transaction(this.#commit);
  }

  compareAndSwap(
    key: Key,
    expected: Expected,
    value: Value,
    options: SwapOptions = {},
  ): Promise<SwapOutcome> {
    return compareAndSwap(this.#commit, key, expected, value, options);
  }

  putIfAbsent(key: Key, value: Value, options: SwapOptions = {}): Promise<SwapOutcome> {
    return compareAndSwap(this.#commit, key, undefined, value, options);
  }

  increment(key: Key, by = 1, options: WriteOptions = {}): Promise<number> {
    return increment(this.#commit, key, by, options);
  }

  deletePrefix(prefix: Key, options: WriteOptions = {}): Promise<number> {
    return deletePrefix(this.#commit, prefix, options);
  }

  async compact(revision: number, options?: CallOptions): Promise<void> {
    const whole = wholeNumber(revision, 'revision') as Revision;
    const deadline = this.#calls.deadline(options, 'call');
    const command = { type: 'compact', revision: whole } as const;
    await this.#calls.propose(command, undefined, deadline, false);
  }

  async lock(name: Key, options: LockOptions = {}): Promise<Lock> {
    const key = encodeKey(name, 'name');
    const request = lockRequest(options);
    const acting = await this.#calls.sessions.sessionFor(
      options.session,
      this.#calls.deadline(options, 'lock'),
      true,
    );
    return (await this.#locks.lock(key, acting, request)).watched();
  }

  async acquire(name: Key, options: AcquireOptions = {}): Promise<Lock> {
    knownOptions('acquire', options);
    const key = encodeKey(name, 'name');
    const request = lockRequest(options);
    const session = await this.#openLockSession(key, options);
    try {
      return new AcquiredLock(await this.#locks.lock(key, session, request), session);
    } catch (error) {
      await session[Symbol.asyncDispose]();
      throw error;
    }
  }

  async unlock(name: Key, lock: LockRef, options?: CallOptions): Promise<void> {
    const key = encodeKey(name, 'name');
    const session = wholeNumber(lock.session, 'session') as SessionId;
    const token = wholeNumber(lock.token, 'token') as FencingToken;
    const acting = await this.#calls.sessions.sessionFor(
      undefined,
      this.#calls.deadline(options, 'call'),
      false,
    );
    await this.#locks.unlock({ name: key, session, token }, acting, options);
  }

  async withLock<T>(
    name: Key,
    options: WithLockOptions,
    body: (lock: HeldLock) => Promise<T>,
  ): Promise<T> {
    if (typeof body !== 'function') {
      const example = "withLock('jobs/nightly', {}, async ({ signal }) => { ... })";
      throw new HoldfastError('invalid-argument', `withLock needs a function: ${example}`);
    }
    knownOptions('withLock', options);
    const key = encodeKey(name, 'name');
    const request = lockRequest(options);
    if (options.session !== undefined) {
      const acting = await this.#calls.sessions.sessionFor(
        options.session,
        this.#calls.deadline(options),
        true,
      );
      const lock = await this.#locks.lock(key, acting, request);
      try {
        return await runHolding(lock, acting, body);
      } finally {
        await this.#soon(lock[Symbol.asyncDispose]());
      }
    }
    const session = await this.#openLockSession(key, options);
    try {
      const lock = await this.#locks.lock(key, session, request);
      try {
        return await runHolding(lock, session, body);
      } finally {
        lock.forget();
      }
    } finally {
      await this.#soon(session[Symbol.asyncDispose]());
    }
  }

  /**
   * Waits for the release of a lock, which takes a moment. If the cluster does not answer, the
   * release goes on in the background, and the lock ends with its session at the latest.
   */
  #soon(release: PromiseLike<void>): Promise<void> {
    return settledWithin(release, RELEASE_MS, this.#calls.environment);
  }

  #openLockSession(
    name: ByteString,
    { ttl, timeout, signal }: AcquireOptions,
  ): Promise<Session & ActingSession> {
    const label = `lock ${textOf(name)}`.slice(0, MAX_LABEL_LENGTH);
    return this.#calls.sessions.open({
      label,
      ...(ttl === undefined ? {} : { ttl }),
      ...(timeout === undefined ? {} : { timeout }),
      ...(signal === undefined ? {} : { signal }),
    });
  }

  async lockQueue(name: Key, options: GetOptions = {}): Promise<readonly LockPlace[]> {
    const key = encodeKey(name, 'name');
    const deadline = this.#calls.deadline(options, 'readAt');
    const revision = revisionIn(options);
    const { queue, time } =
      revision === 0
        ? await wholeQueue(this.#calls, key, consistencyOf(options), deadline)
        : await queueAt(this.#calls, key, revision, options, deadline);
    return queue.map((entry) => lockPlace(entry, time));
  }

  async locks(options: LocksOptions = {}): Promise<LocksPage> {
    const limit = wholeNumber(options.limit ?? 0, 'limit');
    const range = { ...pageRange(options), limit };
    const deadline = this.#calls.deadline(options, 'locks');
    const asked = revisionIn(options);
    const { locks, revision, more, time } =
      asked === 0
        ? answerOf(
            await this.#calls.query({ type: 'locks', ...range }, consistencyOf(options), deadline),
            'locks',
          )
        : await locksAt(this.#calls, { ...range, revision: asked }, options, deadline);
    return { locks: locks.map((info) => lockDetails(info, time)), revision, more };
  }

  election(name: Key): Election {
    encodeKey(name, 'name');
    return new RegistryElection(this, this.#calls, this.#locks, name);
  }

  async breakLock(name: Key, token: number, reason: string, options?: CallOptions): Promise<void> {
    await this.#locks.break(encodeKey(name, 'name'), wholeNumber(token, 'token'), reason, options);
  }

  async dropMachine(name: string, options?: CallOptions): Promise<void> {
    await dropMachine(this.#calls, this.#members, name, options);
  }

  resetMachineDate(options?: CallOptions): Promise<void> {
    return resetDate(this.#calls, options);
  }

  readonly map: Registry['map'] = <Out, In>(name: string, options?: AnyMapOptions) =>
    this.#maps.open<Out, In>(name, options ?? {});

  rawMap(name: string): RawMap {
    return this.#maps.raw(name);
  }

  maps(options: ReadOptions = {}): Promise<readonly MapDetails[]> {
    return this.#maps.list(options);
  }

  table(name: Key, options: TableOptions = {}): Promise<Table> {
    return this.#tables.open(name, options);
  }

  tables(options: ReadOptions = {}): Promise<readonly TableDetails[]> {
    return this.#tables.list(options);
  }

  notices(options: NoticeOptions = {}): Notices {
    return this.#tables.notices(options);
  }

  openSession(options: SessionOptions = {}): Promise<Session> {
    return this.#calls.sessions.open(options);
  }

  async closeSession(id: number, options?: CallOptions): Promise<void> {
    const session = wholeNumber(id, 'session') as SessionId;
    const command = { type: 'closeSession', session } as const;
    await this.#calls.proposeAs(command, NO_SESSION, this.#calls.deadline(options, 'call'), true);
  }

  async sessions(options: SessionsOptions = {}): Promise<readonly SessionDetails[]> {
    const deadline = this.#calls.deadline(options, 'sessions');
    const revision = revisionIn(options);
    const { after = 0, limit = 0 } = options;
    const range = { after: wholeNumber(after, 'after'), limit: wholeNumber(limit, 'limit') };
    if (revision !== 0) return sessionsAt(this.#calls, revision, range, options, deadline);
    const found = await openSessions(this.#calls, range, consistencyOf(options), deadline);
    return found.map(sessionDetails);
  }

  session(id: number, options: SessionKeysOptions = {}): Promise<SessionWithKeys | undefined> {
    return sessionWithKeys(this.#calls, id, options);
  }

  timeline(options: ReadOptions = {}): Promise<Timeline> {
    return timeline(this.#calls, options);
  }

  changes(options: ChangesOptions = {}): Promise<ChangesPage> {
    return changes(this.#calls, options);
  }

  authors(
    revisions: readonly number[],
    options: ReadOptions = {},
  ): Promise<readonly (KnownSession | undefined)[]> {
    return authors(this.#calls, revisions, options);
  }

  watch(options: WatchProgressOptions): Watch<WatchEvent | WatchProgress>;
  watch(options?: WatchOptions): Watch;
  watch(
    options: WatchOptions | WatchProgressOptions = {},
  ): Watch | Watch<WatchEvent | WatchProgress> {
    const { from, ...subject } = watchSubject(options);
    return options.progress === true
      ? openWatch(this.#calls, subject, from, options.signal, appendEventsAndProgress)
      : openWatch(this.#calls, subject, from, options.signal, appendEvents);
  }

  as<T>(codec: Codec<T>): TypedRegistry<T> {
    return new CodecRegistry(this, codec);
  }

  revision(options: ReadOptions = {}): Promise<number> {
    return this.#calls.revision(options);
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    this.#locks.close();
    this.#maps.close();
    this.#tables.close();
    await this.#calls.sessions.close();
    this.#members.close();
    this.#calls.link.close();
  }

  readonly #commit: Commit = async (encode, needsSession, options) => {
    const command = encode(this.#calls.settings.defaultTtlMs);
    const deadline = this.#calls.deadline(options);
    const { session } = options;
    const { result } = await this.#calls.propose(command, session, deadline, needsSession);
    return answerOf(result, 'txn');
  };

  async #changeKey(
    type: 'delete' | 'persist',
    key: Key,
    options: WriteOptions,
  ): Promise<RegistryRecord | undefined> {
    const command = { type, key: encodeKey(key) } as const;
    const deadline = this.#calls.deadline(options, 'write');
    try {
      const { result } = await this.#calls.propose(command, options.session, deadline, false);
      return viewToReadRecord(answerOf(result, 'key').view);
    } catch (error) {
      if (error instanceof HoldfastError && error.code === 'not-found') return undefined;
      throw error;
    }
  }
}
