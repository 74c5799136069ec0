/**
 * A small correct store, from which `mutate.ts` derives wrong ones. It has no lock, and no
 * `destroy`, since only the cases about crashes and faults run on it.
 *
 * Each commit appends a frame to a journal: the length, a checksum of the length, and the change.
 * A journal that has grown is replaced by one with the next number. The lowest number counts, so
 * the replacement takes effect when the old journal is removed. Each chunk of a snapshot is a file.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import { crc32 } from 'node:zlib';
import {
  BackedLogStore,
  BlockBackend,
  corruptDataError,
  syncDirectory,
} from '../../../src/log-store/index.ts';
import type { BlockChange, BlockMedium, RecordName } from '../../../src/log-store/index.ts';

const HEADER_BYTES = 8;
const MAX_FRAMES = 20;

/** A record has a name, and a block has a number. Null removes the value. */
type Change = readonly (readonly [key: string | number, value: Uint8Array | null])[];

async function sync(path: string): Promise<void> {
  const file = fs.openSync(path, 'r');
  await promisify(fs.fsync)(file).finally(() => fs.closeSync(file));
}

function write(path: string, flags: 'a' | 'w', bytes: Uint8Array): void {
  const file = fs.openSync(path, flags);
  try {
    let done = 0;
    while (done < bytes.length) done += fs.writeSync(file, bytes, done);
  } finally {
    fs.closeSync(file);
  }
}

function frameOf(change: Change): Buffer {
  const frame = Buffer.concat([Buffer.alloc(HEADER_BYTES), serialize(change)]);
  frame.writeUInt32LE(frame.length, 0);
  frame.writeUInt32LE(crc32(frame.subarray(0, 4)), 4);
  return frame;
}

function numbersIn(directory: string): number[] {
  const numbers = fs.readdirSync(directory).map((name) => Number.parseInt(name, 10));
  return [...new Set(numbers.filter((one) => one > 0))].toSorted((a, b) => a - b);
}

export class ReferenceMedium implements BlockMedium {
  readonly kind = 'reference';
  readonly #directory: string;
  readonly #snapshots: string;
  readonly #values = new Map<string | number, Uint8Array>();
  #number = 0;
  #frames = 0;

  constructor(directory: string) {
    this.#directory = directory;
    this.#snapshots = join(directory, 'snapshots');
  }

  get #journal(): string {
    return join(this.#directory, `${this.#number}.journal`);
  }

  async open(identity: Uint8Array): Promise<readonly string[]> {
    this.#values.clear();
    this.#number = numbersIn(this.#directory)[0] ?? 0;
    if (this.#number > 0) {
      syncDirectory(this.#directory);
      const end = this.#replay(fs.readFileSync(this.#journal));
      fs.truncateSync(this.#journal, end);
    } else {
      this.#values.set('identity', identity);
      fs.mkdirSync(this.#snapshots, { recursive: true });
      await this.#replaceJournal();
    }
    return [];
  }

  #replay(journal: Buffer): number {
    let at = 0;
    for (this.#frames = 0; at < journal.length; this.#frames++) {
      const rest = journal.subarray(at);
      if (rest.length < HEADER_BYTES) break;
      const length = rest.readUInt32LE(0);
      const checksum = rest.readUInt32LE(4);
      if (crc32(rest.subarray(0, 4)) !== checksum)
        throw corruptDataError('entry', 'a wrong length');
      if (rest.length < length) break;
      this.#apply(deserialize(rest.subarray(HEADER_BYTES, length)));
      at += length;
    }
    return at;
  }

  #apply(change: Change): void {
    for (const [key, value] of change) {
      if (value === null) this.#values.delete(key);
      else this.#values.set(key, value);
    }
  }

  async #replaceJournal(): Promise<void> {
    const [old, next] = [this.#journal, join(this.#directory, 'next')];
    this.#number++;
    this.#frames = 1;
    write(next, 'w', frameOf([...this.#values]));
    await sync(next);
    fs.renameSync(next, this.#journal);
    fs.rmSync(old, { force: true });
    await sync(this.#directory);
  }

  async commit({ records, removed, added }: BlockChange): Promise<void> {
    const change: Change = [
      ...records.map(({ name, bytes }) => [name, bytes] as const),
      ...removed.flatMap(({ keys }) => keys.map((key) => [key, null] as const)),
      ...added.map(({ first, bytes }) => [first, bytes] as const),
    ];
    this.#apply(change);
    if (++this.#frames > MAX_FRAMES) return this.#replaceJournal();
    write(this.#journal, 'a', frameOf(change));
    await sync(this.#journal);
  }

  async putChunk(id: number, position: number, bytes: Uint8Array): Promise<void> {
    const path = join(this.#snapshots, `${id}-${position}`);
    write(path, 'w', bytes);
    await sync(path);
    await sync(this.#snapshots);
  }

  getRecord(name: RecordName): Uint8Array | undefined {
    return this.#values.get(name);
  }

  readBlock(first: number): Uint8Array | undefined {
    return this.#values.get(first);
  }

  scanBlocks(visit: (first: number, bytes: Uint8Array) => void): void {
    const firsts = [...this.#values.keys()].filter((key) => typeof key === 'number');
    for (const first of firsts.toSorted((a, b) => a - b)) visit(first, this.readBlock(first)!);
  }

  readChunk(id: number, position: number): Uint8Array {
    return fs.readFileSync(join(this.#snapshots, `${id}-${position}`));
  }

  snapshotIds(): readonly number[] {
    return numbersIn(this.#snapshots);
  }

  deleteChunks(id: number): undefined {
    const names = fs.readdirSync(this.#snapshots).filter((name) => name.startsWith(`${id}-`));
    for (const name of names) fs.rmSync(join(this.#snapshots, name));
  }

  close(): undefined {}

  destroy(): undefined {}
}

export function createStore(directory: string): BackedLogStore {
  return new BackedLogStore(new BlockBackend(new ReferenceMedium(directory)));
}
