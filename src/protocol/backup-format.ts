/**
 * The format of a backup:
 *
 *   "HFBACKUP" · u32 format version · frames
 *   frame: u8 kind · u32 payload length · u32 CRC-32 of kind, length and payload · payload
 *
 * The frames are one `metadata`, any number of `chunk`s with the registry's snapshot, and one `end`
 * with the SHA-256 of all bytes before it. The CRCs locate damage; the hash shows that there is
 * none. A backup without its `end` is incomplete. After it there may be a seal for clients of etcd;
 * see `sealBackup`.
 *
 * In version 2 the chunks are opaque: they are the snapshot of a state machine that replaces the
 * registry. The metadata then end with the version of that machine.
 */
import { createHash, type Hash } from 'node:crypto';
import {
  ByteReader,
  ByteWriter,
  crc32,
  HoldfastError,
  MalformedBytesError,
  throwIfNewer,
} from '../base/index.ts';
import { BACKUP_MAGIC } from './file-kinds.ts';
import type { BackupOrigin } from './requests.ts';

const FormatVersion = { registry: 1, opaque: 2 } as const;
const MAGIC = Uint8Array.from(BACKUP_MAGIC, (char) => char.charCodeAt(0));
const OPENING_BYTES = MAGIC.length + 4;
const FRAME_HEADER_BYTES = 9;
/** Maximum length of a frame. A longer one must be damaged, since nodes send shorter chunks. */
const MAX_FRAME_BYTES = 16 * 1_048_576;
const NO_BYTES = new Uint8Array(0);

const Kind = { metadata: 1, chunk: 2, end: 3 } as const;

/** The origin of a backup, and when it was taken. */
export interface BackupMetadata extends BackupOrigin {
  /** When the backup was taken, in ms since 1970, by the clock of the machine that saved it. */
  readonly savedAt: number;
}

/** etcd clients expect a snapshot to be a multiple of this many bytes, followed by its hash. */
const SECTOR_BYTES = 512;
const HASH_BYTES = 32;

/** Converts the chunks of a snapshot to the bytes of a backup: opaque with `machineVersion`. */
export async function* encodeBackup(
  metadata: BackupMetadata,
  chunks: AsyncIterable<Uint8Array>,
  machineVersion?: number,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  const format = machineVersion === undefined ? FormatVersion.registry : FormatVersion.opaque;
  const opening = new ByteWriter(OPENING_BYTES).raw(MAGIC).u32(format).finish();
  const described = encodeMetadata(metadata, machineVersion);
  const head = Buffer.concat([opening, frame(Kind.metadata, described)]);
  hash.update(head);
  yield head;
  for await (const chunk of chunks) {
    // Skip empty chunks: `StateMachine.snapshot` yields them only to let the event loop run.
    if (chunk.length === 0) continue;
    const bytes = frame(Kind.chunk, chunk);
    hash.update(bytes);
    yield bytes;
  }
  yield frame(Kind.end, hash.digest());
}

/**
 * Appends the trailer that etcd clients verify: zero padding up to a multiple of `SECTOR_BYTES`,
 * then the SHA-256 of all preceding bytes.
 */
export async function* sealBackup(backup: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  let length = 0;
  for await (const bytes of backup) {
    hash.update(bytes);
    length += bytes.length;
    yield bytes;
  }
  const zeros = new Uint8Array((SECTOR_BYTES - (length % SECTOR_BYTES)) % SECTOR_BYTES);
  yield Buffer.concat([zeros, hash.update(zeros).digest()]);
}

function frame(kind: number, payload: Uint8Array): Uint8Array {
  const writer = new ByteWriter(FRAME_HEADER_BYTES + payload.length);
  const covered = writer.u8(kind).u32(payload.length).finish();
  const checksum = crc32(payload, 0, payload.length, crc32(covered, 0, covered.length));
  return writer.u32(checksum).raw(payload).finish();
}

function encodeMetadata(metadata: BackupMetadata, machineVersion: number | undefined): Uint8Array {
  const { clusterName, clusterId, node, revision, index, clusterTime, savedAt } = metadata;
  const writer = new ByteWriter().text(clusterName).text(clusterId).text(node);
  writer.varint(revision).varint(index).varint(clusterTime).varint(savedAt);
  if (machineVersion !== undefined) writer.varint(machineVersion);
  return writer.finish();
}

function readMetadata(reader: ByteReader): BackupMetadata {
  return {
    clusterName: reader.text(),
    clusterId: reader.text(),
    node: reader.text(),
    revision: reader.varint(),
    index: reader.varint(),
    clusterTime: reader.varint(),
    savedAt: reader.varint(),
  };
}

type Take = (chunk: Uint8Array) => void;

/**
 * Decodes a backup whose bytes arrive in parts of any size. It passes on the chunks of the snapshot
 * inside unchecked, and checks everything else. Throws a `HoldfastError`: `corrupt-data` with the
 * position, `wrong-version` for another version's format, or `invalid-argument` for opaque chunks
 * without `takeOpaque`.
 */
export class BackupDecoder {
  readonly #take: Take;
  readonly #takeOpaque: Take | undefined;
  readonly #hash: Hash = createHash('sha256');
  #buffered: Uint8Array = NO_BYTES;
  /** The position in the backup at which the buffered bytes begin. */
  #offset = 0;
  #metadata: BackupMetadata | undefined = undefined;
  #format: number = FormatVersion.registry;
  #machineVersion: number | undefined = undefined;
  #ended = false;

  constructor(take: Take, takeOpaque?: Take) {
    this.#take = take;
    this.#takeOpaque = takeOpaque;
  }

  /** The version of the machine that has written opaque chunks; undefined for a registry. */
  get machineVersion(): number | undefined {
    return this.#machineVersion;
  }

  push(bytes: Uint8Array): void {
    this.#buffered = this.#buffered.length === 0 ? bytes : Buffer.concat([this.#buffered, bytes]);
    if (this.#offset === 0 && !this.#readOpening()) return;
    while (this.#readFrame());
    const maxSealBytes = SECTOR_BYTES + HASH_BYTES;
    if (this.#ended && this.#buffered.length > maxSealBytes) this.#checkSeal(this.#buffered);
  }

  /** Checks that the backup is complete. Call it after the last byte. */
  finish(): BackupMetadata {
    const metadata = this.#metadata;
    if (this.#offset === 0) this.#damaged('it is too short to be a backup');
    if (this.#ended && this.#buffered.length > 0) this.#checkSeal(this.#buffered);
    if (!this.#ended || metadata === undefined) this.#damaged('it is truncated here');
    return metadata;
  }

  #checkSeal(bytes: Uint8Array): void {
    const zeros = bytes.length - HASH_BYTES;
    const isSeal =
      zeros >= 0 &&
      zeros < SECTOR_BYTES &&
      (this.#offset + zeros) % SECTOR_BYTES === 0 &&
      bytes.subarray(0, zeros).every((byte) => byte === 0);
    if (!isSeal) this.#damaged('it has trailing data');
    const digest = this.#hash.update(bytes.subarray(0, zeros)).digest();
    if (Buffer.compare(digest, bytes.subarray(zeros)) === 0) return;
    this.#damaged('the SHA-256 after the end does not match what came before it');
  }

  #readOpening(): boolean {
    const bytes = this.#buffered;
    const seen = Math.min(bytes.length, MAGIC.length);
    if (MAGIC.subarray(0, seen).some((byte, at) => byte !== bytes[at])) {
      this.#damaged('it has no backup header');
    }
    if (bytes.length < OPENING_BYTES) return false;
    const version = new ByteReader(bytes, MAGIC.length).u32();
    if (version !== FormatVersion.registry && version !== FormatVersion.opaque) {
      const text = `a backup of format version ${version}; this release reads 1 and 2`;
      throw new HoldfastError('wrong-version', `${text}: use the release that took the backup`);
    }
    this.#format = version;
    this.#advance(OPENING_BYTES);
    return true;
  }

  #readFrame(): boolean {
    if (this.#ended || this.#buffered.length < FRAME_HEADER_BYTES) return false;
    const reader = new ByteReader(this.#buffered);
    const kind = reader.u8();
    const length = reader.u32();
    const checksum = reader.u32();
    if (length > MAX_FRAME_BYTES) this.#damaged(`a part claims to be ${length} bytes long`);
    if (reader.remaining < length) return false;
    const payload = reader.raw(length);
    const covered = crc32(this.#buffered, 0, FRAME_HEADER_BYTES - 4);
    if (crc32(payload, 0, length, covered) !== checksum) {
      this.#damaged('the checksum of this part does not match its contents');
    }
    if (kind === Kind.end) this.#readEnd(payload);
    else this.#readPart(kind, payload);
    this.#advance(FRAME_HEADER_BYTES + length);
    return true;
  }

  #readPart(kind: number, payload: Uint8Array): void {
    const first = this.#metadata === undefined;
    if (kind !== (first ? Kind.metadata : Kind.chunk)) this.#damaged(`part ${kind} out of place`);
    try {
      if (first) this.#readMetadata(payload);
      else if (this.#format === FormatVersion.opaque) this.#takeOpaque!(payload);
      else this.#take(payload);
    } catch (error) {
      throwIfNewer(error);
      if (!(error instanceof MalformedBytesError)) throw error;
      this.#damaged(error.message);
    }
  }

  #readMetadata(payload: Uint8Array): void {
    const reader = new ByteReader(payload);
    this.#metadata = readMetadata(reader);
    if (this.#format === FormatVersion.opaque) this.#machineVersion = reader.varint();
    reader.end();
    if (this.#machineVersion === undefined || this.#takeOpaque !== undefined) return;
    const text =
      'this backup holds a state machine of your own, not a registry: restore it with ' +
      '`restoreBackup` or `holdfast snapshot restore`, and start the nodes with `stateMachine`';
    throw new HoldfastError('invalid-argument', text);
  }

  #readEnd(digest: Uint8Array): void {
    if (Buffer.compare(this.#hash.copy().digest(), digest) !== 0) {
      this.#damaged('the SHA-256 at the end does not match what came before it');
    }
    this.#ended = true;
  }

  #advance(length: number): void {
    this.#hash.update(this.#buffered.subarray(0, length));
    this.#buffered = this.#buffered.subarray(length);
    this.#offset += length;
  }

  #damaged(why: string): never {
    throw new HoldfastError(
      'corrupt-data',
      `damaged backup, at byte ${this.#offset}: ${why}` +
        '; copy the file again, or use another backup',
    );
  }
}
