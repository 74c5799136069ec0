/** A log store in memory: for tests, simulations, and clusters whose data may be lost. */
import type { MediumReader } from './awaited-medium.ts';
import { BackedLogStore } from './backed-log-store.ts';
import { BlockBackend } from './block-backend.ts';
import type { Block, BlockChange, BlockMedium, RecordName } from './block-medium.ts';
import { noStoreError } from './errors.ts';

/**
 * Keeps entries encoded. A busy node's log has hundreds of thousands of them, and as objects they
 * would cost the garbage collector a tenth of the node's time.
 */
class MemoryMedium implements BlockMedium {
  readonly kind = 'memory';
  readonly syncsAtOpen = true;
  /** Writes to memory are never lost, so appends need not update the `head` record. */
  readonly detectsLostTail = true;
  /**
   * No limit on the compacted blocks that one commit removes, since removal from memory is cheap.
   */
  readonly mostCleared: number = Infinity;
  readonly #records = new Map<RecordName, Uint8Array>();
  /** The blocks, ordered by their first index. */
  #blocks: Block[] = [];
  readonly #chunks = new Map<number, Uint8Array[]>();

  open(identity: Uint8Array): readonly string[] {
    if (!this.#records.has('identity')) this.#records.set('identity', identity);
    return [];
  }

  openReader(): MediumReader {
    if (!this.#records.has('identity')) throw noStoreError('this MemoryLogStore');
    return this;
  }

  getRecord(name: RecordName): Uint8Array | undefined {
    return this.#records.get(name);
  }

  scanBlocks(visit: (first: number, bytes: Uint8Array) => void): undefined {
    for (const { first, bytes } of this.#blocks) visit(first, bytes);
  }

  readBlock(first: number): Uint8Array | undefined {
    const block = this.#blocks[this.#positionOf(first)];
    return block?.first === first ? block.bytes : undefined;
  }

  /** How many blocks begin before `first`. */
  #positionOf(first: number): number {
    let low = 0;
    let high = this.#blocks.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#blocks[middle]!.first < first) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  commit({ records, removed, added }: BlockChange): undefined {
    for (const { name, bytes } of records) this.#records.set(name, bytes);
    for (const { from, keys } of removed) this.#blocks.splice(this.#positionOf(from), keys.length);
    for (const block of added) {
      // The remainder of a block that compaction has split belongs at the front.
      if (block.first > (this.#blocks.at(-1)?.first ?? 0)) this.#blocks.push(block);
      else this.#blocks.splice(this.#positionOf(block.first), 0, block);
    }
  }

  snapshotIds(): readonly number[] {
    return [...this.#chunks.keys()];
  }

  putChunk(id: number, _position: number, bytes: Uint8Array): undefined {
    const chunks = this.#chunks.get(id);
    if (chunks === undefined) this.#chunks.set(id, [bytes]);
    else chunks.push(bytes);
  }

  readChunk(id: number, position: number): Uint8Array | undefined {
    return this.#chunks.get(id)?.[position];
  }

  deleteChunks(id: number): undefined {
    this.#chunks.delete(id);
  }

  close(): undefined {}

  destroy(): undefined {
    this.#records.clear();
    this.#blocks = [];
    this.#chunks.clear();
  }
}

/**
 * Keeps everything in memory. The data survive `close` and a new `open` of the same object, as a
 * disk survives its process. Use it only where a node may lose its data.
 */
export class MemoryLogStore extends BackedLogStore {
  constructor() {
    super(new BlockBackend(new MemoryMedium()));
  }
}
