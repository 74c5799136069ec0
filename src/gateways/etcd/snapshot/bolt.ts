/**
 * Reads a database of bbolt, the B+ tree in which etcd keeps its data. Numbers are little-endian.
 *
 *   page:    u64 id · u16 type · u16 count · u32 further pages that it fills · contents
 *   meta:    u32 magic · u32 version · u32 page size · u32 flags · u64 root page · u64 sequence ·
 *            u64 page of the free list · u64 number of pages · u64 transaction · u64 checksum
 *   branch:  for each child: u32 position · u32 key length · u64 page
 *   leaf:    for each entry: u32 flags · u32 position · u32 key length · u32 value length
 *   bucket:  u64 root page · u64 sequence · its only leaf, if the root page is 0
 *
 * A position counts from the beginning of its element. The root's entries are the buckets.
 */
import { MalformedBytesError } from '../../../base/index.ts';

/** Bytes that can be read at any position. */
export interface RandomAccess {
  readonly size: number;
  /** Reads `length` bytes at `position`. The range must lie within `size`. */
  read(position: number, length: number): Buffer;
}

/** A key and its value, both views of a page. */
export interface BoltEntry {
  readonly key: Buffer;
  readonly value: Buffer;
}

export interface BoltMeta {
  readonly pageBytes: number;
  readonly pages: number;
  readonly root: number;
}

const HEADER_BYTES = 16;
const ELEMENT_BYTES = 16;
const BUCKET_BYTES = 16;
const META_BYTES = 64;
const CHECKSUM_AT = 56;
const FORMAT_VERSION = 2;
const MIN_PAGE_BYTES = 512;
const MAX_DEPTH = 64;
const PageType = { branch: 1, leaf: 2 } as const;

/**
 * Reads the first of the two meta pages. In a snapshot, both describe the same tree.
 *
 * @throws MalformedBytesError
 */
export function readMeta(file: RandomAccess): BoltMeta {
  if (file.size < HEADER_BYTES + META_BYTES) throw new MalformedBytesError('it is truncated');
  const meta = file.read(HEADER_BYTES, META_BYTES);
  if (fnv1a(meta.subarray(0, CHECKSUM_AT)) !== meta.readBigUInt64LE(CHECKSUM_AT)) {
    throw damaged(0, 'its checksum does not match its contents');
  }
  const version = meta.readUInt32LE(4);
  const pageBytes = meta.readUInt32LE(8);
  if (version !== FORMAT_VERSION) throw damaged(0, `it has the unknown format ${version}`);
  if (pageBytes < MIN_PAGE_BYTES) throw damaged(0, `it claims pages of ${pageBytes} bytes`);
  return { pageBytes, root: u64(meta, 16), pages: u64(meta, 40) };
}

/**
 * A read-only bbolt database. On damage, methods throw a `MalformedBytesError` that names the page.
 */
export class BoltDatabase {
  readonly #file: RandomAccess;
  readonly #meta: BoltMeta;
  readonly #buckets = new Map<string, Buffer>();

  /** `file` must contain all `meta.pages` pages. */
  constructor(file: RandomAccess, meta: BoltMeta) {
    this.#file = file;
    this.#meta = meta;
    for (const { key, value } of this.#below(meta.root, 0, new Set())) {
      if (value.length < BUCKET_BYTES) throw damaged(meta.root, 'a bucket is too short');
      this.#buckets.set(key.toString('latin1'), value);
    }
  }

  has(bucket: string): boolean {
    return this.#buckets.has(bucket);
  }

  /** The entries of a bucket in the order of their keys; none if there is no such bucket. */
  entries(bucket: string): Iterable<BoltEntry> {
    const header = this.#buckets.get(bucket);
    if (header === undefined) return [];
    const root = u64(header, 0);
    if (root !== 0) return this.#below(root, 0, new Set());
    return leafEntries(header.subarray(BUCKET_BYTES), this.#meta.root);
  }

  get(bucket: string, key: string): Buffer | undefined {
    for (const entry of this.entries(bucket)) {
      if (entry.key.toString('latin1') === key) return entry.value;
    }
    return undefined;
  }

  *#below(id: number, depth: number, seen: Set<number>): Generator<BoltEntry> {
    if (seen.has(id) || depth > MAX_DEPTH) throw damaged(id, 'the pages do not form a tree');
    seen.add(id);
    const page = this.#page(id);
    if (page.readUInt16LE(8) !== PageType.branch) {
      yield* leafEntries(page, id);
      return;
    }
    for (const at of elementsOf(page, id)) yield* this.#below(u64(page, at + 8), depth + 1, seen);
  }

  #page(id: number): Buffer {
    const { pageBytes, pages } = this.#meta;
    if (id >= pages) throw damaged(id, `the database has only ${pages} pages`);
    const first = this.#file.read(id * pageBytes, pageBytes);
    const count = 1 + first.readUInt32LE(12);
    if (u64(first, 0) !== id || id + count > pages) throw damaged(id, 'its header is wrong');
    return count === 1 ? first : this.#file.read(id * pageBytes, count * pageBytes);
  }
}

function* leafEntries(page: Buffer, id: number): Generator<BoltEntry> {
  if (page.length < HEADER_BYTES || page.readUInt16LE(8) !== PageType.leaf) {
    throw damaged(id, 'it is neither a branch nor a leaf');
  }
  for (const at of elementsOf(page, id)) {
    const keyAt = at + page.readUInt32LE(at + 4);
    const valueAt = keyAt + page.readUInt32LE(at + 8);
    const end = valueAt + page.readUInt32LE(at + 12);
    if (end > page.length) throw damaged(id, 'an entry goes beyond its end');
    yield { key: page.subarray(keyAt, valueAt), value: page.subarray(valueAt, end) };
  }
}

/** The positions of a page's elements. */
function elementsOf(page: Buffer, id: number): number[] {
  const length = page.readUInt16LE(10);
  if (HEADER_BYTES + length * ELEMENT_BYTES > page.length) {
    throw damaged(id, `it claims ${length} entries`);
  }
  return Array.from({ length }, (_, i) => HEADER_BYTES + i * ELEMENT_BYTES);
}

function u64(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}

function fnv1a(bytes: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}

function damaged(page: number, why: string): MalformedBytesError {
  return new MalformedBytesError(`page ${page}: ${why}`);
}
