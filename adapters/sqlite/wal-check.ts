/**
 * Detects damage in SQLite's write-ahead log (WAL). SQLite treats the first bad frame as the end of
 * the WAL. After a crash this may be right: the last transaction was torn and never acknowledged.
 * But if a later transaction follows, the transaction with the bad frame was complete and
 * acknowledged, since each waits for its fsync. The frame was then damaged afterwards, and opening
 * the WAL would silently drop acknowledged entries.
 *
 * Layout and checksum: "WAL Format" in the SQLite file format documentation, sections 4.1 to 4.3.
 */
import {
  closeSync,
  existsSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  openSync,
  readSync,
  statSync,
  writeSync,
} from 'node:fs';

const WAL_HEADER_BYTES = 32;
const FRAME_HEADER_BYTES = 24;
const PIECE_BYTES = 1024 * 1024;
const MAGIC_LITTLE_ENDIAN = 0x377f0682;
const MAGIC_BIG_ENDIAN = 0x377f0683;

/** The running checksum: two sums modulo 2^32 that depend on each other. */
class Checksum {
  s0 = 0;
  s1 = 0;
  readonly #littleEndian: boolean;

  constructor(littleEndian: boolean) {
    this.#littleEndian = littleEndian;
  }

  add(bytes: Buffer): void {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    let { s0, s1 } = this;
    for (let at = 0; at < bytes.length; at += 8) {
      s0 = (s0 + view.getUint32(at, this.#littleEndian) + s1) | 0;
      s1 = (s1 + view.getUint32(at + 4, this.#littleEndian) + s0) | 0;
    }
    this.s0 = s0;
    this.s1 = s1;
  }

  matches(bytes: Buffer, at: number): boolean {
    return bytes.readInt32BE(at) === this.s0 && bytes.readInt32BE(at + 4) === this.s1;
  }
}

/** Reads the frames of one log file, in order. */
class WalReader {
  readonly #file: number;
  readonly #frame: Buffer;
  readonly #salts: Buffer;
  readonly #checksum: Checksum;
  #number = 0;

  constructor(file: number, header: Buffer, checksum: Checksum) {
    this.#file = file;
    this.#frame = Buffer.alloc(FRAME_HEADER_BYTES + header.readUInt32BE(8));
    this.#salts = Buffer.from(header.subarray(16, 24));
    this.#checksum = checksum;
  }

  get frameBytes(): number {
    return this.#frame.length;
  }

  /** The number of the last frame read, from 1. */
  get number(): number {
    return this.#number;
  }

  /** Reads the next frame; returns false when there is no complete one. */
  next(): boolean {
    const { length } = this.#frame;
    const at = WAL_HEADER_BYTES + this.#number * length;
    if (readSync(this.#file, this.#frame, 0, length, at) < length) return false;
    this.#number++;
    return true;
  }

  /**
   * Whether the frame was written since the WAL was last reset, rather than left over from before.
   * Each reset picks two new salts. One matching salt is enough, since the other may be damaged.
   */
  get isCurrent(): boolean {
    const salts = this.#salts;
    return (
      salts.compare(this.#frame, 8, 12, 0, 4) === 0 ||
      salts.compare(this.#frame, 12, 16, 4, 8) === 0
    );
  }

  get endsTransaction(): boolean {
    return this.#frame.readUInt32BE(4) !== 0;
  }

  /**
   * Whether the frame's salts and checksum are valid. Advances the running checksum, so call it
   * once for each frame.
   */
  isGood(): boolean {
    if (!this.#salts.equals(this.#frame.subarray(8, 16))) return false;
    this.#checksum.add(this.#frame.subarray(0, 8));
    this.#checksum.add(this.#frame.subarray(FRAME_HEADER_BYTES));
    return this.#checksum.matches(this.#frame, 16);
  }
}

/**
 * Calls `use` with a reader of the WAL's frames, or with undefined if its header is invalid. Does
 * not call it if the file is missing or shorter than a header.
 */
function withFrames<T>(
  path: string,
  flags: 'r' | 'r+',
  use: (reader: WalReader | undefined, file: number) => T,
): T | undefined {
  if (!existsSync(path)) return undefined;
  const file = openSync(path, flags);
  try {
    const header = Buffer.alloc(WAL_HEADER_BYTES);
    if (readSync(file, header, 0, WAL_HEADER_BYTES, 0) < WAL_HEADER_BYTES) return undefined;
    const magic = header.readUInt32BE(0);
    const checksum = new Checksum(magic === MAGIC_LITTLE_ENDIAN);
    checksum.add(header.subarray(0, 24));
    const isKnown = magic === MAGIC_LITTLE_ENDIAN || magic === MAGIC_BIG_ENDIAN;
    const isGood = isKnown && checksum.matches(header, 24);
    return use(isGood ? new WalReader(file, header, checksum) : undefined, file);
  } finally {
    closeSync(file);
  }
}

/** Whether the write-ahead log exists, and is longer than its own header plus one frame header. */
export function hasFrames(path: string): boolean {
  const stats = statSync(path, { throwIfNoEntry: false });
  return stats !== undefined && stats.size > WAL_HEADER_BYTES + FRAME_HEADER_BYTES;
}

/** Describes the damage in the write-ahead log `path`; undefined without damage. */
export function findWalDamage(path: string): string | undefined {
  return withFrames(path, 'r', (reader) => {
    if (reader === undefined) return 'its header fails its checksum';
    return readValidFrames(reader).isBad ? damageAfter(reader) : undefined;
  });
}

/**
 * Truncates the WAL after its last complete transaction, then rewrites and syncs it. Needed on
 * opening and after a failed sync. Call it while the database is locked, and after SQLite has
 * recovered it.
 *
 * Without the truncation, the remains of several torn transactions could look like transactions
 * after a damaged one, since each new transaction overwrites only their beginning. The rewrite is
 * needed because the valid part may exist only in the page cache, which treats it as written after
 * a failed sync.
 */
export function settleWal(path: string): void {
  withFrames(path, 'r+', (reader, file) => {
    if (reader === undefined) return;
    const length = WAL_HEADER_BYTES + readValidFrames(reader).frames * reader.frameBytes;
    if (fstatSync(file).size > length) ftruncateSync(file, length);
    const piece = Buffer.alloc(PIECE_BYTES);
    for (let at = 0; at < length;) {
      const count = readSync(file, piece, 0, piece.length, at);
      at += writeSync(file, piece, 0, count, at);
    }
    fsyncSync(file);
  });
}

interface ValidFrames {
  /** The number of frames in complete transactions. */
  readonly frames: number;
  /** Whether reading stopped at an invalid frame, rather than at the end of the file. */
  readonly isBad: boolean;
}

function readValidFrames(reader: WalReader): ValidFrames {
  let frames = 0;
  let isBad = false;
  while (!isBad && reader.next()) {
    isBad = !reader.isGood();
    if (!isBad && reader.endsTransaction) frames = reader.number;
  }
  return { frames, isBad };
}

/**
 * Describes the damage if a later transaction follows the bad frame just read. Otherwise returns
 * undefined: the last transaction was torn. Skips frames from before the last reset of the WAL,
 * which remain wherever a torn transaction failed to overwrite them.
 */
function damageAfter(reader: WalReader): string | undefined {
  const bad = reader.number;
  let ended = reader.isCurrent && reader.endsTransaction;
  while (reader.next()) {
    if (!reader.isCurrent) continue;
    if (ended) return `frame ${bad} is damaged, whole transactions follow it`;
    ended = reader.endsTransaction;
  }
  return undefined;
}
