/**
 * Keeps a log under the keys of a `ByteStore`. The keys are a stored format: a record has its name,
 * a block `block-FIRST`, and a chunk of a snapshot `chunk-ID-POSITION`.
 */
import { HoldfastError } from '../../base/index.ts';
import type { AwaitedMedium, MediumReader } from '../awaited-medium.ts';
import type { BlockChange, RecordName } from '../block-medium.ts';
import { corruptDataError, noStoreError } from '../errors.ts';
import { ScanPauses } from '../scan-pauses.ts';
import type { ByteStore } from './contract.ts';

const RECORD_KEY = /^(?:identity|metadata|head|snapshot)$/;
const BLOCK_KEY = /^block-(\d+)$/;
const CHUNK_KEY = /^chunk-(\d+)-\d+$/;

const blockKey = (first: number): string => `block-${first}`;
const chunkKey = (id: number, position: number): string => `chunk-${id}-${position}`;

/** Throws `data-directory` for a storage with other data, which `destroy` would delete. */
function checkNotForeign(keys: readonly string[]): void {
  if (keys.includes('identity')) return;
  const foreign = keys.find((key) => ![RECORD_KEY, BLOCK_KEY, CHUNK_KEY].some((o) => o.test(key)));
  if (foreign === undefined) return;
  const found = `the ByteStore holds keys that are no Holdfast store, such as '${foreign}'`;
  throw new HoldfastError('data-directory', `${found}: give each node an empty storage of its own`);
}

export class ByteMedium implements AwaitedMedium {
  readonly kind = 'custom';
  readonly #bytes: ByteStore;
  /** The keys of each snapshot's chunks, including those whose write has failed. */
  readonly #chunkKeys = new Map<number, string[]>();

  constructor(bytes: ByteStore) {
    this.#bytes = bytes;
  }

  async open(identity: Uint8Array): Promise<readonly string[]> {
    const keys = await this.#openAndList();
    if (keys.length === 0) await this.#create(identity);
    this.#chunkKeys.clear();
    for (const key of keys) {
      const id = CHUNK_KEY.exec(key)?.[1];
      if (id !== undefined) this.#addChunkKey(Number(id), key);
    }
    return [];
  }

  async openReader(): Promise<MediumReader> {
    const keys = await this.#openAndList();
    if (keys.length === 0) throw noStoreError('this ByteStore, which is empty');
    return this;
  }

  async #openAndList(): Promise<readonly string[]> {
    await this.#bytes.open();
    const keys = await this.#bytes.keys();
    checkNotForeign(keys);
    return keys;
  }

  async #create(identity: Uint8Array): Promise<void> {
    // With a faulty `keys`, the identity of a store with data would be overwritten.
    if ((await this.getRecord('identity')) !== undefined) {
      const found =
        "`keys()` of the ByteStore resolved to no keys, but `get('identity')` to a value";
      throw new HoldfastError('invalid-argument', `${found}: \`keys\` must list every key`);
    }
    await this.#bytes.write(new Map([['identity', identity]]));
  }

  #addChunkKey(id: number, key: string): void {
    const keys = this.#chunkKeys.get(id);
    if (keys === undefined) this.#chunkKeys.set(id, [key]);
    else keys.push(key);
  }

  commit({ records, removed, added }: BlockChange): Promise<void> {
    const changes = new Map<string, Uint8Array | undefined>();
    for (const { name, bytes } of records) changes.set(name, bytes);
    for (const { keys } of removed)
      for (const first of keys) changes.set(blockKey(first), undefined);
    for (const { first, bytes } of added) changes.set(blockKey(first), bytes);
    return this.#bytes.write(changes);
  }

  getRecord(name: RecordName): Promise<Uint8Array | undefined> {
    return this.#bytes.get(name);
  }

  readBlock(first: number): Promise<Uint8Array | undefined> {
    return this.#bytes.get(blockKey(first));
  }

  async scanBlocks(visit: (first: number, bytes: Uint8Array) => void): Promise<void> {
    const keys = await this.#bytes.keys();
    const firsts = keys.flatMap((key) => BLOCK_KEY.exec(key)?.[1] ?? []).map(Number);
    const pauses = new ScanPauses();
    for (const first of firsts.toSorted((a, b) => a - b)) {
      const bytes = await this.readBlock(first);
      if (bytes === undefined) throw corruptDataError('entry', 'its key has no value', first);
      visit(first, bytes);
      await pauses.after(bytes.length);
    }
  }

  putChunk(id: number, position: number, bytes: Uint8Array): Promise<void> {
    const key = chunkKey(id, position);
    this.#addChunkKey(id, key);
    return this.#bytes.write(new Map([[key, bytes]]));
  }

  readChunk(id: number, position: number): Promise<Uint8Array | undefined> {
    return this.#bytes.get(chunkKey(id, position));
  }

  snapshotIds(): readonly number[] {
    return [...this.#chunkKeys.keys()];
  }

  async deleteChunks(id: number): Promise<void> {
    const keys = this.#chunkKeys.get(id);
    if (keys === undefined) return;
    await this.#bytes.write(new Map(keys.map((key) => [key, undefined])));
    this.#chunkKeys.delete(id);
  }

  ownershipLost(): Error | undefined {
    return this.#bytes.ownershipLost?.();
  }

  close(): Promise<void> {
    return this.#bytes.close();
  }

  destroy(): Promise<void> {
    return this.#bytes.destroy();
  }
}
