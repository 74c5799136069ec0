/** A snapshot of etcd is its database, followed by the SHA-256 of the database. */
import { createHash } from 'node:crypto';
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { HoldfastError, MalformedBytesError, MIB } from '../../../base/index.ts';
import { BoltDatabase, readMeta, type BoltMeta, type RandomAccess } from './bolt.ts';

const HASH_BYTES = 32;
const BLOCK_BYTES = MIB;
/** A file of bbolt grows in steps of 16 MiB, so it may be longer than its pages. */
const MAX_SURPLUS_BYTES = 32 * MIB;

/**
 * Checks a snapshot, and lets `read` use its database. A file is read in place. A stream is kept in
 * memory, since pages refer to each other in any order.
 *
 * @param source the name of a regular file, or the bytes
 * @throws MalformedBytesError
 */
export async function withDatabase<T>(
  source: string | AsyncIterable<Uint8Array>,
  read: (database: BoltDatabase, hash: Uint8Array) => T,
): Promise<T> {
  const use = (file: RandomAccess): T => {
    const meta = readMeta(file);
    const hash = checkedHash(file, meta.pages * meta.pageBytes);
    return read(new BoltDatabase(file, meta), hash);
  };
  if (typeof source !== 'string') return use(await inMemory(source));
  const descriptor = openSync(source, 'r');
  try {
    return use(onDisk(descriptor));
  } finally {
    closeSync(descriptor);
  }
}

function checkedHash(file: RandomAccess, databaseBytes: number): Uint8Array {
  const expected = databaseBytes + HASH_BYTES;
  const sizes = `it has ${file.size} bytes instead of ${expected}`;
  if (file.size >= databaseBytes && file.size % 512 === 0) {
    const remedy = 'a copy of member/snap/db may lack writes, so use `etcdctl snapshot save`';
    throw new HoldfastError('corrupt-data', `the SHA-256 at its end is missing: ${remedy}`);
  }
  if (file.size < expected) throw new MalformedBytesError(`it is truncated: ${sizes}`);
  const end = file.size - HASH_BYTES;
  const hash = createHash('sha256');
  for (let at = 0; at < end; at += BLOCK_BYTES) {
    hash.update(file.read(at, Math.min(BLOCK_BYTES, end - at)));
  }
  const digest = hash.digest();
  if (digest.equals(file.read(end, HASH_BYTES))) return digest;
  throw new MalformedBytesError('the SHA-256 at its end does not match what comes before it');
}

function onDisk(descriptor: number): RandomAccess {
  return {
    size: fstatSync(descriptor).size,
    read(position, length) {
      const bytes = Buffer.allocUnsafe(length);
      for (let done = 0; done < length;) {
        const count = readSync(descriptor, bytes, done, length - done, position + done);
        if (count === 0) throw new MalformedBytesError('it became shorter while it was read');
        done += count;
      }
      return bytes;
    },
  };
}

/**
 * Keeps the bytes in blocks, since a snapshot may be larger than a buffer can be. Stops reading
 * once the stream is far longer than its first page says.
 */
async function inMemory(chunks: AsyncIterable<Uint8Array>): Promise<RandomAccess> {
  const blocks: Buffer[] = [];
  let size = 0;
  let meta: BoltMeta | undefined;
  const read = (position: number, length: number): Buffer => {
    const first = Math.floor(position / BLOCK_BYTES);
    const parts = blocks.slice(first, Math.ceil((position + length) / BLOCK_BYTES));
    return Buffer.concat(parts.with(0, parts[0]!.subarray(position % BLOCK_BYTES)), length);
  };
  for await (const chunk of chunks) {
    for (let done = 0; done < chunk.length;) {
      const at = size % BLOCK_BYTES;
      if (at === 0) blocks.push(Buffer.alloc(BLOCK_BYTES));
      const part = chunk.subarray(done, done + BLOCK_BYTES - at);
      blocks.at(-1)!.set(part, at);
      done += part.length;
      size += part.length;
    }
    if (size <= MAX_SURPLUS_BYTES) continue;
    const { pages, pageBytes } = (meta ??= readMeta({ size, read }));
    if (size > pages * pageBytes + MAX_SURPLUS_BYTES)
      throw new MalformedBytesError('it has trailing data after the end of its database');
  }
  return { size, read };
}
