import { ConnectionError } from './protocol.ts';

/** The most frames per header block. The byte limit alone would allow endless empty frames. */
const MAX_CHUNKS = 64;

/** Headers that come in several frames. */
export class HeaderBlock {
  readonly stream: number;
  /** The flags of the first frame. */
  readonly flags: number;
  readonly #maxBytes: number;
  readonly #chunks: Uint8Array[] = [];
  #length = 0;

  constructor(stream: number, flags: number, maxBytes: number) {
    this.stream = stream;
    this.flags = flags;
    this.#maxBytes = maxBytes;
  }

  get length(): number {
    return this.#length;
  }

  add(chunk: Uint8Array): void {
    // Copy with the constructor: `slice` of a Buffer is a view, which would retain the whole chunk.
    this.#chunks.push(new Uint8Array(chunk));
    this.#length += chunk.length;
    if (this.#length > this.#maxBytes || this.#chunks.length > MAX_CHUNKS) {
      throw new ConnectionError('enhanceYourCalm', 'the header block is too long');
    }
  }

  join(): Uint8Array {
    return Buffer.concat(this.#chunks, this.#length);
  }
}
