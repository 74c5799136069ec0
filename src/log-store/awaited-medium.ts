/** What `BlockBackend` accepts of the package's own drivers, beyond the public `BlockMedium`. */
import type { BlockMedium, RecordName } from './block-medium.ts';

type Found = Uint8Array | undefined;

/** The three reads of a `BlockMedium`, which here may return promises. */
interface AwaitedReads {
  getRecord(name: RecordName): Found | Promise<Found>;
  readBlock(first: number): Found | Promise<Found>;
  readChunk(id: number, position: number): Found | Promise<Found>;
}

/** A storage that is open for reading only. */
export interface MediumReader extends AwaitedReads, Pick<BlockMedium, 'scanBlocks' | 'close'> {}

export interface AwaitedMedium extends Omit<BlockMedium, keyof AwaitedReads>, AwaitedReads {
  /**
   * Opens the storage as `open` would find it, but creates, repairs and writes nothing. Throws
   * `data-directory` if there is no store. After an error, the medium's `close` is called.
   */
  openReader?(): MediumReader | Promise<MediumReader>;
}
