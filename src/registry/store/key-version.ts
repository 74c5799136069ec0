/** The versions of keys, and how their values are stored: fast to put, and small in memory. */
import {
  bytesToByteString,
  byteStringToBytes,
  type ByteWriter,
  copyBytes,
  invariant,
} from '../../base/index.ts';
import type { ValueWritingRecord } from '../schema/codec/record.ts';
import type { KeyEvent } from '../schema/types.ts';
import type { ByteString, KeyRecord, Revision, SessionId } from '../schema/basics.ts';
import type { NodeNames } from './node-names.ts';

/**
 * The longest value that is stored as a byte string when it is not in a slab. A typed array has
 * some 200 bytes of overhead, and takes several times as long to create; a string has 16 bytes.
 * Longer values are stored as typed arrays, which lie outside the heap that the garbage collector
 * moves.
 */
const MAX_STRING_VALUE = 256;

/** A block of memory that many values share. */
export interface Slab {
  /** The slab's memory. Set to an empty array once a new slab reuses that memory. */
  bytes: Uint8Array;
  used: number;
  /** Bytes of values that a read of a retained revision may still need. */
  wanted: number;
  /** When `wanted` falls below this, the remaining values move to another slab. */
  minWanted: number;
  /** The number of values whose change is still in history. */
  inHistory: number;
  /**
   * The versions with values in this slab that were still current when their change left history.
   */
  readonly settled: KeyVersion[];
  /** If the slab holds encoded keys from a snapshot, creates their versions; see `PackedKeys`. */
  unpack: (() => void) | undefined;
}

/** A block of memory with slots of one size; see `ValuePages`. */
export class Page {
  /** The page's memory. Set to an empty array once the page has no values. */
  bytes: Uint8Array;
  /** The version of each slot in use. */
  readonly versions: KeyVersion[] = [];

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }
}

/** A value within a slab or a page. */
export class SlabValue {
  readonly slab: Slab | Page;
  readonly from: number;
  readonly length: number;

  constructor(slab: Slab | Page, from: number, length: number) {
    this.slab = slab;
    this.from = from;
    this.length = length;
  }
}

/**
 * A value as the store keeps it. It is never a view of the buffer in which it arrived, because that
 * would keep the buffer alive.
 */
export type StoredValue = ByteString | Uint8Array | SlabValue;

export const EMPTY_VALUE: StoredValue = '';

/**
 * Copies `value` into its own memory. This is for values of tables and locks, and for long ones;
 * others go to `ValueSlabs`.
 */
export function storeValue(value: Uint8Array): StoredValue {
  if (value.length <= MAX_STRING_VALUE) return bytesToByteString(value);
  // Not `slice`: for a Node.js Buffer that returns a view of the same memory.
  const copy = new Uint8Array(value.length);
  copyBytes(value, copy, 0);
  return copy;
}

/** Returns a stored value as bytes. The result may be a view of the store: do not change it. */
export function bytesOf(stored: StoredValue): Uint8Array {
  if (typeof stored === 'string') return byteStringToBytes(stored);
  if (stored instanceof Uint8Array) return stored;
  const { bytes } = stored.slab;
  invariant(bytes.length > 0, 'a value that is wanted is there');
  return bytes.subarray(stored.from, stored.from + stored.length);
}

/** Returns the value as a string, which `<` compares in the order of its bytes. */
export function byteStringOf(stored: StoredValue): ByteString {
  return typeof stored === 'string' ? stored : bytesToByteString(bytesOf(stored));
}

/** Writes a value with its length, without making an array of a string. */
function writeStored(writer: ByteWriter, stored: StoredValue): void {
  if (typeof stored === 'string') writer.byteString(stored);
  else writer.bytes(bytesOf(stored));
}

/**
 * Compares two values byte by byte, in place. Converting many large values to strings for a sort
 * could fill the heap.
 */
export function compareStored(a: StoredValue, b: StoredValue): number {
  if (typeof a === 'string' && typeof b === 'string') return a < b ? -1 : Number(a > b);
  const shared = Math.min(a.length, b.length);
  const isLong = typeof a !== 'string' && typeof b !== 'string' && shared > MAX_STRING_VALUE;
  for (let i = isLong ? equalWords(bytesOf(a), bytesOf(b)) : 0; i < shared; i++) {
    const difference = byteAt(a, i) - byteAt(b, i);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/** The length of the common beginning, rounded down to words of four bytes. */
function equalWords(a: Uint8Array, b: Uint8Array): number {
  const one = new DataView(a.buffer, a.byteOffset, a.length);
  const other = new DataView(b.buffer, b.byteOffset, b.length);
  const last = Math.min(a.length, b.length) - 4;
  let at = 0;
  while (at <= last && one.getInt32(at, true) === other.getInt32(at, true)) at += 4;
  return at;
}

function byteAt(stored: StoredValue, i: number): number {
  if (typeof stored === 'string') return stored.charCodeAt(i);
  return stored instanceof SlabValue ? stored.slab.bytes[stored.from + i]! : stored[i]!;
}

/**
 * The author of a change: the session's id or, for a user without a session, the negated user id. 0
 * for guests and nodes without a session.
 */
export type Actor = number;

export function sessionOf(actor: Actor): SessionId {
  return (actor > 0 ? actor : 0) as SessionId;
}

/**
 * One version of one key, linked to the previous one. `version` 0 marks a deletion. History
 * consists of these objects, one for each change.
 */
export class KeyVersion implements ValueWritingRecord {
  key: ByteString = '';
  /**
   * The value itself, or the slab or page that holds it at offset `#from`. This saves a `SlabValue`
   * object per version.
   */
  #held: ByteString | Uint8Array | Slab | Page = '';
  #from = 0;
  /** The value's length in bytes. */
  valueLength = 0;
  createRevision: Revision = 0 as Revision;
  modRevision: Revision = 0 as Revision;
  version = 0;
  session: SessionId = 0 as SessionId;
  expiresAt: number | undefined = undefined;
  node: ByteString = '';
  time = 0;
  /** The previous version, which may be a deletion. It is removed once no read can need it. */
  previous: KeyVersion | undefined = undefined;
  /** The cause of the change that made this version. */
  cause: KeyEvent['cause'] = 'request';
  /** The author of the change; 0 after a restore. It is not part of the replicated state. */
  actor: Actor = 0;
  isLatest = true;
  /** The number of cached results that contain this version; see `DedupWindow`. */
  results = 0;
  /** Whether a reader of history may still hold this version, so that it must not be reused. */
  isBorrowed = false;

  /** Sets all fields; for new objects and for those that `VersionPool` reuses. */
  become(
    key: ByteString,
    stored: StoredValue,
    createRevision: Revision,
    modRevision: Revision,
    version: number,
    session: SessionId,
    expiresAt: number | undefined,
    node: ByteString,
    time: number,
    previous: KeyVersion | undefined,
    cause: KeyEvent['cause'] = 'request',
  ): this {
    this.key = key;
    this.stored = stored;
    this.createRevision = createRevision;
    this.modRevision = modRevision;
    this.version = version;
    this.session = session;
    this.expiresAt = expiresAt;
    this.node = node;
    this.time = time;
    this.previous = previous;
    this.cause = cause;
    this.isLatest = true;
    return this;
  }

  get stored(): StoredValue {
    const held = this.#held;
    if (typeof held === 'string' || held instanceof Uint8Array) return held;
    return new SlabValue(held, this.#from, this.valueLength);
  }

  set stored(stored: StoredValue) {
    const isInSlab = stored instanceof SlabValue;
    this.#held = isInSlab ? stored.slab : stored;
    this.#from = isInSlab ? stored.from : 0;
    this.valueLength = stored.length;
  }

  /** The slab or page that holds the value, if any. */
  get slab(): Slab | Page | undefined {
    const held = this.#held;
    return typeof held === 'string' || held instanceof Uint8Array ? undefined : held;
  }

  get value(): Uint8Array {
    return bytesOf(this.stored);
  }

  writeValue(writer: ByteWriter): void {
    writeStored(writer, this.stored);
  }

  /** Whether a cached result or a caller still refers to the version, so it must not be reused. */
  get isReferenced(): boolean {
    return this.isBorrowed || this.results > 0;
  }

  get deleted(): boolean {
    return this.version === 0;
  }
}

/** Whether the key has expired at this cluster time. */
export function isDueAt({ expiresAt }: KeyVersion, time: number): boolean {
  return expiresAt !== undefined && expiresAt <= time;
}

/**
 * Returns the event for the change that made a version. It is valid until the next command is
 * applied, unless the version's `isBorrowed` is set.
 */
export function eventOf(version: KeyVersion): KeyEvent {
  const { previous, cause } = version;
  return {
    type: version.deleted ? 'delete' : 'put',
    record: version,
    previous: previous === undefined || previous.deleted ? undefined : previous,
    cause,
  };
}

/** Makes a version with the contents of `record`; `stored` is a copy of its value. */
export function copyVersion(
  record: KeyRecord,
  names: NodeNames,
  stored: StoredValue = storeValue(record.value),
  previous?: KeyVersion,
  cause?: KeyEvent['cause'],
): KeyVersion {
  return new KeyVersion().become(
    record.key,
    stored,
    record.createRevision,
    record.modRevision,
    record.version,
    record.session,
    record.expiresAt,
    names.shared(record.node),
    record.time,
    previous,
    cause,
  );
}

/** A key in the store. This object stays the same while its versions change. */
export class KeyEntry {
  readonly key: ByteString;
  latest: KeyVersion;
  /** The index in the expiry queue, or -1. */
  expirySlot = -1;
  /** This entry's index in `Session.keys` of the session that owns it, or -1. */
  ownedSlot = -1;
  /**
   * The hash of this key that the hash tree's sums include; both parts are 0 for none. See
   * `tree-hash.ts`.
   */
  hashLow = 0;
  hashHigh = 0;

  constructor(latest: KeyVersion) {
    this.key = latest.key;
    this.latest = latest;
  }

  /** The latest version; undefined if the key is deleted. */
  get live(): KeyVersion | undefined {
    return this.latest.version === 0 ? undefined : this.latest;
  }

  /** The key as it was at `revision`. */
  at(revision: Revision): KeyVersion | undefined {
    let version: KeyVersion | undefined = this.latest;
    while (version !== undefined && version.modRevision > revision) version = version.previous;
    return version === undefined || version.deleted ? undefined : version;
  }
}

export function valueBytes(record: KeyRecord): number {
  return record instanceof KeyVersion ? record.valueLength : record.value.length;
}
