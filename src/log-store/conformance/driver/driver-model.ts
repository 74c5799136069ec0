/** What a storage driver must hold after the calls so far. Values are kept as digests. */
import { createHash } from 'node:crypto';
import type { BlockChange, RecordName } from '../../block-medium.ts';

/** The keys that one call changes, each with the digest of its new value, or null if removed. */
export type Change = readonly (readonly [key: string, digest: string | null])[];

/** The changes of a driver in their order, of which the first `durable` were acknowledged. */
export interface ChangeHistory {
  readonly changes: readonly Change[];
  readonly durable: number;
}

export const RECORD_NAMES: readonly RecordName[] = ['identity', 'metadata', 'head', 'snapshot'];

// A key is also the name of its value in messages.
export const recordKey = (name: RecordName): string => `the record '${name}'`;
export const blockKey = (first: number): string => `block ${first}`;
export const chunkKey = (id: number, at: number): string => `chunk ${at} of snapshot ${id}`;
const isBlockKey = (key: string): boolean => key.startsWith('block ');
export const isChunkKey = (key: string): boolean => key.startsWith('chunk ');

/** Returns the length and a hash. A CRC would not do, since each value contains its own. */
export function digestOf(bytes: Uint8Array): string {
  return `${bytes.length} ${createHash('sha256').update(bytes).digest('base64').slice(0, 12)}`;
}

export function applyChange(values: Map<string, string>, change: Change): void {
  for (const [key, digest] of change) {
    if (digest === null) values.delete(key);
    else values.set(key, digest);
  }
}

/** Returns the method that stores the value with this key. */
function writerOf(key: string): string {
  if (isChunkKey(key)) return '`putChunk`';
  return key === recordKey('identity') ? '`open`' : '`commit`';
}

export class DriverModel {
  readonly #values = new Map<string, string>();
  /** Why each former value must be gone, by its key and digest. */
  readonly #former = new Map<string, string>();
  /** The number of chunks of each snapshot since the last `destroy`, also of deleted ones. */
  readonly chunkCounts: Map<number, number> = new Map();
  readonly changes: Change[] = [];
  /** How many of `changes` must survive a crash. */
  durable = 0;
  /** Whether a commit has failed. The model then learns the content from the next `open`. */
  isUncertain = false;

  has(key: string): boolean {
    return this.#values.has(key);
  }

  get blockKeys(): string[] {
    return [...this.#values.keys()].filter(isBlockKey);
  }

  #retire(key: string, why: string): void {
    if (this.has(key)) this.#former.set(`${key} ${this.#values.get(key)}`, why);
    this.#values.delete(key);
  }

  /** @param why says what ended the former values, after the word "which" */
  apply(change: Change, why: string): void {
    for (const [key] of change) this.#retire(key, why);
    applyChange(this.#values, change);
    this.changes.push(change);
  }

  commit({ records, removed, added }: BlockChange): void {
    for (const { from, through, keys } of removed) {
      const why = `\`commit\` should have removed with the range ${from} through ${through}`;
      for (const first of keys) this.#retire(blockKey(first), why);
    }
    const change: Change = [
      ...records.map(({ name, bytes }) => [recordKey(name), digestOf(bytes)] as const),
      ...removed.flatMap(({ keys }) => keys.map((first) => [blockKey(first), null] as const)),
      ...added.map(({ first, bytes }) => [blockKey(first), digestOf(bytes)] as const),
    ];
    this.apply(change, '`commit` should have replaced');
  }

  putChunk(id: number, position: number, bytes: Uint8Array): void {
    this.chunkCounts.set(id, position + 1);
    this.apply([[chunkKey(id, position), digestOf(bytes)]], '`putChunk` should have replaced');
  }

  deleteChunks(id: number): void {
    const length = this.chunkCounts.get(id) ?? 0;
    const change = Array.from({ length }, (_, at) => [chunkKey(id, at), null] as const);
    this.apply(change, '`deleteChunks` should have deleted');
  }

  destroy(): void {
    const change = [...this.#values.keys()].map((key) => [key, null] as const);
    this.apply(change, '`destroy` should have deleted');
    this.chunkCounts.clear();
    this.isUncertain = false;
  }

  /** Describes how the bytes that a read gave for a key differ from the model, if they do. */
  difference(key: string, bytes: Uint8Array | undefined): string | undefined {
    const [expected, found] = [this.#values.get(key), bytes && digestOf(bytes)];
    if (found === expected) return undefined;
    if (bytes === undefined) return `did not give ${key}, which ${writerOf(key)} had stored`;
    const why = this.#former.get(`${key} ${found}`);
    if (why !== undefined) return `gave a former value of ${key}, which ${why}`;
    if (expected === undefined) return `gave ${bytes.length} bytes as ${key}, which does not exist`;
    const stored = `the ${Number.parseInt(expected, 10)} that ${writerOf(key)} had stored`;
    return `gave ${bytes.length} bytes as ${key}, which differ from ${stored}`;
  }
}
