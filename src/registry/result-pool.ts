import { ByteWriter } from '../base/index.ts';

const SLAB_BYTES = 64 * 1024;
/** The largest output, in bytes, that shares a slab. Larger outputs get their own buffer. */
const MAX_POOLED = 4 * 1024;

/**
 * Makes small, short-lived byte arrays cheap: they are slices of a shared slab, which is freed with
 * the last of them.
 */
export class ResultPool {
  #writer = new ByteWriter(SLAB_BYTES);

  /** Returns the bytes that `write` writes. They do not change later. */
  encode<T>(write: (writer: ByteWriter, value: T) => void, value: T): Uint8Array {
    if (this.#writer.spareBytes < MAX_POOLED) this.#writer = new ByteWriter(SLAB_BYTES);
    const writer = this.#writer;
    const from = writer.length;
    write(writer, value);
    const written = writer.finishFrom(from);
    if (written.length <= MAX_POOLED) return written;
    const hasGrown = writer.length > SLAB_BYTES;
    if (hasGrown) this.#writer = new ByteWriter(SLAB_BYTES);
    else writer.truncate(from);
    // If the output outgrew the slab and is alone in its buffer, no copy is needed: the buffer is
    // little larger than the output.
    return hasGrown && from === 0 ? written : written.slice();
  }
}
