import { SharedCall } from '../base/index.ts';
import type { StateReport } from '../protocol/index.ts';
import { ClientAccess } from './access/cluster-access.ts';
import type { ClusterAccess } from './api/access.ts';
import type { AnyMapOptions } from './api/any-map-options.ts';
import type { CallOptions, Codec, Duration, Key, Value } from './api/common.ts';
import type { Election } from './api/elections.ts';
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
} from './api/keys.ts';
import type { ChangesOptions, ChangesPage, KnownSession, Timeline } from './api/history.ts';
import type { ClusterLimits } from './api/limits.ts';
import type {
  AcquireOptions,
  Lock,
  LockOptions,
  LockQueueEntry,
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
import { ClientLimits } from './calls/cluster-limits.ts';
import { RegistryCalls } from './calls/registry-calls.ts';
import type { RunningFunctions } from './calls/running-functions.ts';
import { authors, changes } from './history/changes.ts';
import { compact } from './history/compact.ts';
import { timeline } from './history/timeline.ts';
import { hostOf, type ClientProcess } from './jobs/host.ts';
import { ClientJobs } from './jobs/jobs.ts';
import { allRecords, countKeys, getKey, listKeys } from './keys/key-reads.ts';
import { changeKey, putKey } from './keys/key-writes.ts';
import { type Link, statusIn } from './link/link.ts';
import type { MemberCalls } from './link/member-calls.ts';
import { RegistryElection } from './elections/election.ts';
import { takesNoFunction } from './locks/lock-errors.ts';
import { rejectArguments } from './transactions/builder-arguments.ts';
import { LockCalls } from './locks/lock-calls.ts';
import type { LockBody } from './locks/lock-list.ts';
import { grantDates } from './history/grants.ts';
import { listLocks, lockQueue } from './locks/lock-reads.ts';
import type { LockMistakes } from './locks/warnings.ts';
import { dropMachine } from './machines/drop-machine.ts';
import { machineCalls } from './machines/raw-machine.ts';
import { resetDate } from './machines/reset-date.ts';
import { Maps } from './maps/maps.ts';
import { ClientHashTree } from './verify/hash-tree.ts';
import { closeSession, listSessions } from './sessions/session-calls.ts';
import { SessionChoice } from './sessions/session-choice.ts';
import { sessionWithKeys } from './sessions/session-keys.ts';
import { Tables } from './tables/tables.ts';
import type { ClientEnvironment } from './time/environment.ts';
import { commitThrough } from './transactions/commit.ts';
import { compareAndSwap, deletePrefix, expire, increment } from './transactions/shortcuts.ts';
import { type Commit, transaction } from './transactions/transaction.ts';
import type { Change } from './transactions/update-queue.ts';
import { Updates } from './transactions/updates.ts';
import { encodeKey, withOwnBounds } from './values/records.ts';
import type { RegistrySettings } from './values/settings.ts';
import { CodecRegistry } from './values/typed-registry.ts';
import { watch } from './watches/open-watch.ts';
import { Candidates } from './elections/lead.ts';

/**
 * Implements `Registry` over a link, for embedded nodes and network clients. It only delegates:
 * each feature is implemented in the folder of that name.
 */
export class RegistryClient implements Registry {
  readonly hashTree: ClientHashTree;
  readonly limits: ClusterLimits;
  readonly access: ClusterAccess;
  /** See `HoldfastClient.jobs`. */
  readonly jobs: ClientJobs;
  readonly #calls: RegistryCalls;
  readonly #commit: Commit;
  readonly #updates: Updates;
  readonly candidates: Candidates;
  readonly #lockCalls: LockCalls;
  readonly #members: MemberCalls;
  readonly #tables: Tables;
  readonly #maps: Maps;
  readonly #closing = new SharedCall();

  constructor(
    link: Link,
    environment: ClientEnvironment,
    settings: RegistrySettings,
    members: MemberCalls,
    process?: ClientProcess,
  ) {
    const calls = new RegistryCalls(
      link,
      environment,
      settings,
      (own) => new SessionChoice(own, (name, options) => this.lock(name, options)),
    );
    this.#calls = calls;
    this.#members = members;
    this.limits = new ClientLimits(calls);
    this.access = new ClientAccess(calls);
    this.hashTree = new ClientHashTree(calls, members);
    this.candidates = new Candidates(calls, process?.isService === true);
    this.#lockCalls = new LockCalls(calls);
    this.#commit = commitThrough(calls, this.#lockCalls.fences);
    this.#updates = new Updates(calls, this.#commit, (name, waitMs, ttlMs) =>
      this.#lockCalls.takeTurn(name, waitMs, ttlMs),
    );
    this.#tables = new Tables(calls);
    this.#maps = new Maps(calls);
    this.jobs = new ClientJobs(hostOf(calls, process));
  }

  /** See `HoldfastClient.machine`. */
  machine<Calls>(definition: NamedMachine<Calls>): Calls {
    return machineCalls(this.#calls, definition);
  }

  get(key: Key, options: GetOptions = {}): Promise<RegistryRecord | undefined> {
    return getKey(this.#calls, key, options);
  }

  put(key: Key, value: Value | object, options: PutOptions = {}): Promise<RegistryRecord> {
    return (
      this.#calls.rejection(options) ?? putKey(this.#calls, key, value, options, this.#lockCalls)
    );
  }

  delete(key: Key, options: WriteOptions = {}): Promise<RegistryRecord | undefined> {
    return (
      this.#calls.rejection(options) ??
      changeKey(this.#calls, 'delete', key, options, this.#lockCalls)
    );
  }

  expire(key: Key, ttl: Duration, options: WriteOptions = {}): Promise<boolean> {
    return (
      this.#calls.rejection(options) ??
      expire(this.#commit, this.#calls.link.level ?? 0, key, ttl, options)
    );
  }

  persist(key: Key, options: WriteOptions = {}): Promise<RegistryRecord | undefined> {
    return (
      this.#calls.rejection(options) ??
      changeKey(this.#calls, 'persist', key, options, this.#lockCalls)
    );
  }

  removeTtl(key: Key, options?: WriteOptions): Promise<RegistryRecord | undefined> {
    return this.persist(key, options);
  }

  list(options: ListOptions = {}): Promise<ListPage> {
    return listKeys(this.#calls, options);
  }

  records(options: ListOptions = {}): AsyncGenerator<RegistryRecord> {
    return allRecords(this.#calls, withOwnBounds(options));
  }

  count(options: CountOptions = {}): Promise<number> {
    return countKeys(this.#calls, options);
  }

  txn(...none: readonly never[]): Transaction<[], []> {
    rejectArguments('txn', none);
    return transaction(this.#commit, (options) => this.#calls.rejection(options));
  }

  compareAndSwap(
    key: Key,
    expected: Expected,
    value: Value | object,
    options: SwapOptions = {},
  ): Promise<SwapOutcome> {
    return (
      this.#calls.rejection(options) ?? compareAndSwap(this.#commit, key, expected, value, options)
    );
  }

  putIfAbsent(key: Key, value: Value | object, options: SwapOptions = {}): Promise<SwapOutcome> {
    return (
      this.#calls.rejection(options) ?? compareAndSwap(this.#commit, key, undefined, value, options)
    );
  }

  increment(key: Key, by = 1, options: IncrementOptions = {}): Promise<number> {
    return (
      this.#calls.rejection(options) ??
      increment(this.#commit, this.#calls.link.level ?? 0, key, by, options)
    );
  }

  update(key: Key, change: Change, options: UpdateOptions = {}): Promise<RegistryRecord> {
    // The interface says when the record may be absent.
    return this.#updates.update(key, change, options) as Promise<RegistryRecord>;
  }

  deletePrefix(prefix: Key, options: WriteOptions = {}): Promise<number> {
    return this.#calls.rejection(options) ?? deletePrefix(this.#commit, prefix, options);
  }

  compact(revision: number, options?: CallOptions): Promise<void> {
    return compact(this.#calls, revision, options);
  }

  lock(name: Key, options: LockOptions = {}, body?: never): Promise<Lock> {
    if (typeof body === 'function') return Promise.reject(takesNoFunction('lock'));
    return this.#lockCalls.lock(name, options);
  }

  acquire(name: Key, options: AcquireOptions = {}, body?: never): Promise<Lock> {
    if (typeof body === 'function') return Promise.reject(takesNoFunction('acquire'));
    return this.#lockCalls.rejection(name, options) ?? this.#lockCalls.acquire(name, options);
  }

  unlock(
    name: Key,
    ...rest: [] | [lock: LockRef, options?: CallOptions | undefined]
  ): Promise<void> {
    // An undefined `lock`, as after a failed `acquire`, must not end the hold of another caller.
    if (rest.length === 0) return this.#lockCalls.unlockOwn(name);
    return this.#lockCalls.unlock(name, ...rest);
  }

  withLock<T>(
    name: Key | readonly Key[],
    options: WithLockOptions | LockBody<T>,
    body?: LockBody<T>,
  ): Promise<T> {
    // Options after the function are rejected, since ignoring them would drop a `try` silently.
    if (typeof options === 'function')
      return this.withLock(name, {}, body === undefined ? options : undefined);
    return (
      this.#lockCalls.rejection(name, options) ?? this.#lockCalls.withLock(name, options, body)
    );
  }

  breakLock(name: Key, token: number, reason: string, options?: CallOptions): Promise<void> {
    return this.#lockCalls.breakLock(name, token, reason, options);
  }

  lockQueue(name: Key, options: GetOptions = {}): Promise<readonly LockQueueEntry[]> {
    return lockQueue(this.#calls, name, options);
  }

  locks(options: LocksOptions = {}): Promise<LocksPage> {
    return listLocks(this.#calls, options);
  }

  election(name: Key): Election {
    encodeKey(name, 'name');
    return new RegistryElection(this, this.#calls, this.#lockCalls, this.candidates, name);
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

  closeSession(id: number, options?: CallOptions): Promise<void> {
    return closeSession(this.#calls, id, options);
  }

  sessions(options: SessionsOptions = {}): Promise<readonly SessionDetails[]> {
    return listSessions(this.#calls, options);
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

  grantDates(
    holders: Parameters<Registry['grantDates']>[0],
    options: ReadOptions = {},
  ): Promise<readonly (Date | undefined)[]> {
    return grantDates(this.#calls, holders, options);
  }

  watch(options: WatchProgressOptions): Watch<WatchEvent | WatchProgress>;
  watch(options?: WatchOptions): Watch;
  watch(
    options: WatchOptions | WatchProgressOptions = {},
  ): Watch | Watch<WatchEvent | WatchProgress> {
    return watch(this.#calls, options);
  }

  as<T>(codec: Codec<T>): TypedRegistry<T> {
    return new CodecRegistry(this, codec);
  }

  revision(options: ReadOptions = {}): Promise<number> {
    return this.#calls.revision(options);
  }

  lockMistakes(): LockMistakes {
    return this.#lockCalls.mistakes();
  }

  /** Resolves to the bytes that the state takes and may take, if a node reports a limit. */
  async stateUse(): Promise<StateReport | undefined> {
    const call = { repeatable: true, deadline: this.#calls.deadline(undefined) };
    return statusIn(await this.#calls.link.call({ ...call, request: { type: 'status' } })).state;
  }

  get functions(): RunningFunctions {
    return this.#calls.functions;
  }

  close(): Promise<void> {
    return this.#closing.run(() => this.#close());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    // Jobs drain first, since their handlers may hold locks.
    const jobs = this.jobs.stop();
    if (this.jobs.worker.drainMs !== undefined) await jobs;
    const { functions, sessions } = this.#calls;
    // Await only if needed: meanwhile the registry accepts calls, which those functions may make.
    if (functions.isDraining) await functions.finishDrain();
    functions.stop();
    this.#lockCalls.abort();
    if (functions.holdLocks) {
      for (const session of await functions.abandon()) sessions.leaveToCluster(session);
    }
    this.#updates.close();
    this.#maps.close();
    this.#tables.close();
    await sessions.close(this.#lockCalls.close());
    this.#members.close();
    this.#calls.link.close();
  }
}
