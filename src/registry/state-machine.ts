import { finish, FIRST_LEVEL, type StateEntry } from '../base/index.ts';
import { skippedEntries } from './commands/skips.ts';
import { EntryApplier, type CurrentState } from './entry-applier.ts';
import { EventFeed } from './event-feed.ts';
import { HostedMachines, type HostedVersions } from './hosted-machines.ts';
import { RegistryLeaderSide } from './leader/leader-side.ts';
import { raiseLevel } from './level-upgrade.ts';
import type { RegistryContext, RegistryOptions } from './node-contract.ts';
import { runGet, runQuery, type GetResponse } from './query.ts';
import { REGISTRY } from './machine-digests.ts';
import { beginHold, type HeldState } from './recovery-hold.ts';
import { RegistryView } from './registry-view.ts';
import { ResultPool } from './result-pool.ts';
import { NO_SESSION, type ByteString, type Revision } from './schema/basics.ts';
import { INITIAL_LIMITS } from './schema/cluster-limits.ts';
import { commandsInBatch, countCommands } from './schema/codec/command.ts';
import { atLevel } from './schema/codec/error-fields.ts';
import { withoutLogin } from './schema/codec/login.ts';
import { writeQueryResponse } from './schema/codec/query-response.ts';
import { limitsAt, limitsText, resolveLimits } from './schema/limits.ts';
import type { QueryResponse } from './schema/query-types.ts';
import { isReserved } from './schema/reserved-keys.ts';
import { OpenSnapshots } from './snapshot/open-snapshots.ts';
import { beginningAt } from './snapshot/seed.ts';
import { drain, SnapshotReader } from './snapshot/snapshot-reader.ts';
import { toAsyncIterable, writeInPlace, writeSnapshot } from './snapshot/snapshot-writer.ts';
import { RegistryState, type WallClock } from './state.ts';
import type { Steps } from './steps.ts';
import type { LeaderDates } from './store/leader-dates.ts';
import { NODE } from './store/rights.ts';

/** The bytes that the hash tree hashes in one call of `treeWork`. */
const TREE_SLICE_BYTES = 128 * 1024;
/** The number of changes that each call of `freeMemory` cleans up. */
const CLEANUP_BATCH = 1024;

/**
 * The locking registry as a deterministic state machine. It structurally matches the node's
 * `StateMachine`. Commands, results, queries and responses are bytes; see the codecs. A server
 * reads the state through `view`, and its changes through `feed`.
 */
export class RegistryStateMachine {
  readonly view: RegistryView;
  readonly feed: EventFeed;
  readonly leaderSide: RegistryLeaderSide;
  /** See `StateMachine.joinedIn`. */
  readonly joinedIn: typeof commandsInBatch = commandsInBatch;
  readonly countJoined: typeof countCommands = countCommands;
  readonly sentAs: typeof withoutLogin = withoutLogin;
  /** The limits in this node's options. Only a peer with another state machine compares them. */
  readonly configuration: string;
  /** The limits in this node's options. The log's apply, so two nodes' options may differ. */
  readonly proposedConfiguration: string;
  /** Shared with `view` and `feed`. Only `#replaceState` changes it. */
  readonly #current: { -readonly [Key in keyof CurrentState]: CurrentState[Key] };
  readonly #pool = new ResultPool();
  readonly #snapshots = new OpenSnapshots();
  #treeListener: (() => void) | undefined;

  /** Throws a `RangeError` when a limit is invalid. */
  constructor({
    limits = {},
    machines,
    jobs,
    observer,
    queriesUnused = false,
  }: RegistryOptions = {}) {
    this.proposedConfiguration = limitsText(resolveLimits(limits));
    this.configuration = limitsText(limitsAt(FIRST_LEVEL, limits));
    const hosted = new HostedMachines(machines, jobs);
    hosted.observer = observer;
    hosted.queriesUnused = queriesUnused;
    const state = new RegistryState(INITIAL_LIMITS, undefined, undefined, undefined, hosted);
    this.leaderSide = new RegistryLeaderSide(() => this.#current.state, limits);
    this.#current = { state, entries: new EntryApplier(state, this.#pool, this.leaderSide.leases) };
    this.view = new RegistryView(this.#current);
    this.feed = new EventFeed(this.#current);
  }

  /** The entries of hosted machines, for `verify`. Keys are compared by hash trees instead. */
  entriesToCompare(): Iterable<StateEntry> {
    return this.#current.state.machines.entries();
  }

  /**
   * The approximate size of a snapshot taken now, history included. It depends on the state alone.
   */
  get snapshotBytes(): number {
    return this.#current.state.snapshotBytes;
  }

  /** The approximate size of `liveSnapshot`. */
  get liveSnapshotBytes(): number {
    return this.#current.state.liveSnapshotBytes;
  }

  /** Frees some compacted history. Applying a command does so too, but the log may be idle. */
  freeMemory(): void {
    if (this.view.isWhole) this.#current.state.compaction.clean(CLEANUP_BATCH);
  }

  /** The approximate memory that the state takes; see `StateMachine.memory`. */
  get memory(): { readonly heapBytes: number; readonly valueBytes: number } {
    return this.#current.state.memory;
  }

  /** See `StateMachine.machines`. */
  get machines(): HostedVersions {
    return this.#current.state.machines.versions;
  }

  /** See `StateMachine.permissionsRevision`. */
  get permissionsRevision(): number {
    return this.#current.state.rights.at;
  }

  /** See `StateMachine.isSuspect`. */
  get isSuspect(): boolean {
    return this.#current.state.machines.digests.diverged.size > 0;
  }

  get divergedAt(): number | undefined {
    const { diverged } = this.#current.state.machines.digests;
    return diverged.size === 0 ? undefined : Math.max(...diverged.values());
  }

  /** See `StateMachine.skippedEntries`. */
  get skippedEntries(): readonly string[] {
    return skippedEntries(this.#current.state);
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
    return this.#current.entries.apply(command, context, isNeeded);
  }

  /** Sets the wall clock that dates past revisions in query responses. */
  datedBy(clock: WallClock): void {
    this.#current.state.clock = clock;
  }

  get dates(): LeaderDates {
    return this.#current.state.dates;
  }

  /** See `DatedState.timeReached` of the node. */
  timeReached(time: number): void {
    this.leaderSide.leases.reached = time;
  }

  /** See `DatedState.hasOverdueAt` of the node. */
  hasOverdueAt(time: number): boolean {
    const { store, machines } = this.#current.state;
    const isOverdue = store.time < time && store.expiry.nextAt <= time;
    // A diverged registry expires nothing, and rejects reads of keys.
    return isOverdue && !machines.digests.diverged.has(REGISTRY);
  }

  /** Counts the clients' keys whose TTL has ended at this cluster time. */
  countOverdueAt(time: number): number {
    const due = this.#current.state.store.expiry.allDue(time, Infinity) ?? [];
    return due.filter(({ key }) => !isReserved(key)).length;
  }

  /** See `StateMachine.levelRaised`. */
  levelRaised(level: number, { index, time }: RegistryContext): void {
    const state = this.#current.state;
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
    const response = runQuery(this.#current.state, this.leaderSide.leases, request, login);
    if ('type' in response) return this.#encoded(response);
    const first = response.next();
    if (first.done === true) return this.#encoded(first.value);
    response.return(undefined as never);
    return this.#querySteps(request, login);
  }

  /** See `runGet`. The result is a part of the state, and is valid until the next command. */
  peek(key: ByteString, login: number, revision: Revision): GetResponse | undefined {
    return runGet(this.#current.state, this.leaderSide.leases, key, login, revision);
  }

  *#querySteps(request: Uint8Array, login: number): Steps<Uint8Array> {
    const response = runQuery(this.#current.state, this.leaderSide.leases, request, login);
    return this.#encoded('type' in response ? response : yield* response);
  }

  #encoded(response: QueryResponse): Uint8Array {
    return this.#pool.encode(writeQueryResponse, atLevel(response, this.#current.state.level));
  }

  /**
   * Works on the hash tree for about a millisecond, unless a command is unfinished. Returns false
   * when nothing is left to do.
   */
  treeWork(): boolean {
    return !this.view.isWhole || this.#current.state.tree.step(TREE_SLICE_BYTES);
  }

  /** `listener` is called whenever there is new work for `treeWork`. */
  onTreeWork(listener: () => void): void {
    this.#treeListener = listener;
    this.#current.state.tree.onWork = listener;
  }

  /**
   * Takes a snapshot of the present state. Its chunks, of at most 256 KiB, are made as they are
   * requested. Each is overwritten once the next one is requested.
   */
  snapshot(): AsyncIterable<Uint8Array> {
    const view = this.#snapshots.take(this.#current.state);
    return toAsyncIterable(writeInPlace(view), () => view.close('its reader was closed'));
  }

  /** The same as `snapshot`, for synchronous readers, which may keep the chunks. */
  snapshotChunks(): IterableIterator<Uint8Array> {
    return writeSnapshot(this.#snapshots.take(this.#current.state));
  }

  /** Like `snapshotChunks` without the history, which a seed drops. No node may resume from it. */
  liveSnapshot(): IterableIterator<Uint8Array> {
    return writeSnapshot(this.#snapshots.take(this.#current.state, false));
  }

  /**
   * Replaces the whole state by that of a snapshot. If the snapshot is damaged, rejects with a
   * `MalformedBytesError` that says where, and keeps the old state.
   */
  restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const restorer = this.restorer();
    return drain(chunks, (chunk) => restorer.push(chunk)).then(() => restorer.finish());
  }

  /** Prepares a survivor's state for `intoSeed`. No node may run on this machine. */
  beginHold(date?: number, isFinal?: boolean): HeldState {
    return beginHold(this.#current.state, date, isFinal);
  }

  /** Like `beginAt` for the own state, which it consumes. A copy might not fit into the heap. */
  intoSeed(index: number): AsyncIterable<Uint8Array> {
    return toAsyncIterable(beginningAt(index, this.#current.state), () => undefined);
  }

  /** See `StateMachine.beginAt`: revisions and fencing tokens continue at `index` or above. */
  beginAt(index: number, snapshot: AsyncIterable<Uint8Array>): Promise<AsyncIterable<Uint8Array>> {
    const reader = new SnapshotReader();
    return drain(snapshot, (chunk) => reader.push(chunk)).then(() =>
      toAsyncIterable(beginningAt(index, reader.finish()), () => undefined),
    );
  }

  /** The same as `restore`, for synchronous callers: push every chunk, then finish. */
  restorer(): { push(chunk: Uint8Array): void; finish(): void } {
    const reader = new SnapshotReader(this.#current.state.machines);
    return {
      push: (chunk) => reader.push(chunk),
      finish: () => this.#replaceState(reader.finishWithMachines()),
    };
  }

  /** Replaces the state with that of an unused machine. Revisions and tokens keep growing. */
  restartFrom(unused: RegistryStateMachine): void {
    const restorer = this.restorer();
    const next = this.#current.state.store.revision + 1;
    for (const chunk of beginningAt(next, unused.#current.state)) restorer.push(chunk);
    restorer.finish();
  }

  #replaceState(state: RegistryState): void {
    state.clock = this.#current.state.clock;
    state.loginExpiry.inherit(this.#current.state.loginExpiry);
    state.machines.inherit(this.#current.state.machines);
    state.ended.knownAfter = state.store.revision;
    state.machines.reportRestored(state.level);
    this.#current.state = state;
    this.#current.entries = new EntryApplier(state, this.#pool, this.leaderSide.leases);
    state.tree.onWork = this.#treeListener;
    this.leaderSide.deposed();
    this.feed.stateReplaced();
  }
}
