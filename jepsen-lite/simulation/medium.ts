/**
 * A node's disk as one process uses it. After the end of the process, nothing it wrote reaches the
 * disk.
 */
import { HoldfastError } from '../../src/base/index.ts';
import { corruptDataError } from '../../src/log-store/index.ts';
import type { BlockChange, BlockMedium, RecordName } from '../../src/log-store/index.ts';
import type { SimulatedDisk } from './disk.ts';
import type { SimulatedProcess } from './process-clock.ts';
import type { World } from './world.ts';

/**
 * The number of commits that the simulated journal holds before a checkpoint empties it. Within the
 * journal, the medium itself detects lost final writes.
 */
const JOURNALED_COMMITS = 8;

export class SimulatedMedium implements BlockMedium {
  readonly kind = 'simulated';
  readonly copiesChunks = true;
  readonly syncsAtOpen = true;
  readonly #disk: SimulatedDisk;
  readonly #incarnation: SimulatedProcess;
  readonly #world: World;
  #commits = 0;
  #lent = Buffer.alloc(0);

  constructor(disk: SimulatedDisk, incarnation: SimulatedProcess, world: World) {
    this.#disk = disk;
    this.#incarnation = incarnation;
    this.#world = world;
  }

  /** Takes ownership of the disk before reading anything: its former owner may only be frozen. */
  async open(identity: Uint8Array): Promise<readonly string[]> {
    const { owner } = this.#disk;
    if (owner !== undefined && owner !== this.#incarnation && !owner.over && !owner.isFrozen) {
      throw new HoldfastError('data-in-use', 'another process has the disk');
    }
    this.#disk.owner = this.#incarnation;
    await this.#step(() => {
      const isBroken = this.#disk.fault?.type === 'error';
      if (isBroken) this.#disk.hits += 1;
      if (isBroken) throw new HoldfastError('disk-failed', systemError('EIO').message);
    });
    this.#world.wakeFully();
    // Real stores detect a lost journal too: SQLite in its database, LevelDB from a file beside it.
    if (this.#disk.lacksJournal)
      throw corruptDataError('entry', 'the newest are in a missing journal');
    const { records } = this.#disk.image;
    if (!records.has('identity')) records.set('identity', identity);
    if (!this.#disk.tornTail) return [];
    this.#disk.tornTail = false;
    return ['a torn write at the end was dropped'];
  }

  getRecord(name: RecordName): Uint8Array | undefined {
    return this.#disk.image.records.get(name);
  }

  scanBlocks(visit: (first: number, bytes: Uint8Array) => void): void {
    const { blocks } = this.#disk.image;
    for (const first of [...blocks.keys()].toSorted((a, b) => a - b)) {
      visit(first, this.#lend(blocks.get(first)!));
    }
  }

  readBlock(first: number): Uint8Array | undefined {
    return this.#disk.image.blocks.get(first);
  }

  ownershipLost(): HoldfastError | undefined {
    if (this.#disk.owner === this.#incarnation) return undefined;
    return new HoldfastError('data-in-use', 'another process has the disk');
  }

  get detectsLostTail(): boolean {
    return this.#commits % JOURNALED_COMMITS !== 0;
  }

  commit(change: BlockChange): void | Promise<void> {
    const isFull = !this.detectsLostTail;
    this.#commits++;
    const disk = this.#disk;
    disk.pending = { change };
    return this.#step(() => {
      // Another process owns the disk now, so the write lands in a file that is no longer read.
      if (disk.owner !== this.#incarnation) return;
      disk.pending = undefined;
      this.#failIfTroubled(() => disk.commit(change));
      disk.commit(change);
      if (isFull) disk.checkpoint();
    });
  }

  snapshotIds(): readonly number[] {
    return [...this.#disk.image.chunks.keys()];
  }

  putChunk(id: number, position: number, bytes: Uint8Array): void | Promise<void> {
    return this.#step(() => {
      if (this.#disk.owner !== this.#incarnation) return;
      this.#failIfTroubled(() => {});
      this.#disk.putChunk(id, position, new Uint8Array(bytes));
    });
  }

  readChunk(id: number, position: number): Uint8Array | undefined {
    const chunk = this.#disk.image.chunks.get(id)?.get(position);
    return chunk && this.#lend(chunk);
  }

  /** Overwrites the previously returned buffer, like stores that reuse their read buffer. */
  #lend(bytes: Uint8Array): Buffer {
    this.#lent.fill(0xee);
    this.#lent = Buffer.from(bytes);
    return this.#lent;
  }

  deleteChunks(id: number): undefined {
    if (!this.#incarnation.over) this.#disk.deleteChunks(id);
  }

  close(): undefined {}

  destroy(): undefined {
    this.#disk.replace(undefined);
  }

  #failIfTroubled(writeAllTheSame: () => void): void {
    const { fault } = this.#disk;
    if (fault?.type !== 'full' && fault?.type !== 'error') return;
    this.#disk.hits += 1;
    if (fault.type === 'full') throw systemError('ENOSPC');
    if (fault.written) writeAllTheSame();
    throw systemError('EIO');
  }

  /**
   * Runs one disk operation after the disk's latency. A synchronous disk runs it at once, and
   * pauses the process for the latency instead, unless the disk is stuck: that pause would never
   * end.
   */
  #step(work: () => void): void | Promise<void> {
    const disk = this.#disk;
    if (this.#incarnation.over) return new Promise(() => {});
    const latencyMs = disk.latencyMs();
    if (disk.options.isSynchronous && disk.fault?.type !== 'stuck') {
      this.#incarnation.stalledUntil = Math.max(
        this.#incarnation.stalledUntil,
        this.#world.now + latencyMs,
      );
      return work();
    }
    return new Promise((resolve, reject) => {
      const carryOut = (): void => {
        if (!this.#incarnation.over) disk.whenFree(() => this.#finish(work, resolve, reject));
      };
      this.#world.after(latencyMs, () => {
        // The kernel may or may not have received the write before the process was frozen.
        const isHeldUp = this.#incarnation.isFrozen && disk.dice.chance(0.5);
        if (isHeldUp) this.#incarnation.run(carryOut);
        else carryOut();
      });
    });
  }

  /**
   * The disk finishes its work even while the process is paused; the process learns of it later.
   */
  #finish(work: () => void, resolve: () => void, reject: (error: unknown) => void): void {
    let notify = resolve;
    try {
      work();
    } catch (error) {
      notify = () => reject(error);
    }
    this.#incarnation.run(() => {
      this.#world.wake();
      notify();
    });
  }
}

function systemError(code: 'EIO' | 'ENOSPC'): Error {
  const message = code === 'EIO' ? 'i/o error' : 'no space left on device';
  return Object.assign(new Error(`${code}: ${message}`), { code });
}
