/**
 * LevelDB opens tables without checking their checksums, and aborts the process when a block is not
 * what the table's index says. So each table is read completely before LevelDB opens. Recovery
 * reads all stored data anyway.
 *
 * Layout: "leveldb File format" in LevelDB's documentation. A table consists of blocks, each
 * followed by its compression (1 byte) and a masked CRC-32C of both (4), and of a footer with 48
 * bytes. The blocks are adjacent: data, filter, metaindex, index. The footer says where the last
 * two are, and those say where the others are.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { HoldfastError } from '../../src/base/index.ts';
import { corruptDataError } from '../../src/log-store/index.ts';
import { maskedCrc32c } from './crc32c.ts';
import { isMissing, numberInName } from './files.ts';
import { verifyStored } from './keys.ts';
import { isSame, readManifest, readManifestFiles, type TableFile } from './manifest.ts';
import { decompressSnappy } from './snappy.ts';
import { readBytes, readVarint, type Cursor } from './varints.ts';
import type { Put } from './write-batch.ts';

const TRAILER_BYTES = 5;
const CRC_BYTES = 4;
const NOT_COMPRESSED = 0;
const SNAPPY = 1;
const FOOTER_BYTES = 48;
const MAGIC = Buffer.from('57fb808b247547db', 'hex');
const NUMBER_BYTES = 4;
/**
 * The length of the suffix that LevelDB adds to each key: a put-or-delete flag, and a sequence
 * number.
 */
const KEY_SUFFIX_BYTES = 8;
const REMOVAL = 0;
/**
 * The most attempts to check the tables while the manifest keeps changing. Such a change means that
 * another process has the directory open, which LevelDB's lock reports afterwards.
 */
const TRIES = 5;

interface Block {
  readonly at: number;
  /** The size of the block in bytes, without its trailer. */
  readonly bytes: number;
}

function endOf({ at, bytes }: Block): number {
  return at + bytes + TRAILER_BYTES;
}

function contentOf(table: Buffer, { at, bytes }: Block): Buffer {
  const stored = table.subarray(at, at + bytes);
  return table[at + bytes] === SNAPPY ? decompressSnappy(stored) : stored;
}

function isValidBlock(table: Buffer, block: Block): boolean {
  const end = endOf(block);
  const compression = table[end - TRAILER_BYTES];
  if (end > table.length || (compression !== NOT_COMPRESSED && compression !== SNAPPY))
    return false;
  const crc = table.readUInt32LE(end - CRC_BYTES);
  return crc === maskedCrc32c(table.subarray(block.at, end - CRC_BYTES));
}

function readHandle(bytes: Buffer, cursor: Cursor): Block {
  const at = readVarint(bytes, cursor);
  return { at, bytes: readVarint(bytes, cursor) };
}

/** Yields the keys and values of a block, and undoes the prefix compression of the keys. */
function* entriesIn(content: Buffer): Generator<Put> {
  const restarts = content.readUInt32LE(content.length - NUMBER_BYTES);
  const end = content.length - NUMBER_BYTES * (1 + restarts);
  const cursor: Cursor = { at: 0 };
  let key: Buffer = Buffer.alloc(0);
  while (cursor.at < end) {
    const shared = readVarint(content, cursor);
    const rest = readVarint(content, cursor);
    const bytes = readVarint(content, cursor);
    key = Buffer.concat([key.subarray(0, shared), readBytes(content, cursor, rest)]);
    yield { key, value: readBytes(content, cursor, bytes) };
  }
}

/** Returns the blocks that a verified index or metaindex block points to. */
function namedBy(table: Buffer, block: Block): Block[] {
  const entries = [...entriesIn(contentOf(table, block))];
  return entries.map(({ value }) => readHandle(value, { at: 0 }));
}

/**
 * Returns an error that names the damaged entry or record in a data block, or undefined if it
 * cannot be identified.
 */
function recordDamage(content: Buffer): HoldfastError | undefined {
  try {
    for (const { key, value } of entriesIn(content)) {
      const own = key.length - KEY_SUFFIX_BYTES;
      if (key[own] !== REMOVAL) verifyStored(key.subarray(0, own), value);
    }
  } catch (error) {
    if (error instanceof HoldfastError) return error;
    if (!(error instanceof RangeError)) throw error;
  }
  return undefined;
}

/** Reads the footer; undefined when it is invalid. */
function footerOf(table: Buffer): { readonly metaindex: Block; readonly index: Block } | undefined {
  const footer = table.subarray(-FOOTER_BYTES);
  const padded = FOOTER_BYTES - MAGIC.length;
  if (footer.length < FOOTER_BYTES || !footer.subarray(padded).equals(MAGIC)) return undefined;
  const cursor: Cursor = { at: 0 };
  const metaindex = readHandle(footer, cursor);
  const index = readHandle(footer, cursor);
  const isPadded = footer.subarray(cursor.at, padded).every((byte) => byte === 0);
  return isPadded && endOf(metaindex) === index.at ? { metaindex, index } : undefined;
}

/** Finds damage in the bytes of a table. Throws `RangeError` if they are malformed. */
function damageIn(table: Buffer, name: string): HoldfastError | undefined {
  const damaged = (what: string): HoldfastError => corruptDataError('entry', `${name}: ${what}`);
  const footer = footerOf(table);
  if (footer === undefined || endOf(footer.index) !== table.length - FOOTER_BYTES) {
    return damaged('a bad footer');
  }
  const { metaindex, index } = footer;
  if (!isValidBlock(table, index)) return damaged('a bad index');
  if (!isValidBlock(table, metaindex)) return damaged('a bad metaindex');
  const data = namedBy(table, index);
  let at = 0;
  for (const block of [...data, ...namedBy(table, metaindex), metaindex]) {
    if (block.at !== at) return damaged(`no block begins at ${at}`);
    at = endOf(block);
    if (isValidBlock(table, block)) continue;
    const named = data.includes(block) ? recordDamage(contentOf(table, block)) : undefined;
    return named ?? damaged(`a bad block at ${block.at}`);
  }
  return undefined;
}

async function readTable(directory: string, number: number): Promise<[string, Buffer] | undefined> {
  const digits = numberInName(number);
  // Older versions of LevelDB used the extension `.sst`.
  for (const name of [`${digits}.ldb`, `${digits}.sst`]) {
    try {
      return [name, await readFile(join(directory, name))];
    } catch (error) {
      if (!isMissing(error)) throw error;
    }
  }
  return undefined;
}

async function damageOfTable(
  directory: string,
  { number, bytes }: TableFile,
): Promise<HoldfastError | undefined> {
  const read = await readTable(directory, number);
  if (read === undefined) return corruptDataError('entry', `table ${number} is missing`);
  const [name, table] = read;
  if (table.length !== bytes) {
    return corruptDataError('entry', `${name} has ${table.length} bytes instead of ${bytes}`);
  }
  try {
    return damageIn(table, name);
  } catch (error) {
    if (error instanceof RangeError) return corruptDataError('entry', `${name}: ${error.message}`);
    throw error;
  }
}

/** Finds damage in the tables of a LevelDB directory, and in the files that list them. */
export async function findTableDamage(directory: string): Promise<HoldfastError | undefined> {
  for (let tries = 0; tries < TRIES; tries++) {
    const files = readManifestFiles(directory);
    const manifest = readManifest(directory, files);
    let damage: HoldfastError | undefined;
    if (manifest.type === 'damaged') damage = corruptDataError('entry', manifest.found);
    else {
      for (const table of manifest.tables) damage ??= await damageOfTable(directory, table);
    }
    if (damage === undefined || isSame(files, readManifestFiles(directory))) return damage;
  }
  return undefined;
}
