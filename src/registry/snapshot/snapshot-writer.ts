import { ByteWriter, crc32, supports } from '../../base/index.ts';
import { causeNumber } from '../schema/codec/events.ts';
import { writeLimits } from '../schema/codec/limits.ts';
import { writeMemoryLimit } from '../schema/codec/memory-limit.ts';
import { writeRecord } from '../schema/codec/record.ts';
import { encodeResult } from '../schema/codec/result.ts';
import { writeLoginTerms, writeRights } from '../schema/codec/rights.ts';
import type { DedupWindow } from '../store/dedup-window.ts';
import type { EndedLease } from '../store/ended-leases.ts';
import { changeAt, changeCount } from '../store/history.ts';
import type { KeyEntry } from '../store/key-version.ts';
import type { PackedKey } from '../store/packed-keys.ts';
import { type DatedSpan } from '../store/leader-dates.ts';
import { type Session, writeSessionFields } from '../store/session-table.ts';
import {
  BLOCK_BYTES,
  BLOCK_HEADER_BYTES,
  BLOCK_MARK,
  CHUNK_BYTES,
  ItemTag,
  SnapshotVersion,
} from './snapshot-format.ts';
import type { MachineParts } from '../hosted-machines.ts';
import { type CapturedCompaction, captureCompaction, writeCompaction } from './compaction-item.ts';
import { type MachineMarks, marksOf, writeMarks } from './machine-parts.ts';
import { writeLease } from '../schema/lease-id.ts';
import type { RegistryState } from '../state.ts';
import type { MemoryLimit, RegistryLimits } from '../schema/cluster-limits.ts';
import type { RightsRecords } from '../schema/rights-types.ts';
import type { ByteString, Revision } from '../schema/basics.ts';
import { writeTicket } from '../schema/codec/opening.ts';
import type { CapturedTickets } from '../store/tickets.ts';
import { writeSpentTickets } from './tickets-item.ts';

/** The size of a full block: its header and a payload of `BLOCK_BYTES`. */
const FULL_BYTES = BLOCK_HEADER_BYTES + BLOCK_BYTES;
const EMPTY_HEADER = new Uint8Array(BLOCK_HEADER_BYTES);
/** The empty chunk that is yielded after a step of work that produced no output. */
export const PAUSE: Uint8Array = new Uint8Array(0);
/**
 * The writer pauses after this many keys, even if they have not filled a block. Keys created after
 * the compact revision produce no output, so filling a block could take too long.
 */
const KEYS_PER_PAUSE = 4096;

interface CapturedSession {
  readonly session: Session;
  readonly window: DedupWindow;
  readonly owner: number;
}

/**
 * A point-in-time view of the state, without a copy of it. Keys and history are versioned and only
 * pinned. A session's window is copied on write. Only the lists of sessions, of ended leases, of
 * spent tickets and of compacted deletes are copied now.
 */
export class SnapshotView {
  readonly revision: Revision;
  readonly compactRevision: Revision;
  readonly compaction: CapturedCompaction;
  readonly time: number;
  readonly limits: RegistryLimits;
  readonly configuredLimits: RegistryLimits;
  readonly memoryLimit: MemoryLimit | undefined;
  readonly level: number;
  readonly dates: readonly DatedSpan[];
  readonly queueKeysMovedAt: number;
  readonly sessions: readonly CapturedSession[];
  readonly endedLeases: readonly EndedLease[];
  readonly spentTickets: readonly CapturedTickets[];
  /** The hosted machines' states; empty at the levels without `hostedMachines`. */
  readonly machines: MachineParts;
  readonly machineMarks: MachineMarks;
  readonly lastMachineIndex: number;
  readonly rights: RightsRecords;
  readonly state: RegistryState;
  /** Why the view can no longer be read; undefined while it is open. */
  #closed: string | undefined;

  /** @param hasHistory false gives the state as if it had just been compacted */
  constructor(state: RegistryState, hasHistory = true) {
    this.state = state;
    this.revision = state.store.revision;
    this.compactRevision = hasHistory ? state.compaction.compactRevision : this.revision;
    this.compaction = captureCompaction(state.compaction);
    this.time = state.store.time;
    this.limits = state.limits;
    this.configuredLimits = state.configuredLimits;
    this.memoryLimit = state.budget.limit;
    this.level = state.level;
    this.dates = state.dates.spans;
    this.queueKeysMovedAt = state.store.locks.movedAt;
    this.sessions = Array.from(state.store.sessions.values(), (session) => {
      session.window.shared = true;
      return { session, window: session.window, owner: session.owner };
    });
    this.endedLeases = state.store.sessions.endedLeases.visibleFrom(this.compactRevision);
    this.spentTickets = state.store.sessions.tickets.captureSpent();
    this.machines = supports(state.level, 'hostedMachines') ? state.machines.capture() : [];
    this.lastMachineIndex = state.machines.lastIndex;
    this.machineMarks = marksOf(state);
    this.rights = state.rights.records;
    state.compaction.pin(this);
  }

  get open(): boolean {
    return this.#closed === undefined;
  }

  /** Throws if the view is closed, because the store may have reused the memory that it pinned. */
  assertOpen(): void {
    if (this.#closed !== undefined) throw new Error(`the snapshot was given up: ${this.#closed}`);
  }

  /** Allows the store to clean up history again. Idempotent. */
  close(reason: string): void {
    this.#closed ??= reason;
    this.state.compaction.unpin(this);
  }
}

/**
 * Encodes a view incrementally, as chunks are requested, and closes it at the end. An empty chunk
 * is a pause in long work.
 */
export function* writeSnapshot(view: SnapshotView): Generator<Uint8Array, void, undefined> {
  for (const chunk of writeInPlace(view)) yield new Uint8Array(chunk);
}

/** Like `writeSnapshot`, but a chunk is overwritten once the next one is requested. */
export function* writeInPlace(view: SnapshotView): Generator<Uint8Array, void, undefined> {
  const blocks = new BlockWriter();
  try {
    view.assertOpen();
    for (const _ of writeItems(view, blocks.items)) {
      if (blocks.items.length >= FULL_BYTES) yield* blocks.finish();
      else yield PAUSE;
      view.assertOpen();
    }
    blocks.items.u8(ItemTag.end).varint(blocks.count).u32(blocks.digest);
    yield* blocks.finish();
  } finally {
    view.close('it was read to its end, or its reader was closed');
  }
}

/** Writes all items but `end`. Yields whenever a block is full, and after `KEYS_PER_PAUSE` keys. */
function* writeItems(view: SnapshotView, items: ByteWriter): Generator<undefined> {
  writeMeta(items, view);
  if (supports(view.level, 'compactionTakeover'))
    writeCompaction(items.u8(ItemTag.compaction), view.compaction);
  for (const one of view.sessions) {
    const { window } = one;
    writeSession(items, one, view.level);
    if (items.length >= FULL_BYTES) yield;
    for (const [sequence, result] of window.results()) {
      items.u8(ItemTag.result).varint(sequence).bytes(encodeResult(result));
      if (items.length >= FULL_BYTES) yield;
    }
  }
  for (const { session, lease, releasedAt } of view.endedLeases) {
    writeLease(items.u8(ItemTag.endedLease).varint(session), lease);
    items.varint(releasedAt);
    if (items.length >= FULL_BYTES) yield;
  }
  writeSpentTickets(items, view.spentTickets);
  yield* writeKeys(view, items);
  yield* writeHistory(view, items);
  for (const [name, chunks] of view.machines) {
    for (const chunk of chunks) {
      items.u8(ItemTag.machine).byteString(name).bytes(chunk);
      if (items.length >= FULL_BYTES) yield;
    }
  }
}

function writeMeta(items: ByteWriter, view: SnapshotView): void {
  items.u8(ItemTag.meta).varint(versionAt(view.level));
  items.varint(view.revision).varint(view.compactRevision).varint(view.time);
  writeLimits(items, view.limits);
  if (!supports(view.level, 'storedLevel')) return;
  items.varint(view.level).varint(view.queueKeysMovedAt);
  writeLimits(items, view.configuredLimits);
  if (supports(view.level, 'storedDates')) writeDates(items, view.dates);
  if (supports(view.level, 'hostedMachines')) items.varint(view.lastMachineIndex);
  if (supports(view.level, 'authorization')) writeRights(items, view.rights);
  if (supports(view.level, 'loginTerms')) writeLoginTerms(items, view.rights);
  if (supports(view.level, 'replicatedMemoryLimit')) writeMemoryLimit(items, view.memoryLimit);
  if (supports(view.level, 'machineDigests')) writeMarks(items, view.machineMarks);
}

function writeDates(items: ByteWriter, dates: readonly DatedSpan[]): void {
  items.varint(dates.length);
  for (const { from, origin } of dates) items.varint(from).varint(origin);
}

function versionAt(level: number): number {
  if (!supports(level, 'storedLevel')) return SnapshotVersion.withoutLevel;
  if (!supports(level, 'hostedMachines')) return SnapshotVersion.withLevel;
  return supports(level, 'replicatedMemoryLimit')
    ? SnapshotVersion.withMemoryLimit
    : SnapshotVersion.withMachines;
}

function writeSession(
  items: ByteWriter,
  { session, window, owner }: CapturedSession,
  level: number,
): void {
  if (session.ticket === undefined) items.u8(ItemTag.session);
  else writeTicket(items.u8(ItemTag.sessionWithTicket), session.ticket);
  writeSessionFields(items, session);
  items.varint(window.floor);
  if (!supports(level, 'leases')) return;
  items.boolean(session.lease !== undefined);
  if (session.lease !== undefined) writeLease(items, session.lease);
  items.varint(session.opener);
  if (supports(level, 'sessionClaims') && session.opener === 0) items.varint(owner);
}

/** Writes the keys as of the compact revision. */
function* writeKeys(view: SnapshotView, items: ByteWriter): Generator<undefined> {
  let start: ByteString | undefined = '';
  let keys = 0;
  while (start !== undefined) {
    const chunk = view.state.store.chunkFrom(start);
    keys += chunk.length;
    start = writeNextKeys(view, items, chunk);
    if (items.length < FULL_BYTES && keys < KEYS_PER_PAUSE) continue;
    yield;
    keys = 0;
  }
}

/**
 * Writes the next keys, and stops when the block is full. Returns the key to continue from;
 * undefined after the last key.
 */
function writeNextKeys(
  { state: { store }, compactRevision }: SnapshotView,
  items: ByteWriter,
  chunk: readonly (KeyEntry | PackedKey)[],
): ByteString | undefined {
  let last: KeyEntry | PackedKey | undefined;
  for (const item of chunk) {
    last = item;
    if (typeof item === 'number') {
      store.packed.write(items.u8(ItemTag.key), item);
    } else {
      const version = item.at(compactRevision);
      if (version !== undefined) writeRecord(items.u8(ItemTag.key), version);
    }
    if (items.length >= FULL_BYTES) break;
  }
  return last === undefined ? undefined : `${store.keyOf(last)}\0`;
}

/** Writes the changes after the compact revision. */
function* writeHistory(view: SnapshotView, items: ByteWriter): Generator<undefined> {
  for (let revision = view.compactRevision + 1; revision <= view.revision; revision++) {
    const changes = view.state.store.history.at(revision)!;
    const count = changeCount(changes);
    items.u8(ItemTag.revision).varint(count);
    for (let i = 0; i < count; i++) {
      const version = changeAt(changes, i);
      if (version.deleted) items.u8(ItemTag.delete).u8(causeNumber(version.cause));
      else items.u8(ItemTag.put);
      writeRecord(items, version);
      if (items.length >= FULL_BYTES) yield;
    }
  }
}

/**
 * Packs items into blocks, and splits blocks into chunks. All blocks reuse one buffer, because a
 * new buffer for each would keep the garbage collector busy.
 */
class BlockWriter {
  /**
   * The current block: space for its header, then its items. The buffer grows on demand, because
   * many states are far smaller than a block.
   */
  readonly items: ByteWriter = new ByteWriter().raw(EMPTY_HEADER);
  count = 0;
  /** The CRC-32 over the checksums of the blocks so far. */
  digest = 0;

  /** Returns the chunks of the current block, or none if it is empty, and begins the next. */
  *finish(): Generator<Uint8Array> {
    const block = this.items.finish();
    if (block.length === BLOCK_HEADER_BYTES) return;
    const header = new DataView(block.buffer);
    header.setUint32(0, BLOCK_MARK, true);
    header.setUint32(4, block.length - BLOCK_HEADER_BYTES, true);
    header.setUint32(8, crc32(block, BLOCK_HEADER_BYTES), true);
    this.count++;
    this.digest = crc32(block, 8, BLOCK_HEADER_BYTES, this.digest);
    for (let at = 0; at < block.length; at += CHUNK_BYTES) {
      yield block.subarray(at, Math.min(at + CHUNK_BYTES, block.length));
    }
    this.items.truncate(BLOCK_HEADER_BYTES);
  }
}

/** Makes an async iterable of `source`. `leave` is called when a reader stops before the end. */
export function toAsyncIterable<T>(source: Iterator<T>, leave: () => void): AsyncIterable<T> {
  const iterator: AsyncIterator<T> = {
    next: () => new Promise((resolve) => resolve(source.next())),
    return: () => {
      leave();
      source.return?.();
      return Promise.resolve({ done: true, value: undefined });
    },
  };
  return { [Symbol.asyncIterator]: () => iterator };
}
