import { finish, FIRST_LEVEL, type StateEntry } from '../base/index.ts';
import { EntryApplier } from './entry-applier.ts';
import { checkNotDiverged } from './commands/machines.ts';
import { machineOfEvents } from './schema/reserved-keys.ts';
import { skippedEntries } from './commands/skips.ts';
import { checkBounds, checkLockName } from './queries/key-limits.ts';
import type { HostedMachine, HostedVersions, MachineSize } from './hosted-machines.ts';
import { HostedMachines } from './hosted-machines.ts';
import { raiseLevel } from './level-upgrade.ts';
import { writeQueryResponse } from './schema/codec/query-response.ts';
import { commandsInBatch } from './schema/codec/command.ts';
import { atLevel } from './schema/codec/error-fields.ts';
import { withoutLogin } from './schema/codec/login.ts';
import type { EventsSince } from './store/history.ts';
import type { Session, SessionTable } from './store/session-table.ts';
import { RegistryLeaderSide } from './leader/leader-side.ts';
import { standingOf } from './queries/locks.ts';
import { RangeReader } from './queries/range-reader.ts';
import { parseQueueKey } from './schema/lock-queue-keys.ts';
import { INITIAL_LIMITS, type RegistryLimits } from './schema/cluster-limits.ts';
import { limitsAt, limitsText, resolveLimits } from './schema/limits.ts';
import { runQuery } from './query.ts';
import { checkItems } from './parse-command.ts';
import { beginningAt } from './snapshot/seed.ts';
import { drain, SnapshotReader } from './snapshot/snapshot-reader.ts';
import { OpenSnapshots } from './snapshot/open-snapshots.ts';
import { toAsyncIterable, writeInPlace, writeSnapshot } from './snapshot/snapshot-writer.ts';
import type { LoginExpiryDates } from './store/login-expiry-dates.ts';
import type { LeaderDates } from './store/leader-dates.ts';
import { ResultPool } from './result-pool.ts';
import type { LimitedUse } from './store/quota-tallies.ts';
import { NODE, type Rights } from './store/rights.ts';
import { RegistryState, type WallClock } from './state.ts';
import type { LargeRevision, RegistryContext } from './node-contract.ts';
import type { RegistryCounts, RegistryOptions } from './node-contract.ts';
import type { Steps } from './steps.ts';
import type { QueryResponse } from './schema/query-types.ts';
import type {
  FencingToken,
  KeyRange,
  QueueEntryRef,
  LockStanding,
  RegistryError,
  RevisionEvents,
} from './schema/types.ts';
import { NO_SESSION, type ByteString, type Revision, type SessionId } from './schema/basics.ts';

/** The bytes that the hash tree hashes in one call of `treeWork`. */
const TREE_SLICE_BYTES = 128 * 1024;
/** The number of changes that each call of `freeMemory` cleans up. */
const CLEANUP_BATCH = 1024;

/**
 * The locking registry as a deterministic state machine. It structurally matches the node's
 * `StateMachine`. Commands, results, queries and responses are bytes; see the codecs.
 */
export class RegistryStateMachine {
  readonly leaderSide: RegistryLeaderSide;
  /** See `StateMachine.joinedIn`. */
  readonly joinedIn: typeof commandsInBatch = commandsInBatch;
  readonly sentAs: typeof withoutLogin = withoutLogin;
  /**
   * The limits in this node's options, as release 0.1.0 reports them. That release rejects nodes
   * that report different limits.
   */
  readonly configuration: string;
  /**
   * The limits in this node's options, as reported to releases after 0.1.0. Those take the limits
   * from the log, so two nodes' options may differ.
   */
  readonly proposedConfiguration: string;
  #state: RegistryState;
  readonly #pool = new ResultPool();
  readonly #snapshots = new OpenSnapshots();
  #treeListener: (() => void) | undefined;
  #decisionListener: (token: FencingToken | undefined) => void = () => undefined;
  /** The last revision that was handed to watches by `takeEvents` or `takeLarge`, or skipped. */
  #taken: Revision;
  #entries: EntryApplier;

  /** Throws a `RangeError` when a limit is invalid. */
  constructor({ limits = {}, machines, observer }: RegistryOptions = {}) {
    this.proposedConfiguration = limitsText(resolveLimits(limits));
    this.configuration = limitsText(limitsAt(FIRST_LEVEL, limits));
    const hosted = new HostedMachines(machines);
    hosted.observer = observer;
    this.#state = new RegistryState(INITIAL_LIMITS, undefined, undefined, undefined, hosted);
    this.#taken = this.#state.store.revision;
    this.#pinUnreadEvents(this.#state);
    this.leaderSide = new RegistryLeaderSide(() => this.#state, limits);
    this.#entries = new EntryApplier(this.#state, this.#pool, this.leaderSide.leases);
  }

  /**
   * Pins history until `takeEvents` has returned it, so that a watch that keeps up misses no event.
   * `historyRevisions` and the memory limit still bound the pinned history.
   */
  #pinUnreadEvents(state: RegistryState): void {
    const kept = (): Revision =>
      state.budget.hasMuchGarbage
        ? state.store.revision
        : (Math.max(this.#taken, state.store.revision - state.limits.historyRevisions) as Revision);
    state.compaction.pin({
      get compactRevision(): Revision {
        return kept();
      },
    });
  }

  /**
   * False while a command is unfinished. The state is then partly updated, and must not be queried
   * or snapshotted.
   */
  get isWhole(): boolean {
    return this.#entries.isWhole;
  }

  /** The latest revision. */
  get revision(): Revision {
    return this.#entries.revision;
  }

  /** Cluster time in ms of the last applied entry. */
  get time(): number {
    return this.#state.store.time;
  }

  /** The entries of hosted machines, for `verify`. Keys are compared by hash trees instead. */
  entriesToCompare(): Iterable<StateEntry> {
    return this.#state.machines.entries();
  }

  /**
   * The approximate size of a snapshot taken now, history included. It depends on the state alone.
   */
  get snapshotBytes(): number {
    return this.#state.snapshotBytes;
  }

  /**
   * The approximate bytes of memory that all changes so far have allocated. The counter only grows,
   * until a restore resets it.
   */
  get changedBytes(): number {
    return this.#state.compaction.changedBytes;
  }

  /** Frees some compacted history. Applying a command does so too, but the log may be idle. */
  freeMemory(): void {
    if (this.isWhole) this.#state.compaction.clean(CLEANUP_BATCH);
  }

  /** The approximate memory that the state takes; see `StateMachine.memory`. */
  get memory(): { readonly heapBytes: number; readonly valueBytes: number } {
    return this.#state.memory;
  }

  /** The bytes left below the replicated memory limit; the same on every replica. */
  get freeBytes(): number {
    return this.#state.budget.freeBytes();
  }

  /** The oldest revision that can be read. A watch can begin after it. */
  get compactRevision(): Revision {
    return this.#state.compaction.compactRevision;
  }

  /** The revision to which a client that manages history has compacted it; 0 if none has. */
  get takeoverRevision(): number {
    return this.#state.compaction.takeover.revision;
  }

  /** The current numbers of keys, sessions, held locks and lock waiters, for monitoring. */
  get counts(): RegistryCounts {
    return this.#entries.counts;
  }

  /** The sizes of the hosted state machines. */
  get machineSizes(): readonly MachineSize[] {
    const { machines: hosted, store } = this.#state;
    return hosted.sizes(store);
  }

  /** The cluster's level at the last applied entry. */
  get level(): number {
    return this.#state.level;
  }

  /** See `StateMachine.machines`. */
  get machines(): HostedVersions {
    return this.#state.machines.versions;
  }

  /** Whether this replica serves the machine: false once it has diverged from the leader. */
  serves(machine: ByteString): boolean {
    return !this.#state.machines.digests.diverged.has(machine);
  }

  /** See `StateMachine.permissionsRevision`. */
  get permissionsRevision(): number {
    return this.#state.rights.at;
  }

  /** See `StateMachine.isSuspect`. */
  get isSuspect(): boolean {
    return this.#state.machines.digests.diverged.size > 0;
  }

  /** See `StateMachine.skippedEntries`. */
  get skippedEntries(): readonly string[] {
    return skippedEntries(this.#state);
  }

  /** Looks up one of the `machines` that were passed to the constructor. */
  machineOf(name: ByteString): HostedMachine | undefined {
    return this.#state.machines.known.get(name);
  }

  /** The permissions as of the last applied command. */
  get rights(): Rights {
    return this.#state.rights;
  }

  /** The wall-clock dates at which logins expire. */
  get loginExpiry(): Pick<LoginExpiryDates, 'dateOf' | 'sorted'> {
    return this.#state.loginExpiry;
  }

  /** The current usage of quotas, and each user's session count. */
  get use(): LimitedUse {
    return this.#state.store;
  }

  /** The active limits. */
  get limits(): RegistryLimits {
    return this.#state.limits;
  }

  /**
   * Applies an encoded command and returns the result for `decodeResult`. A rejection is returned
   * as a result. Any error that this throws must stop the replica.
   */
  apply(command: Uint8Array, context: RegistryContext): Uint8Array {
    const applied = this.applyInSteps(command, context, true);
    return applied instanceof Uint8Array ? applied : finish(applied);
  }

  /**
   * Like `apply`, but returns the remaining steps of a long-running command. The result is empty
   * unless `isNeeded`.
   */
  applyInSteps(
    command: Uint8Array,
    context: RegistryContext,
    isNeeded: boolean,
  ): Uint8Array | Steps<Uint8Array> {
    return this.#entries.apply(command, context, isNeeded);
  }

  /** Sets the wall clock that dates past revisions in query responses. */
  datedBy(clock: WallClock): void {
    this.#state.clock = clock;
  }

  get dates(): LeaderDates {
    return this.#state.dates;
  }

  /** See `StateMachine.levelRaised`. */
  levelRaised(level: number, { index, time }: RegistryContext): void {
    const state = this.#state;
    // After a start or a restore, the node announces a level that the state may already have.
    if (level <= state.level) return;
    state.store.time = Math.max(state.store.time, Math.floor(time));
    state.store.index = index;
    state.store.actor = NO_SESSION;
    raiseLevel(state, level);
  }

  /** Runs an encoded query and returns an encoded `QueryResponse`, which may be an error. */
  query(request: Uint8Array, login: number = NODE): Uint8Array {
    return finish(this.#querySteps(request, login));
  }

  /**
   * Like `query`, but returns a generator for a query that needs several steps. That generator
   * starts over, so it holds no memory until it runs. Steps must run between commands, never during
   * an unfinished one. A caller that abandons the generator must call `return`.
   */
  queryInSteps(request: Uint8Array, login: number): Uint8Array | Steps<Uint8Array> {
    const response = runQuery(this.#state, this.leaderSide.leases, request, login);
    if ('type' in response) return this.#encoded(response);
    const first = response.next();
    if (first.done === true) return this.#encoded(first.value);
    response.return(undefined as never);
    return this.#querySteps(request, login);
  }

  *#querySteps(request: Uint8Array, login: number): Steps<Uint8Array> {
    const response = runQuery(this.#state, this.leaderSide.leases, request, login);
    return this.#encoded('type' in response ? response : yield* response);
  }

  #encoded(response: QueryResponse): Uint8Array {
    return this.#pool.encode(writeQueryResponse, atLevel(response, this.level));
  }

  /** Opens a reader for ranges at these revisions. Undefined while a command is unfinished. */
  openReader(revisions: readonly Revision[]): RangeReader | undefined {
    const state = this.#state;
    if (!this.isWhole) return undefined;
    return new RangeReader(state, revisions, () => this.#state === state);
  }

  /** The open sessions. */
  get sessions(): Pick<SessionTable, 'get' | 'ownedBy' | 'named'> {
    return this.#state.store.sessions;
  }

  /** An open session's label and metadata. Safe during an unfinished command: they never change. */
  openedWith(session: SessionId): Pick<Session, 'label' | 'metadata'> | undefined {
    return this.#state.store.sessions.get(session);
  }

  /** The lease id of a session that is open, or that ended within the retained history. */
  shownLease(session: SessionId): NonNullable<Session['lease']> {
    return this.#state.shownLease(session);
  }

  /**
   * Maps the `queueKey` of a lock queue entry to its stored key, for a watch that begins at
   * revision `from`. History from before level 2 moved the entries to reserved keys still has the
   * old key.
   */
  keyOfQueueEntry(name: ByteString, from: number): ByteString {
    const queueEntry = parseQueueKey(name);
    const isBefore = from > 0 && from <= this.#state.store.locks.movedAt;
    return queueEntry === undefined || isBefore
      ? name
      : this.#state.store.locks.keyOf(queueEntry.name, queueEntry.session);
  }

  /** Rejects a watch whose bounds are too long, or that watches a diverged machine's events. */
  checkRange(range: KeyRange): RegistryError | undefined {
    const machine = machineOfEvents(range.start);
    if (machine !== undefined && !this.serves(machine))
      return checkNotDiverged(this.#state, machine);
    return checkBounds(this.#state, range);
  }

  /** Returns a rejection for a command whose lists are too long for the log. */
  checkItems(command: Uint8Array): RegistryError | undefined {
    return checkItems(this.#state, command);
  }

  /** Returns an error if no lock can have this name. */
  checkLockName(name: ByteString): RegistryError | undefined {
    return checkLockName(this.#state, name);
  }

  /**
   * Whether a lock queue entry waits, holds the lock or is gone on this replica. It is also `gone`
   * if this replica has not yet applied the command that created it.
   */
  standingOf(queueEntry: QueueEntryRef): LockStanding {
    return standingOf(this.#state, queueEntry);
  }

  /**
   * Calls `listener` with the token of each lock queue entry that is granted or removed, possibly
   * during an unfinished command, and with undefined after a snapshot restore.
   */
  onQueueEntryDecided(listener: (token: FencingToken | undefined) => void): void {
    this.#decisionListener = listener;
    this.#state.store.locks.onDecided = ({ token }) => listener(token);
  }

  /**
   * Works on the hash tree for about a millisecond, unless a command is unfinished. Returns false
   * when nothing is left to do.
   */
  treeWork(): boolean {
    return !this.isWhole || this.#state.tree.step(TREE_SLICE_BYTES);
  }

  /** `listener` is called whenever there is new work for `treeWork`. */
  onTreeWork(listener: () => void): void {
    this.#treeListener = listener;
    this.#state.tree.onWork = listener;
  }

  /**
   * Returns the revisions since the last call, up to the first with many changes. Call it after
   * every batch of applied entries, and again while revisions are left. `takeLarge` returns those
   * that have too many changes for this. The events are valid until the next command, which reuses
   * their records. Revisions may be missing before the first one: after a restore, or when a batch
   * was longer than history keeps. A watch that needs them continues with `eventsSince`.
   */
  takeEvents(): RevisionEvents[] {
    const { history } = this.#state.store;
    const events = history.slice(this.#taken + 1);
    const last = events.at(-1)?.revision;
    if (last !== undefined) this.#taken = last;
    return events;
  }

  /**
   * Returns the next revision in parts, if it has too many changes for `takeEvents`. The caller may
   * keep the parts.
   */
  takeLarge(): LargeRevision | undefined {
    const revision = (this.#taken + 1) as Revision;
    const { compaction, store } = this.#state;
    const parts = store.history.large(revision);
    if (parts === undefined) return undefined;
    const pin = { compactRevision: (revision - 1) as Revision };
    compaction.pin(pin);
    this.#taken = revision;
    return { revision, parts, end: () => compaction.unpin(pin) };
  }

  /** Discards the events that `takeEvents` would return. Used while there are no watches. */
  skipEvents(): void {
    this.#taken = this.#state.store.history.last;
  }

  /**
   * Returns changes of keys from `start` (included) to `end` (excluded; undefined: to the last),
   * from revision `from` on, for at most `limit` revisions that have any. To be repeated from
   * `next` on until that is above the latest revision. For `skipped` see `History.since`.
   */
  eventsSince(
    from: Revision,
    start: ByteString,
    end: ByteString | undefined,
    limit: number,
    skipped?: number,
  ): EventsSince {
    const { compaction, store } = this.#state;
    const { compactRevision } = compaction;
    if (from <= compactRevision) return { type: 'compacted', compactRevision };
    return store.history.since(from, this.revision, start, end, limit, skipped);
  }

  /**
   * Takes a snapshot of the present state. Its chunks, of at most 256 KiB, are made as they are
   * requested. Each is overwritten once the next one is requested.
   */
  snapshot(): AsyncIterable<Uint8Array> {
    const view = this.#snapshots.take(this.#state);
    return toAsyncIterable(writeInPlace(view), () => view.close('its reader left'));
  }

  /** The same as `snapshot`, for synchronous readers, which may keep the chunks. */
  snapshotChunks(): IterableIterator<Uint8Array> {
    return writeSnapshot(this.#snapshots.take(this.#state));
  }

  /**
   * Replaces the whole state by that of a snapshot. If the snapshot is damaged, rejects with a
   * `MalformedBytesError` that says where, and keeps the old state.
   */
  restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const restorer = this.restorer();
    return drain(chunks, (chunk) => restorer.push(chunk)).then(() => restorer.finish());
  }

  /** See `StateMachine.beginAt`: revisions and fencing tokens continue at `index` or above. */
  beginAt(index: number, snapshot: AsyncIterable<Uint8Array>): Promise<AsyncIterable<Uint8Array>> {
    const reader = new SnapshotReader();
    return drain(snapshot, (chunk) => reader.push(chunk)).then(() =>
      toAsyncIterable(beginningAt(index, reader), () => undefined),
    );
  }

  /** The same as `restore`, for synchronous callers: push every chunk, then finish. */
  restorer(): { push(chunk: Uint8Array): void; finish(): void } {
    const reader = new SnapshotReader(this.#state.machines.known);
    return {
      push: (chunk) => reader.push(chunk),
      finish: () => this.#replaceState(reader.finishWithMachines()),
    };
  }

  #replaceState(state: RegistryState): void {
    state.clock = this.#state.clock;
    state.loginExpiry.inherit(this.#state.loginExpiry);
    state.machines.observer = this.#state.machines.observer;
    state.ended.knownAfter = state.store.revision;
    state.machines.reportRestored();
    this.#state = state;
    this.#entries = new EntryApplier(state, this.#pool, this.leaderSide.leases);
    state.tree.onWork = this.#treeListener;
    this.#taken = state.store.revision;
    this.#pinUnreadEvents(state);
    this.leaderSide.deposed();
    this.onQueueEntryDecided(this.#decisionListener);
    this.#decisionListener(undefined);
  }
}
