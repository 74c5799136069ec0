import {
  ByteReader,
  ByteWriter,
  crc32,
  MalformedBytesError,
  NEWEST_LEVEL,
  NewerFormatError,
  supports,
} from '../../base/index.ts';
import { causeOf } from '../schema/codec/events.ts';
import { readLimits } from '../schema/codec/limits.ts';
import { readMemoryLimit } from '../schema/codec/memory-limit.ts';
import { rightsChangedAt } from '../commands/login-expiry.ts';
import { readLoginTerms, readRights } from '../schema/codec/rights.ts';
import { readRecord } from '../schema/codec/record.ts';
import { decodeResult } from '../schema/codec/result.ts';
import { copyVersion } from '../store/key-version.ts';
import { limitsFault } from '../schema/limits.ts';
import { LeaderDates } from '../store/leader-dates.ts';
import { Session } from '../store/session-table.ts';
import { BLOCK_HEADER_BYTES, BLOCK_MARK, ItemTag, SnapshotVersion } from './snapshot-format.ts';
import { readLease } from '../schema/lease-id.ts';
import { readCompaction } from './compaction-item.ts';
import { MachinePartsReader, type MachineCode, readMachines, readMarks } from './machine-parts.ts';
import { RegistryState } from '../state.ts';
import type {
  KeyEvent,
  KeyView,
  RegistryResult,
  TxnBranchResult,
  TxnOpResult,
} from '../schema/types.ts';
import type { ByteString, KeyRecord, Revision, SessionId } from '../schema/basics.ts';
import type { RegistryLimits } from '../schema/cluster-limits.ts';
import { readTicket } from '../schema/codec/opening.ts';
import type { Ticket } from '../schema/opening-types.ts';
import { readSpentTickets } from './tickets-item.ts';

/** An error whose message already names the block. */
class DamagedBlockError extends MalformedBytesError {}

/** The longest block. A greater length means that the snapshot is damaged. */
const MAX_BLOCK_BYTES = 2 ** 30;
/**
 * The positions of item types that were added to the format later. All other items must come in the
 * order of their tag numbers.
 */
const RANKS = new Map<number, number>([
  [ItemTag.compaction, ItemTag.session - 0.5],
  [ItemTag.endedLease, ItemTag.key - 0.5],
  [ItemTag.sessionWithTicket, ItemTag.session],
  [ItemTag.spentTickets, ItemTag.key - 0.25],
  [ItemTag.machine, ItemTag.end - 0.5],
]);

/**
 * Builds a state from the chunks of a snapshot, which may be split anywhere. When anything is
 * damaged, missing or out of order, `push` or `finish` throws a `MalformedBytesError` with the
 * location.
 */
export class SnapshotReader {
  readonly #buffered = new ByteWriter();
  #blocks = 0;
  #digest = 0;
  #state: RegistryState | undefined;
  /** The snapshot's revision, as its `meta` item states it. */
  #revision = 0;
  #session: Session | undefined;
  /** Changes of the current revision that are still to come. */
  #changesLeft = 0;
  /** The last item's rank in the required order of items. */
  #lastRank: number = ItemTag.meta;
  #lastKey: ByteString = '';
  #ended = false;
  readonly #machines: MachinePartsReader;

  /**
   * `machines` receive their states from the snapshot. Other machines' states are kept as bytes.
   */
  constructor(machines: MachineCode = { known: new Map(), jobs: undefined }) {
    this.#machines = new MachinePartsReader(machines);
  }

  push(chunk: Uint8Array): void {
    this.#buffered.raw(chunk);
    const bytes = this.#buffered.finish();
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    let at = 0;
    while (bytes.length - at >= BLOCK_HEADER_BYTES) {
      if (view.getUint32(at, true) !== BLOCK_MARK) this.#damaged('it has no block header');
      const length = view.getUint32(at + 4, true);
      if (length > MAX_BLOCK_BYTES) this.#damaged(`it claims to be ${length} bytes long`);
      const end = at + BLOCK_HEADER_BYTES + length;
      if (end > bytes.length) break;
      this.#readBlock(bytes.subarray(at + BLOCK_HEADER_BYTES, end), view.getUint32(at + 8, true));
      at = end;
    }
    if (at === 0) return;
    const rest = bytes.slice(at);
    this.#buffered.reset().raw(rest);
  }

  /** Returns the state; to be called after the last chunk. */
  finish(): RegistryState {
    const state = this.#state;
    if (this.#buffered.length > 0) this.#damaged('it is truncated');
    if (state === undefined || !this.#ended) this.#damaged('it and all later blocks are missing');
    state.store.locks.restoreOrder();
    state.loginExpiry.update(rightsChangedAt(state));
    readMachines(state);
    return state;
  }

  /**
   * Like `finish`, but also installs the machines' states, for a replica. Throws a
   * `WrongProgramError` if this program lacks an active machine.
   */
  finishWithMachines(): RegistryState {
    const state = this.finish();
    this.#machines.finish();
    return state;
  }

  #damaged(why: string): never {
    throw new DamagedBlockError(`damaged snapshot: block ${this.#blocks}: ${why}`);
  }

  #readBlock(payload: Uint8Array, checksum: number): void {
    if (this.#ended) this.#damaged('it comes after the end');
    if (crc32(payload) !== checksum) this.#damaged('its checksum does not match its contents');
    const reader = new ByteReader(payload);
    try {
      while (reader.remaining > 0) this.#readItem(reader);
    } catch (error) {
      if (!(error instanceof MalformedBytesError) || error instanceof NewerFormatError) throw error;
      if (error instanceof DamagedBlockError) throw error;
      this.#damaged(error.message);
    }
    this.#blocks++;
    const bytes = new Uint8Array(4);
    new DataView(bytes.buffer).setUint32(0, checksum, true);
    this.#digest = crc32(bytes, 0, bytes.length, this.#digest);
  }

  #readItem(reader: ByteReader): void {
    const tag = reader.u8();
    if (tag === ItemTag.meta) {
      this.#readMeta(reader);
      return;
    }
    const state = this.#state;
    if (state === undefined) this.#damaged('the snapshot does not begin with its header');
    this.#checkOrder(tag);
    switch (tag) {
      case ItemTag.session:
        this.#readSession(reader, state);
        return;
      case ItemTag.sessionWithTicket:
        this.#readSession(reader, state, readTicket(reader));
        return;
      case ItemTag.spentTickets:
        readSpentTickets(reader, state.store.sessions.tickets);
        return;
      case ItemTag.result:
        this.#readResult(reader, state);
        return;
      case ItemTag.compaction:
        readCompaction(reader, state.compaction);
        return;
      case ItemTag.endedLease:
        state.store.sessions.endedLeases.add({
          session: reader.varint() as SessionId,
          lease: readLease(reader),
          releasedAt: reader.varint(),
        });
        return;
      case ItemTag.key:
        this.#readKey(reader, state);
        return;
      case ItemTag.revision:
        this.#changesLeft = reader.varint();
        return;
      case ItemTag.put:
        this.#readChange(reader, state, 'put');
        return;
      case ItemTag.delete:
        this.#readChange(reader, state, 'delete');
        return;
      case ItemTag.machine:
        this.#machines.push(reader.byteString(), reader.bytes());
        return;
      case ItemTag.end:
        this.#readEnd(reader, state);
        return;
      default:
        this.#damaged(`unknown item type ${tag}`);
    }
  }

  /**
   * Sessions, keys, revisions, machines and the end must come in this order, and changes only after
   * their revision.
   */
  #checkOrder(tag: number): void {
    const isChange = tag === ItemTag.put || tag === ItemTag.delete;
    if (isChange !== this.#changesLeft > 0) this.#damaged(`item ${tag} is out of place`);
    if (isChange || tag === ItemTag.result) return;
    const rank = RANKS.get(tag) ?? tag;
    if (rank < this.#lastRank) this.#damaged(`item ${tag} is out of order`);
    this.#lastRank = rank;
  }

  #readMeta(reader: ByteReader): void {
    if (this.#state !== undefined) this.#damaged('the snapshot has two headers');
    const version = reader.varint();
    const {
      withoutLevel: oldest,
      withLevel,
      withMachines,
      withMemoryLimit: newest,
    } = SnapshotVersion;
    if (version > newest) throw new NewerFormatError('snapshot of format version', version, newest);
    if (version < oldest) this.#damaged(`no release wrote format version ${version}`);
    this.#revision = reader.varint();
    const compactRevision = reader.varint() as Revision;
    const time = reader.varint();
    const limits = this.#readLimits(reader);
    this.#state = new RegistryState(
      limits,
      compactRevision,
      time,
      undefined,
      this.#machines.machines,
    );
    if (version >= withLevel) this.#readLevel(reader, this.#state);
    if (version < withMachines) return;
    this.#machines.machines.lastIndex = reader.varint();
    const rights = readRights(reader);
    const records = version > withMachines ? readLoginTerms(reader, rights) : rights;
    this.#state.rights = this.#state.rights.with(records);
    if (version === withMachines) return;
    this.#state.budget.limit = readMemoryLimit(reader);
    readMarks(reader, this.#state);
  }

  #readLevel(reader: ByteReader, state: RegistryState): void {
    const level = reader.varint();
    if (level > NEWEST_LEVEL) throw new NewerFormatError('snapshot of level', level, NEWEST_LEVEL);
    state.setLevel(level);
    state.store.locks.movedAt = reader.varint();
    state.configuredLimits = this.#readLimits(reader);
    if (!supports(level, 'storedDates')) return;
    const spans = Array.from({ length: reader.varint() }, () => {
      return { from: reader.varint(), origin: reader.varint() };
    });
    state.dates = new LeaderDates(spans);
  }

  #readLimits(reader: ByteReader): RegistryLimits {
    const limits = readLimits(reader);
    const fault = limitsFault(limits);
    if (fault !== undefined) this.#damaged(fault);
    return limits;
  }

  #readSession(reader: ByteReader, state: RegistryState, ticket?: Ticket): void {
    const id = reader.varint() as SessionId;
    const ttlMs = reader.varint();
    const label = reader.byteString();
    const metadata = new Uint8Array(reader.bytes());
    const openedAt = reader.varint();
    const trapExits = reader.boolean();
    const floor = reader.varint();
    const lease =
      supports(state.level, 'leases') && reader.boolean() ? readLease(reader) : undefined;
    if (lease !== undefined && state.store.sessions.withLease(lease) !== undefined) {
      this.#damaged(`two sessions with lease id ${lease}`);
    }
    const owner = supports(state.level, 'authorization') ? reader.varint() : 0;
    const opened = { id, ttlMs, label, metadata, openedAt, trapExits };
    this.#session = new Session({ ...opened, lease, owner, ticket });
    if (supports(state.level, 'sessionClaims') && owner === 0)
      this.#session.owner = reader.varint();
    this.#session.window.acknowledge(floor);
    state.store.sessions.add(this.#session);
  }

  #readResult(reader: ByteReader, state: RegistryState): void {
    if (this.#session === undefined) this.#damaged('a cached result without a session');
    const sequence = reader.varint();
    const { window } = this.#session;
    const before = window.heapBytes;
    window.record(sequence, detached(state, decodeResult(reader.bytes())));
    state.store.memory.results(window.heapBytes - before);
  }

  #readKey(reader: ByteReader, { store }: RegistryState): void {
    const begin = reader.offset;
    const record = readRecord(reader);
    if (record.key <= this.#lastKey) this.#damaged('its keys are not in their order');
    this.#lastKey = record.key;
    store.load(record, reader.readSince(begin));
  }

  #readChange(reader: ByteReader, state: RegistryState, type: KeyEvent['type']): void {
    const cause = type === 'put' ? 'request' : causeOf(reader.u8());
    state.store.replay(readRecord(reader), cause);
    if (--this.#changesLeft === 0) state.commit();
  }

  #readEnd(reader: ByteReader, state: RegistryState): void {
    const blocks = reader.varint();
    const digest = reader.u32();
    if (blocks !== this.#blocks || digest !== this.#digest) {
      this.#damaged(`its end marker (${blocks} blocks) does not match the blocks before it`);
    }
    if (state.store.revision !== this.#revision) {
      this.#damaged(`history ends at ${state.store.revision}, not at ${this.#revision}`);
    }
    this.#ended = true;
  }
}

/** Copies the values of a result out of the snapshot's block. */
function detached(state: RegistryState, result: RegistryResult): RegistryResult {
  if (result.type === 'key') return { ...result, view: detachedView(state, result.view) };
  if (result.type === 'machine') return { ...result, payload: new Uint8Array(result.payload) };
  if (result.type === 'stored') return { ...result, record: detachedRecord(state, result.record) };
  return result.type === 'txn' ? { ...result, ...detachedBranch(state, result) } : result;
}

function detachedBranch(
  state: RegistryState,
  { succeeded, results }: TxnBranchResult,
): TxnBranchResult {
  return { succeeded, results: results.map((result) => detachedOp(state, result)) };
}

function detachedOp(state: RegistryState, result: TxnOpResult): TxnOpResult {
  if ('view' in result) return { ...result, view: detachedView(state, result.view) };
  if ('views' in result) {
    return { ...result, views: result.views.map((view) => detachedView(state, view)) };
  }
  if (result.type === 'machine') return { ...result, payload: new Uint8Array(result.payload) };
  return result.type === 'txn' ? { type: 'txn', ...detachedBranch(state, result) } : result;
}

function detachedView(state: RegistryState, view: KeyView): KeyView {
  return view.record === undefined ? view : { ...view, record: detachedRecord(state, view.record) };
}

function detachedRecord(state: RegistryState, record: KeyRecord): KeyRecord {
  return copyVersion(record, state.store.nodeNames);
}

/**
 * Calls `take` with every item of `source`. If the source fails or `take` throws, rejects at once
 * and closes the source.
 */
export function drain<T>(source: AsyncIterable<T>, take: (chunk: T) => void): Promise<void> {
  const iterator = source[Symbol.asyncIterator]();
  const takeRest = (): Promise<void> =>
    iterator.next().then((step) => {
      if (step.done === true) return undefined;
      take(step.value);
      return takeRest();
    });
  const leave = (): Promise<unknown> => iterator.return?.() ?? Promise.resolve();
  return takeRest().catch((error: unknown) =>
    leave().then(() => {
      throw error;
    }),
  );
}
