/** A `LogStore` over any `LogBackend`, with all logic that is independent of the storage. */
import { HoldfastError, invalid, messageOf } from '../base/index.ts';
import type { Entry, LogIndex, Metadata, SnapshotMeta, Term } from '../raft/index.ts';
import { resultOf, runAwaiting, type Awaiting } from './awaiting.ts';
import type { LogBackend, StoredState } from './backend.ts';
import type {
  LogDump,
  LogStore,
  OpenOptions,
  RecoveredLog,
  SnapshotReader,
  WriteBatch,
} from './contract.ts';
import { BACKENDS, READ_ONLY_OPENERS } from './driver-access.ts';
import { closedStore, readOnlyStore, writeFailure } from './errors.ts';
import { conflictWithSnapshot, LogSummary } from './log-summary.ts';
import { PendingCalls } from './pending-calls.ts';
import type { StoredSnapshot } from './record-codec.ts';
import { SnapshotCatalog } from './snapshot-catalog.ts';
import { checkDeleteRange, checkWrite, emptyLog } from './write-check.ts';
import type { CheckedWrite, LogPosition } from './write-check.ts';
import { WriteQueue } from './write-queue.ts';

const NEW_METADATA: Metadata = { term: 0 as Term, votedFor: undefined };

/** The state of an open store. */
interface OpenState {
  readonly storeId: string;
  readonly queue: WriteQueue;
  readonly snapshots: SnapshotCatalog;
  /** The reads of entries in progress. A commit that removes entries waits for them. */
  readonly reads: PendingCalls;
  log: LogPosition;
  metadata: Metadata | undefined;
  /** The commit in progress, if it removes entries. Reads wait for it. */
  removal: Promise<void> | undefined;
  /** The error that every write throws: once a commit has failed, or if the store is read-only. */
  failure: HoldfastError | undefined;
  /**
   * Whether reads throw `failure` too. Set if the failed commit may have removed entries, whose
   * absence a read would report as corruption.
   */
  isUnreadable: boolean;
}

/**
 * A `LogStore` on top of a `LogBackend`. It checks arguments, orders writes and recovers from a
 * crash.
 */
export class BackedLogStore implements LogStore {
  readonly kind: string;
  readonly #backend: LogBackend;
  #phase: 'closed' | 'opening' | 'open' | 'closing' = 'closed';
  #state: OpenState | undefined;
  /** Resolves when the last `open` has finished or failed. */
  #opening: Promise<void> = Promise.resolve();
  #closing: Promise<void> = Promise.resolve();

  constructor(backend: LogBackend) {
    this.kind = backend.kind;
    this.#backend = backend;
    BACKENDS.set(this, backend);
  }

  open(options: OpenOptions): Promise<RecoveredLog> {
    if (this.#phase !== 'closed') {
      const message = `this ${this.kind} store is open already: give each node its own store`;
      return Promise.reject(new HoldfastError('data-in-use', message));
    }
    this.#phase = 'opening';
    this.#closing = Promise.resolve();
    const opening = this.#openBackend(options);
    this.#opening = opening.then(
      () => undefined,
      () => undefined,
    );
    return opening;
  }

  async #openBackend(options: OpenOptions): Promise<RecoveredLog> {
    const summary = new LogSummary();
    try {
      const visit = (entry: Entry): void => summary.add(entry);
      const { newStoreId, newMetadata, readOnly = false } = options;
      const stored = await (readOnly
        ? this.#openReadOnly(visit)
        : this.#backend.open(newStoreId, visit, newMetadata));
      const recovered = await this.#recover(stored, summary, readOnly);
      this.#phase = 'open';
      return recovered;
    } catch (error) {
      // The error of `open` names the cause, so that of the cleanup must not replace it.
      await this.#shut(undefined).catch(() => undefined);
      throw error;
    }
  }

  #openReadOnly(visit: (entry: Entry) => void): Promise<StoredState> {
    const open = READ_ONLY_OPENERS.get(this.#backend);
    if (open !== undefined) return open(visit);
    const rule = `the ${this.kind} store cannot be opened read-only, since its driver may write`;
    throw invalid(`${rule}: open a copy of its data without readOnly, and call dump()`);
  }

  async #recover(stored: StoredState, found: LogSummary, readOnly: boolean): Promise<RecoveredLog> {
    const snapshot = stored.snapshot?.meta;
    const repaired = [...stored.repaired];
    const conflict = conflictWithSnapshot(found, snapshot);
    const summary = conflict === undefined ? found : new LogSummary();
    if (conflict !== undefined && !readOnly) {
      await this.#backend.commit({
        metadata: undefined,
        truncateFrom: found.first,
        entries: [],
        compactThrough: undefined,
      });
      repaired.push(`${conflict}. The snapshot replaces these entries: no action is needed`);
    }
    const empty = emptyLog(snapshot?.index ?? 0);
    const log =
      summary.first === undefined ? empty : { ...empty, first: summary.first, last: summary.last };
    this.#state = {
      storeId: stored.storeId,
      queue: new WriteQueue(),
      snapshots: new SnapshotCatalog(this.#backend, stored.snapshot, stored.nextSnapshotId),
      reads: new PendingCalls(),
      log,
      metadata: stored.metadata,
      removal: undefined,
      failure: readOnly ? readOnlyStore() : undefined,
      isUnreadable: false,
    };
    return {
      storeId: stored.storeId,
      metadata: stored.metadata ?? NEW_METADATA,
      firstIndex: log.first as LogIndex,
      lastIndex: log.last as LogIndex,
      lastTime: summary.first === undefined ? (snapshot?.time ?? 0) : summary.lastTime,
      snapshot,
      termRuns: summary.termRuns,
      membershipEntries: summary.membershipEntries,
      repaired,
    };
  }

  #opened(): OpenState {
    if (this.#phase !== 'open' || this.#state === undefined) throw closedStore();
    return this.#state;
  }

  write(batch: WriteBatch): Promise<void> {
    try {
      const state = this.#opened();
      return state.queue.run(() => this.#apply(state, batch));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  #apply(state: OpenState, batch: WriteBatch): void | Promise<void> {
    if (state.failure !== undefined) throw state.failure;
    const checked = checkWrite(state.log, batch);
    if (checked === undefined) return undefined;
    const { change } = checked;
    const removes = change.truncateFrom !== undefined || change.compactThrough !== undefined;
    const commit = (): void | Promise<void> => this.#backend.commit(change);
    const pending = this.#poisoning(state, removes ? () => state.reads.after(commit) : commit);
    if (pending === undefined) return this.#settle(state, checked);
    const settled = pending.then(() => this.#settle(state, checked));
    if (removes) state.removal = settled;
    return settled;
  }

  #settle(state: OpenState, checked: CheckedWrite): undefined {
    // `checked.log` is still valid: snapshot commits wait in the same queue as writes, so none has
    // changed the log since the check.
    state.log = checked.log;
    state.removal = undefined;
    if (checked.change.metadata !== undefined) state.metadata = checked.change.metadata;
  }

  /**
   * Runs a commit. If it fails, the storage is in an unknown state, so the store is poisoned: all
   * later writes throw until it is reopened.
   */
  #poisoning(state: OpenState, commit: () => void | Promise<void>): void | Promise<void> {
    const poison = (error: unknown): never => {
      const failure = writeFailure(this.kind, error);
      state.failure = new HoldfastError(
        failure.code,
        `an earlier write failed (${messageOf(error)}); open the ${this.kind} store again`,
        { cause: error },
      );
      state.isUnreadable = state.removal !== undefined;
      state.removal = undefined;
      throw failure;
    };
    try {
      return commit()?.catch(poison);
    } catch (error) {
      return poison(error);
    }
  }

  async storeEntries(entries: readonly Entry[]): Promise<LogIndex> {
    const state = this.#opened();
    if (entries.length === 0) return state.log.last as LogIndex;
    await this.write({ entries });
    return entries.at(-1)!.index;
  }

  storeMetadata(metadata: Metadata): Promise<void> {
    return this.write({ metadata });
  }

  async deleteRange(from: LogIndex, through: LogIndex): Promise<void> {
    const state = this.#opened();
    // Checked inside the queue, since earlier writes may change the bounds of the log.
    await state.queue.run(() => this.#apply(state, checkDeleteRange(state.log, from, through)));
  }

  async getEntry(index: LogIndex): Promise<Entry | undefined> {
    const entries = await this.#reading(({ log }) =>
      index >= log.first && index <= log.last ? this.#backend.read(index, index, 0) : [],
    );
    return entries[0];
  }

  slice(from: LogIndex, through: LogIndex, maxBytes: number): Promise<readonly Entry[]> {
    return this.#reading(({ log }) => {
      if (!(from >= 1 && from <= through && through <= log.last)) {
        throw invalid(`cannot read entries ${from} to ${through}: the log ends at ${log.last}`);
      }
      if (from < log.first) {
        const message = `entry ${from} was compacted: the log begins at ${log.first}`;
        throw new HoldfastError('compacted', message);
      }
      return this.#backend.read(from, through, maxBytes);
    });
  }

  async lastEntry(): Promise<Entry | undefined> {
    const entries = await this.#reading(({ log }) =>
      log.first > log.last ? [] : this.#backend.read(log.last, log.last, 0),
    );
    return entries[0];
  }

  /**
   * Waits until no commit is removing entries, then runs `read`. No `await` may come between that
   * check and `read`, because the next commit could begin there.
   */
  async #reading<T>(read: (state: OpenState) => T | Promise<T>): Promise<T> {
    let state = this.#opened();
    while (state.removal !== undefined) {
      await state.removal.catch(() => {});
      state = this.#opened();
    }
    if (state.isUnreadable) throw state.failure!;
    return state.reads.track(read(state));
  }

  lastIndex(): LogIndex {
    return this.#opened().log.last as LogIndex;
  }

  firstIndex(): LogIndex {
    return this.#opened().log.first as LogIndex;
  }

  hasData(): boolean {
    const { log, metadata, snapshots } = this.#opened();
    return log.first <= log.last || metadata !== undefined || snapshots.current !== undefined;
  }

  getMetadata(): Metadata {
    return this.#opened().metadata ?? NEW_METADATA;
  }

  async saveSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const state = this.#opened();
    if (state.failure !== undefined) throw state.failure;
    const staged = await state.snapshots.stage(meta, chunks);
    await state.queue.run(() => this.#makeCurrent(state, staged));
    await state.snapshots.dropUnused();
  }

  #makeCurrent(state: OpenState, staged: StoredSnapshot): void | Promise<void> {
    const { snapshots } = state;
    try {
      if (state.failure !== undefined) throw state.failure;
      snapshots.checkNotOlder(staged.meta);
    } catch (error) {
      return snapshots.drop(staged.id).then(() => {
        throw error;
      });
    }
    const adopt = (): undefined => {
      const { log } = state;
      const { index } = staged.meta;
      state.log = log.first > log.last ? emptyLog(index) : { ...log, snapshotIndex: index };
      snapshots.replace(staged);
    };
    // Keep the chunks if the commit fails, because the snapshot may have become current anyway.
    const pending = this.#poisoning(state, () => this.#backend.commitSnapshot(staged));
    return pending === undefined ? adopt() : pending.then(adopt);
  }

  async openSnapshot(): Promise<SnapshotReader | undefined> {
    return this.#opened().snapshots.openCurrent();
  }

  ownershipLost(): Error | undefined {
    return this.#phase === 'open' ? this.#backend.ownershipLost?.() : undefined;
  }

  dump(): Promise<LogDump> {
    return this.#reading((state) => runAwaiting(this.#dump(state)));
  }

  *#dump({ log, storeId, snapshots }: OpenState): Awaiting<LogDump> {
    const { first, last } = log;
    // Taken before the read, during which they may change.
    const metadata = this.getMetadata();
    const snapshot = snapshots.current;
    const entries = first > last ? [] : yield* resultOf(this.#backend.read(first, last, Infinity));
    return { storeId, metadata, snapshot, entries };
  }

  close(): Promise<void> {
    if (this.#phase === 'opening') return this.#opening.then(() => this.close());
    if (this.#phase === 'open') {
      this.#phase = 'closing';
      this.#closing = this.#shut(this.#state);
    }
    return this.#closing;
  }

  async #shut(state: OpenState | undefined): Promise<void> {
    try {
      await state?.snapshots.close();
      await state?.queue.idle();
      await state?.reads.settled();
      await this.#backend.close();
    } finally {
      this.#state = undefined;
      this.#phase = 'closed';
    }
  }

  async destroy(): Promise<void> {
    if (this.#phase !== 'closed') {
      throw new HoldfastError('data-in-use', `close the ${this.kind} store before destroying it`);
    }
    await this.#backend.destroy();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Whether the store overrides `saveSnapshot`, and so may keep references to the chunks. */
export function mayKeepChunks(store: LogStore): boolean {
  return store.saveSnapshot !== BackedLogStore.prototype.saveSnapshot;
}
