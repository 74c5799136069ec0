import { ByteReader, type ByteWriter } from '../../base/index.ts';
import type { ByteString, KeyRecord } from '../schema/basics.ts';
import { readRecord, skipRecordBody } from '../schema/codec/record.ts';
import { mayBeQueueKey } from '../schema/lock-queue-keys.ts';
import { isReserved } from '../schema/reserved-keys.ts';
import { copyVersion, KeyEntry, SlabValue, type Slab } from './key-version.ts';
import type { NodeNames } from './node-names.ts';
import { fitsSlab, MAX_SLAB_VALUE, SLAB_BYTES, type ValueSlabs } from './value-slabs.ts';

/** The handle of a key that is or was packed: the number of its slab, and its offset there. */
export type PackedKey = number;

/** Records lie at multiples of this many bytes, so that a `PackedKey` has 31 bits at most. */
const ALIGNMENT = 8;
const SLOTS = SLAB_BYTES / ALIGNMENT;
const MAX_SLABS = 2 ** 31 / SLOTS;
/** The longest record that stays packed. A longer one gets a `KeyEntry` at once. */
const MAX_RECORD_BYTES = 2 * MAX_SLAB_VALUE;
/** The most keys in a slab: a command may have to wait while all of them are unpacked. */
const MAX_KEYS = 1024;

/** The values of the flag byte before each record, which shows whether the key is still packed. */
const UNPACKED = 0;
const PACKED = 1;

/**
 * The keys of a snapshot that were not used since it was restored. They stay packed in slabs, as
 * the records that the snapshot has. Making entries and versions for a million keys would take
 * seconds, and the garbage collector would scan them again and again.
 *
 * `KeyTable` and `OrderedIndex` have a `PackedKey` in place of the key's entry. The table gets the
 * entry when the key is looked up, and the index when the key is listed.
 */
export class PackedKeys {
  readonly #values: ValueSlabs;
  readonly #names: NodeNames;
  readonly #replaceNumber: (key: ByteString) => void;
  readonly #slabs: (Slab | undefined)[] = [];
  /** The number of keys in the slab that is being filled. */
  #lastKeys = 0;

  /** `replaceNumber` must replace a key's `PackedKey` by its entry, in the table and the index. */
  constructor(values: ValueSlabs, names: NodeNames, replaceNumber: (key: ByteString) => void) {
    this.#values = values;
    this.#names = names;
    this.#replaceNumber = replaceNumber;
  }

  /**
   * Packs a key whose record is encoded in `bytes`. Returns undefined for a key that needs an entry
   * at once: `mayBePacked` excludes it, its record is too long, or `MAX_SLABS` is reached.
   */
  add(record: KeyRecord, bytes: Uint8Array): PackedKey | undefined {
    if (!mayBePacked(record) || bytes.length > MAX_RECORD_BYTES) return undefined;
    let slab = this.#slabs.at(-1);
    const hasCapacity = this.#lastKeys < MAX_KEYS && slab && slab.used + bytes.length < SLAB_BYTES;
    if (slab === undefined || !hasCapacity) {
      if (this.#slabs.length === MAX_SLABS) return undefined;
      slab = this.#values.slabForKeys();
      const number = this.#slabs.push(slab) - 1;
      slab.unpack = () => this.#unpackSlab(number);
      this.#lastKeys = 0;
    }
    const begin = slab.used;
    slab.bytes[begin] = PACKED;
    slab.bytes.set(bytes, begin + 1);
    slab.used = nextAligned(begin + 1 + bytes.length);
    slab.wanted += record.value.length;
    slab.minWanted += record.value.length / 2;
    this.#lastKeys++;
    return (this.#slabs.length - 1) * SLOTS + begin / ALIGNMENT;
  }

  keyAt(packed: PackedKey): ByteString {
    return this.#reader(packed).byteString();
  }

  valueLengthOf(packed: PackedKey): number {
    const reader = this.#reader(packed);
    reader.skipBytes();
    return reader.bytes().length;
  }

  isPacked(packed: PackedKey): boolean {
    return this.#slabOf(packed).bytes[beginOf(packed)] === PACKED;
  }

  /** Makes the key's entry; to be called once. */
  unpack(packed: PackedKey): KeyEntry {
    const slab = this.#slabOf(packed);
    const { bytes } = slab;
    bytes[beginOf(packed)] = UNPACKED;
    const record = readRecord(this.#reader(packed));
    const { length, byteOffset } = record.value;
    const from = byteOffset - bytes.byteOffset;
    const version = copyVersion(record, this.#names, new SlabValue(slab, from, length));
    slab.settled.push(version);
    return new KeyEntry(version);
  }

  /** Writes the record of a packed key. */
  write(writer: ByteWriter, packed: PackedKey): void {
    const reader = this.#reader(packed);
    const { offset } = reader;
    reader.skipBytes();
    skipRecordBody(reader);
    writer.raw(reader.readSince(offset));
  }

  /** Unpacks all keys of a slab that is about to be emptied, since few of its values are needed. */
  #unpackSlab(number: number): void {
    const { bytes, used } = this.#slabs[number]!;
    for (let at = 0; at < used;) {
      const reader = new ByteReader(bytes, at + 1);
      this.#replaceNumber(reader.byteString());
      skipRecordBody(reader);
      at = nextAligned(reader.offset);
    }
    this.#slabs[number] = undefined;
  }

  #slabOf(packed: PackedKey): Slab {
    return this.#slabs[Math.floor(packed / SLOTS)]!;
  }

  #reader(packed: PackedKey): ByteReader {
    return new ByteReader(this.#slabOf(packed).bytes, beginOf(packed) + 1);
  }
}

/**
 * Whether a record can stay packed: only `KeyTable` and `OrderedIndex` may refer to it, so it has
 * no session, TTL or special key. Its value must not be empty, because slabs are freed by counting
 * their value bytes.
 */
function mayBePacked({ key, value, session, expiresAt }: KeyRecord): boolean {
  const isPlain =
    session === 0 && expiresAt === undefined && !isReserved(key) && !mayBeQueueKey(key);
  return isPlain && fitsSlab(value);
}

function beginOf(packed: PackedKey): number {
  return (packed % SLOTS) * ALIGNMENT;
}

function nextAligned(at: number): number {
  return Math.ceil(at / ALIGNMENT) * ALIGNMENT;
}
