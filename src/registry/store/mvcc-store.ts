import { ExpiryQueue } from './expiry-queue.ts';
import { History } from './history.ts';
import { KeyTable } from './key-table.ts';
import {
  copyVersion,
  EMPTY_VALUE,
  isDueAt,
  KeyEntry,
  type Actor,
  type KeyVersion,
  type StoredValue,
} from './key-version.ts';
import { NodeNames } from './node-names.ts';
import { PackedKeys, type PackedKey } from './packed-keys.ts';
import { VersionPool } from './version-pool.ts';
import { LockTable } from './lock-table.ts';
import { MapTallies, RecordCounts } from './record-counts.ts';
import { QuotaTallies } from './quota-tallies.ts';
import { OrderedIndex } from './ordered-index.ts';
import { isDatedTimer, isReserved } from '../schema/reserved-keys.ts';
import { SessionTable } from './session-table.ts';
import { StateMemory } from './state-memory.ts';
import { ValueSlabs } from './value-slabs.ts';
import type { KeyEvent, KeyRange } from '../schema/types.ts';
import type { ByteString, KeyRecord, Revision, SessionId } from '../schema/basics.ts';

/** The approximate size in a snapshot of a record's revisions, times and lengths. */
export const RECORD_OVERHEAD_BYTES = 24;

/** The fields of a record that a put determines. The rest depend on the key's previous version. */
export interface KeyDraft {
  readonly key: ByteString;
  readonly stored: StoredValue;
  /** The session that owns the key; 0 for none. */
  readonly session: SessionId;
  readonly expiresAt: number | undefined;
  readonly node: ByteString;
}

interface ChangeListener {
  /** Called when `version` has become the latest of `entry`; its revision is still pending. */
  changed(entry: KeyEntry, version: KeyVersion): void;
}

/**
 * Holds every version of every key that may still be read, and the indexes derived from them:
 * order, expiry, locks, sizes of maps and tables, sessions' keys, history. Changes are collected
 * until `commit` gives them one revision.
 */
export class MvccStore {
  readonly memory: StateMemory = new StateMemory();
  readonly sessions: SessionTable = new SessionTable(this.memory);
  readonly locks: LockTable = new LockTable();
  readonly maps: MapTallies = new MapTallies();
  readonly tables: RecordCounts = new RecordCounts('tableEntry', 'edge');
  readonly timers: RecordCounts = new RecordCounts('timer');
  readonly deadLetters: RecordCounts = new RecordCounts('deadLetter');
  readonly quotas: QuotaTallies = new QuotaTallies();
  readonly expiry: ExpiryQueue = new ExpiryQueue();
  /** Machines' timers that are due at a date. All other records expire by cluster time. */
  readonly calendar: ExpiryQueue = new ExpiryQueue();
  /** The keys of schedules whose next run the leader has to compute. */
  readonly unplanned: Set<ByteString> = new Set();
  readonly history: History;
  readonly versions: VersionPool = new VersionPool();
  /** Stores the values of puts. */
  readonly values: ValueSlabs = new ValueSlabs();
  readonly nodeNames: NodeNames = new NodeNames();
  readonly packed: PackedKeys = new PackedKeys(this.values, this.nodeNames, (key) =>
    this.#unpacked(key),
  );
  readonly #table = new KeyTable(this.packed);
  readonly #index = new OrderedIndex<KeyEntry>((entry) => entry.live !== undefined, {
    keyAt: (packed) => this.packed.keyAt(packed),
    isPacked: (packed) => this.packed.isPacked(packed),
    itemAt: (packed) => this.#table.get(this.packed.keyAt(packed))!,
  });
  /** The changes of the pending revision. */
  #changes: KeyVersion | KeyVersion[] | undefined;
  #liveKeys = 0;
  #liveBytes = 0;
  /** Notified of every version that becomes the latest of its key. */
  listener: ChangeListener | undefined;
  /** Cluster time in ms of the current entry, or of the last one. */
  time: number;
  /** Log index of the current command, or of the last one; 0 before the first. */
  index = 0;
  /** The author of the pending revision. */
  actor: Actor = 0;

  /** Makes an empty store at `revision`. */
  constructor(revision: Revision, time: number) {
    this.history = new History(revision);
    this.time = time;
  }

  get revision(): Revision {
    return this.history.last;
  }

  /** Whether the pending revision has any changes yet. */
  get isChanging(): boolean {
    return this.#changes !== undefined;
  }

  /** The revision that the pending changes will get. */
  get nextRevision(): Revision {
    return (this.history.last + 1) as Revision;
  }

  get liveKeys(): number {
    return this.#liveKeys;
  }

  /** The approximate size of the live keys in a snapshot; it depends on the state alone. */
  get liveBytes(): number {
    return this.#liveBytes;
  }

  /** The key's entry. A deleted key has one while history holds it. */
  find(key: ByteString): KeyEntry | undefined {
    return this.#table.get(key);
  }

  /** Whether a version has expired. Later commands delete it, and until then reads omit it. */
  isDue(version: KeyVersion): boolean {
    return isDueAt(version, this.time);
  }

  /** Passes entries from `start` on to `visit`, in key order, until it returns false. */
  scan(start: ByteString, visit: (entry: KeyEntry) => boolean): void {
    this.#index.scan(start, visit);
  }

  /**
   * Returns the next batch of keys in order, from the first that is not below `start`; empty after
   * the last key. Keys that are still encoded (see `PackedKeys`) stay so. The list is valid until
   * the next command.
   */
  chunkFrom(start: ByteString): readonly (KeyEntry | PackedKey)[] {
    return this.#index.chunkFrom(start);
  }

  keyOf(item: KeyEntry | PackedKey): ByteString {
    return typeof item === 'number' ? this.packed.keyAt(item) : item.key;
  }

  /** The length of a live key's value; undefined for a deleted key. */
  valueLengthOf(item: KeyEntry | PackedKey): number | undefined {
    return typeof item === 'number' ? this.packed.valueLengthOf(item) : item.live?.valueLength;
  }

  /**
   * Passes the live entries of a range to `visit`, in key order, until it returns false. Some
   * deleted entries may be among them, but their number hardly adds to the cost.
   */
  scanLive({ start, end }: KeyRange, visit: (entry: KeyEntry) => boolean): void {
    this.#index.scanCounted(start, end, visit);
  }

  /** Passes a range's entries to `visit` in reverse order. `isLive` skips most deleted entries. */
  scanBackwards(range: KeyRange, isLive: boolean, visit: (entry: KeyEntry) => boolean): void {
    this.#index.scanBackwards(range.start, range.end, isLive, visit);
  }

  /** The number of live keys in a range. The cost hardly depends on that number. */
  countLive({ start, end }: KeyRange): number {
    return this.#index.count(start, end);
  }

  /** Creates or replaces a key as part of the pending revision. */
  put(draft: KeyDraft): KeyVersion {
    const { key, session } = draft;
    const entry = this.#table.get(key);
    const before = entry?.live;
    const revision = this.nextRevision;
    const version = this.versions
      .take()
      .become(
        entry?.key ?? key,
        draft.stored,
        before === undefined ? revision : before.createRevision,
        revision,
        before === undefined ? 1 : before.version + 1,
        session,
        draft.expiresAt,
        draft.node,
        this.time,
        entry?.latest,
      );
    this.#install(entry, version);
    return version;
  }

  /**
   * Deletes a live key as part of the pending revision. `stored` is the tombstone's value: the
   * reason, if there is one.
   */
  remove(
    entry: KeyEntry,
    cause: KeyEvent['cause'],
    node: ByteString,
    stored: StoredValue = EMPTY_VALUE,
  ): void {
    const tombstone = this.versions
      .take()
      .become(
        entry.key,
        stored,
        0 as Revision,
        this.nextRevision,
        0,
        0 as SessionId,
        undefined,
        node,
        this.time,
        entry.latest,
        cause,
      );
    this.#install(entry, tombstone);
  }

  /**
   * Renames a live key to an unused name, as part of the pending revision. The record keeps its
   * `createRevision`, which may be in use as a fencing token. Its value is stored again, because
   * two versions must not share memory in a slab.
   */
  move(entry: KeyEntry, key: ByteString): void {
    const { createRevision, version, session, expiresAt, node, time } = entry.latest;
    const stored = this.values.store(entry.latest.value);
    this.remove(entry, 'request', '');
    const moved = this.versions
      .take()
      .become(
        key,
        stored,
        createRevision,
        this.nextRevision,
        version,
        session,
        expiresAt,
        node,
        time,
        undefined,
      );
    this.#install(undefined, moved);
  }

  /** Makes the pending changes, if any, the next revision. Returns the latest revision. */
  commit(): Revision {
    const changes = this.#changes;
    if (changes === undefined) return this.history.last;
    this.#changes = undefined;
    this.history.append(changes);
    return this.history.last;
  }

  #changed(version: KeyVersion): void {
    version.actor = this.actor;
    const changes = this.#changes;
    if (changes === undefined) this.#changes = version;
    else if ('version' in changes) this.#changes = [changes, version];
    else changes.push(version);
  }

  /**
   * Adds a record from a snapshot as the oldest version of its key. Keys must come in order.
   * `bytes` is the encoded record, for packing. Without it, an entry is created at once.
   */
  load(record: KeyRecord, bytes?: Uint8Array): void {
    const packed = bytes && this.packed.add(record, bytes);
    if (packed === undefined) {
      const version = copyVersion(record, this.nodeNames, record.value);
      this.values.settle(version);
      this.#setLatest(undefined, version);
      return;
    }
    const { key, value } = record;
    this.#table.load(key, packed);
    this.#index.appendPacked(key, packed);
    // Count a packed (still encoded) key's memory as if it had an entry, since any use creates one.
    for (const usage of [this.memory, this.memory.live]) {
      usage.version({ key, valueLength: value.length }, 1);
      usage.entry(1);
    }
    this.#liveKeys++;
    this.#liveBytes += RECORD_OVERHEAD_BYTES + key.length + value.length;
    if (!this.quotas.isEmpty) this.quotas.changed(key, undefined, value.length);
  }

  #unpacked(key: ByteString): void {
    const entry = this.#table.get(key);
    if (entry !== undefined) this.#index.unpacked(entry);
  }

  /** Adds a change from a snapshot's history as part of the pending revision. */
  replay(record: KeyRecord, cause: KeyEvent['cause']): void {
    const entry = this.#table.get(record.key);
    // As in `remove`, a tombstone's value (the reason) is kept outside the slabs, because `forget`
    // frees no slab memory.
    const stored = record.version === 0 ? undefined : this.values.store(record.value);
    this.#install(entry, copyVersion(record, this.nodeNames, stored, entry?.latest, cause));
  }

  /** Removes the entry of a deleted key that no read can find any more. */
  forget(entry: KeyEntry): void {
    // Remove from the index first, because it may have to look up the entry in the table.
    this.#index.remove(entry.key);
    this.#table.delete(entry.key);
    this.memory.version(entry.latest, -1);
    this.memory.entry(-1);
    if (this.locks.untrack(entry)) this.memory.place(-1);
  }

  /** Makes `version` the latest of its key, as part of the pending revision. */
  #install(known: KeyEntry | undefined, version: KeyVersion): void {
    this.#changed(version);
    if (known !== undefined) known.latest.isLatest = false;
    this.#setLatest(known, version);
  }

  /** Stores `version` as the latest of its key and updates every index. */
  #setLatest(known: KeyEntry | undefined, version: KeyVersion): void {
    const before = known?.live;
    const entry = known ?? this.#insert(version);
    entry.latest = version;
    this.values.added(version);
    this.memory.replaced(before, version);
    this.#liveBytes += weightOf(version) - (before === undefined ? 0 : weightOf(before));
    if (!this.quotas.isEmpty) {
      const length = version.deleted ? undefined : version.valueLength;
      this.quotas.changed(entry.key, before?.valueLength, length);
    }
    if (isReserved(entry.key) && isDatedTimer(entry.key)) this.#updateCalendar(entry);
    else if (entry.expirySlot >= 0 || version.expiresAt !== undefined) this.expiry.update(entry);
    const wasLive = before !== undefined;
    if (wasLive === version.deleted) {
      if (known !== undefined) this.#index.recount(entry.key, wasLive ? -1 : 1);
      this.#createdOrDeleted(entry, wasLive);
    }
    const owner = before === undefined ? 0 : before.session;
    if (owner !== version.session) this.#changeOwner(entry, owner as SessionId, version.session);
    if (this.listener !== undefined) this.listener.changed(entry, version);
  }

  #updateCalendar(entry: KeyEntry): void {
    const { key, live } = entry;
    this.calendar.update(entry);
    if (live !== undefined && live.expiresAt === undefined) this.unplanned.add(key);
    else this.unplanned.delete(key);
  }

  #insert(version: KeyVersion): KeyEntry {
    const entry = new KeyEntry(version);
    this.#table.add(entry);
    this.#index.insert(entry);
    this.memory.entry(1);
    if (this.locks.isQueueEntry(version)) {
      this.locks.track(entry);
      this.memory.place(1);
    }
    return entry;
  }

  #createdOrDeleted(entry: KeyEntry, isDeleted: boolean): void {
    this.#liveKeys += isDeleted ? -1 : 1;
    this.memory.live.entry(isDeleted ? -1 : 1);
    if (this.locks.isQueueEntry(entry.latest)) {
      this.memory.live.place(isDeleted ? -1 : 1);
      if (isDeleted) this.locks.left(entry);
      else this.locks.joined(entry);
    } else if (isReserved(entry.key)) {
      this.maps.changed(entry.key, isDeleted ? -1 : 1);
      this.tables.changed(entry.key, isDeleted ? -1 : 1);
      this.timers.changed(entry.key, isDeleted ? -1 : 1);
      this.deadLetters.changed(entry.key, isDeleted ? -1 : 1);
    }
  }

  #changeOwner(entry: KeyEntry, from: SessionId, to: SessionId): void {
    if (from !== 0) this.sessions.get(from)?.disown(entry, this.nextRevision);
    if (to !== 0) this.sessions.get(to)?.own(entry);
  }
}

function weightOf(version: KeyVersion): number {
  return version.deleted ? 0 : RECORD_OVERHEAD_BYTES + version.key.length + version.valueLength;
}
