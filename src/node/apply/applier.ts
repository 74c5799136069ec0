/** Passes committed entries to the state machine, in order and each exactly once. */
import { HoldfastError, invariant, MIB } from '../../base/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import { decodeMembership } from '../../raft/index.ts';
import type { Entry, LogIndex, SnapshotMeta } from '../../raft/index.ts';
import type { EntrySkips } from './entry-skips.ts';
import type { StartupProgress } from '../disk/startup-progress.ts';
import { MachineCalls, NO_RESULT, type Result } from './machine-calls.ts';
import { restoreError, restoreFrom, notifyVersions } from '../disk/restore.ts';
import type { NodeOptions } from '../runtime/contract.ts';
import { SlowMachineMonitor } from '../runtime/slow-machine.ts';
import { settle, type Runtime } from '../runtime/runtime.ts';
import type { StateMachine } from '../runtime/state-machine.ts';

/**
 * A loop iteration stops applying entries after this long; then messages and ticks are handled. The
 * clock is read after each call of the state machine: one call can take milliseconds, and a leader
 * that handles no messages for an election timeout is replaced.
 */
const BUDGET_MS = 10;
/**
 * The budget during a backlog. With 10 ms, a follower whose own program floods the leader applied
 * only six in ten entries, and its log grew without a limit.
 */
const BACKLOG_BUDGET_MS = 40;
/** The state machine gets at most this many commands at once. */
const MAX_BATCH = 256;
/**
 * How many commands the state machine may prefetch data for: few enough that their data fits in the
 * processor's cache.
 */
const READ_AHEAD = 64;
/**
 * While more than `BACKLOG_ENTRIES` entries, or more than `BACKLOG_BYTES` of their data, wait to be
 * applied, no more are fetched from the store.
 */
const BACKLOG_ENTRIES = 4096;
const BACKLOG_BYTES = 4 * MIB;
/** The retry delay of a restore that failed because the store is being reopened. */
const RESTORE_RETRY_MS = 100;

export interface ApplierHandlers {
  /**
   * Called for each entry once it is applied. `isLast` is false if the state already includes later
   * entries of the same batch.
   */
  applied(entry: Entry, result: Result, isLast: boolean): void;
  /** Whether a caller of this node may wait for the result of this entry. */
  isAwaited(index: LogIndex): boolean;
  /** Whether this node leads, and its log has no room for further commands. */
  isOverloaded(): boolean;
  /** Whether commands have to wait. Other entries are applied up to the next command. */
  holdsCommands(): boolean;
  /** Called after each batch of entries, and after a restore. */
  batchApplied(index: LogIndex): void;
  /** Called once this snapshot has replaced the state. */
  restored(snapshot: SnapshotMeta): void;
  failed(error: HoldfastError): void;
}

export class Applier {
  readonly #runtime: Runtime;
  readonly #store: LogStore;
  readonly #stateMachine: StateMachine;
  readonly #handlers: ApplierHandlers;
  readonly #calls: MachineCalls;
  readonly #skips: EntrySkips;
  readonly #slowMonitor: SlowMachineMonitor;
  #queue: Entry[] = [];
  /** The position in `#queue` of the next entry to apply. That entry may be partly applied. */
  #head = 0;
  /**
   * How many commands the state machine gets at once. Halved after a slow batch, doubled after a
   * fast one.
   */
  #batchSize = 1;
  /** The log index up to which the state machine has read commands ahead. */
  #readAheadIndex = 0;
  /** The size of the queued entries that are not applied yet. */
  #queuedBytes = 0;
  #index: LogIndex;
  #time: number;
  /** The active version of the state machine. */
  #version: number;
  /** The total time spent applying entries since the node started. */
  #workedMs = 0;
  /** The index for which `batchApplied` was last called. */
  #notifiedIndex: LogIndex;
  #restoring = false;
  #restoreBegunAt = 0;
  /** The progress of the running restore: bytes read, and the snapshot's size. */
  #restoredBytes = { done: 0, all: 0 };
  /** The snapshot to restore after the current one. */
  #restoreNext: SnapshotMeta | undefined;
  /** The machine has had the commands through this index since before the start. */
  #resumeIndex = 0;

  constructor(
    runtime: Runtime,
    { store, stateMachine }: Pick<NodeOptions, 'store' | 'stateMachine'>,
    skips: EntrySkips,
    from: { readonly index: LogIndex; readonly time: number; readonly version: number },
    handlers: ApplierHandlers,
  ) {
    this.#runtime = runtime;
    this.#store = store;
    this.#stateMachine = stateMachine;
    this.#index = from.index;
    this.#notifiedIndex = from.index;
    this.#time = from.time;
    this.#version = from.version;
    this.#handlers = handlers;
    this.#skips = skips;
    this.#calls = new MachineCalls(stateMachine, runtime.environment, skips);
    this.#slowMonitor = new SlowMachineMonitor(runtime);
  }

  get index(): LogIndex {
    return this.#index;
  }

  get workedMs(): number {
    return this.#workedMs;
  }

  /** Cluster time of the last entry applied. */
  get time(): number {
    return this.#time;
  }

  get version(): number {
    return this.#version;
  }

  /**
   * Whether the state machine holds exactly the state at `index`. It does not while a snapshot is
   * being restored, a command is partly applied, or the machine is ahead.
   */
  get isReadable(): boolean {
    if (this.isMachineAhead) return false;
    return !this.#restoring && !this.#calls.isUnfinished;
  }

  /** Whether the machine has kept a later state than that at `index`: see `resume`. */
  get isMachineAhead(): boolean {
    return this.#index < this.#resumeIndex;
  }

  /** The progress of the running restore; undefined if there is none. */
  get restored(): StartupProgress | undefined {
    if (!this.#restoring) return undefined;
    const tookMs = this.#runtime.environment.now() - this.#restoreBegunAt;
    return { ...this.#restoredBytes, tookMs };
  }

  /** Whether `run` would apply anything. */
  get hasWork(): boolean {
    return !this.#restoring && this.#hasNext;
  }

  get #hasNext(): boolean {
    if (this.#head >= this.#queue.length) return false;
    return !this.#handlers.holdsCommands() || !this.#isForMachine(this.#queue[this.#head]!);
  }

  #isForMachine(entry: Entry): boolean {
    return entry.type === 'command' && entry.index > this.#resumeIndex;
  }

  get hasBacklog(): boolean {
    if (this.#queue.length - this.#head > BACKLOG_ENTRIES) return true;
    return this.#queuedBytes > BACKLOG_BYTES;
  }

  get queued(): readonly Entry[] {
    return this.#queue.slice(this.#head);
  }

  /** The size of the queued entries' data. */
  get queuedBytes(): number {
    return this.#queuedBytes;
  }

  add(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    this.#runtime.clock.committed(entries.at(-1)!.index);
    this.#dropApplied();
    for (const entry of entries) {
      if (entry.index <= this.#index) continue;
      this.#queue.push(entry);
      this.#queuedBytes += entry.data.length;
    }
  }

  /**
   * Removes applied entries from the queue. It may hold a million, so it is copied only once at
   * least half are applied.
   */
  #dropApplied(): void {
    if (2 * this.#head < this.#queue.length) return;
    this.#queue = this.#queue.slice(this.#head);
    this.#head = 0;
  }

  /**
   * Starts from the state that the machine has kept, at `index`, in place of the store's snapshot.
   * The entries in between count as applied once they are committed, but do not reach the machine.
   */
  resume(snapshot: SnapshotMeta, index: LogIndex): void {
    this.#resumeIndex = index;
    this.#restored(snapshot);
  }

  /**
   * Replaces the state with the store's snapshot. Entries wait until that is done.
   * @param checked at a start: rejects if the machine must not get that snapshot
   */
  restore(snapshot: SnapshotMeta, checked?: Promise<void>): void {
    // The snapshot includes all queued entries, and any partly applied command.
    this.#queue = [];
    this.#head = 0;
    this.#queuedBytes = 0;
    this.#calls.giveUp();
    this.#resumeIndex = 0;
    if (this.#restoring) this.#restoreNext = snapshot;
    else this.#beginRestore(checked);
  }

  #beginRestore(checked?: Promise<void>): void {
    this.#restoring = true;
    this.#restoreBegunAt = this.#runtime.environment.now();
    const noteRead = (done: number, all: number): void => {
      this.#restoredBytes = { done, all };
    };
    noteRead(0, 0);
    const restore = (): Promise<SnapshotMeta> =>
      restoreFrom(this.#store, this.#stateMachine, this.#runtime.environment, noteRead);
    settle(
      this.#runtime,
      checked?.then(restore) ?? restore(),
      (restored) => this.#restored(restored),
      (error) => this.#restoreFailed(error),
    );
  }

  #restoreFailed(error: unknown): void {
    // After a failed write the store is closed and reopened, even while it is being read.
    if (error instanceof HoldfastError && error.code === 'closed') {
      this.#runtime.environment.setTimer(RESTORE_RETRY_MS, () => this.#beginRestore());
    } else {
      this.#handlers.failed(restoreError(error));
    }
  }

  #restored(snapshot: SnapshotMeta): void {
    this.#restoring = false;
    this.#index = snapshot.index;
    this.#time = snapshot.time;
    this.#version = notifyVersions(this.#stateMachine, snapshot);
    // The restored snapshot may be newer than the requested one.
    this.#queue = this.#queue.filter(({ index }) => index > snapshot.index);
    this.#queuedBytes = this.#queue.reduce((sum, { data }) => sum + data.length, 0);
    this.#handlers.restored(snapshot);
    this.#notifyBatch();
    const next = this.#restoreNext;
    this.#restoreNext = undefined;
    // A newer snapshot arrived meanwhile. The queued entries follow that one, so restore it too.
    if (next !== undefined && next.index > snapshot.index) this.#beginRestore();
  }

  /**
   * Applies queued entries until the budget is used up. Returns true when some are left for
   * another iteration.
   */
  run(): boolean {
    if (!this.hasWork) return false;
    const { environment } = this.#runtime;
    const calls = this.#calls;
    // If a long command is resumed, stop after it, so that waiting reads run before the next
    // command.
    const isResumed = calls.isUnfinished;
    let now = environment.now();
    const until = now + this.#budgetMs();
    do {
      const begunAt = now;
      const results = calls.isUnfinished
        ? calls.resume(this.#queue[this.#head]!)
        : this.#applyNext();
      // Read the clock before the results are delivered, so that the callbacks do not count as time
      // spent in the state machine.
      now = environment.now();
      this.#took(now - begunAt);
      if (results !== undefined) this.#finished(results);
      else if (environment.endsTurn?.() === true) break;
      if (isResumed && !calls.isUnfinished) break;
    } while (this.#hasNext && now <= until);
    if (calls.isUnfinished) return true;
    if (this.#index > this.#notifiedIndex) this.#notifyBatch();
    this.#dropApplied();
    return this.#hasNext;
  }

  /** An overloaded leader must not spend its iterations on the requests that it rejects. */
  #budgetMs(): number {
    if (!this.#handlers.isOverloaded()) return this.hasBacklog ? BACKLOG_BUDGET_MS : BUDGET_MS;
    return Math.max(BACKLOG_BUDGET_MS, (this.#runtime.stalls?.iterationMs ?? 0) / 2);
  }

  #notifyBatch(): void {
    this.#notifiedIndex = this.#index;
    this.#handlers.batchApplied(this.#index);
  }

  #took(tookMs: number): void {
    this.#workedMs += tookMs;
    this.#slowMonitor.took('apply a command', tookMs);
    if (tookMs > BUDGET_MS / 2) this.#batchSize = Math.max(1, this.#batchSize >> 1);
    else if (tookMs < BUDGET_MS / 8) this.#batchSize = Math.min(MAX_BATCH, this.#batchSize * 2);
  }

  /**
   * Applies the next entry, or a batch of commands. Returns undefined if a long command is only
   * partly applied.
   */
  #applyNext(): readonly Result[] | undefined {
    const entry = this.#queue[this.#head]!;
    invariant(entry.index === this.#index + 1, 'no entry is left out', entry.index);
    this.#skips.open(entry);
    if (entry.type === 'membership') {
      const membership = decodeMembership(entry.data);
      this.#version = notifyVersions(this.#stateMachine, { ...entry, membership });
    }
    if (!this.#isForMachine(entry)) return [NO_RESULT];
    this.#readAhead(entry);
    const commands = this.#calls.takesBatch(entry) ? this.#nextCommands() : [entry];
    return this.#calls.apply(commands, this.#version, this.#handlers.isAwaited(entry.index));
  }

  #nextCommands(): readonly Entry[] {
    const next = this.#queue.slice(this.#head, this.#head + this.#batchSize);
    const end = next.findIndex((entry) => !this.#calls.takesBatch(entry));
    return end === -1 ? next : next.slice(0, end);
  }

  #readAhead(entry: Entry): void {
    if (entry.index <= this.#readAheadIndex) return;
    const next = this.#queue.slice(this.#head, this.#head + READ_AHEAD);
    this.#readAheadIndex = next.at(-1)!.index;
    this.#calls.readAhead(next);
  }

  /**
   * Advances the applied index and reports the results. This happens only after `apply` returns, so
   * an entry that stops the node does not count as applied.
   */
  #finished(results: readonly Result[]): void {
    if (results.length === 0) return;
    const first = this.#head;
    this.#head += results.length;
    const last = this.#queue[this.#head - 1]!;
    this.#index = last.index;
    this.#time = last.time;
    results.forEach((result, i) => {
      const entry = this.#queue[first + i]!;
      this.#queuedBytes -= entry.data.length;
      this.#handlers.applied(entry, result, entry === last);
    });
  }
}
