import { ConnectionError } from './protocol.ts';

/** The most frames per header block. The byte limit alone would allow endless empty frames. */
const MAX_PIECES = 64;

/** Headers that come in several frames. */
export class HeaderBlock {
  readonly stream: number;
  /** The flags of the first frame. */
  readonly flags: number;
  readonly #maxBytes: number;
  readonly #pieces: Uint8Array[] = [];
  #length = 0;

  constructor(stream: number, flags: number, maxBytes: number) {
    this.stream = stream;
    this.flags = flags;
    this.#maxBytes = maxBytes;
  }

  get length(): number {
    return this.#length;
  }

  add(piece: Uint8Array): void {
    // Copy with the constructor: `slice` of a Buffer is a view, which would retain the whole chunk.
    this.#pieces.push(new Uint8Array(piece));
    this.#length += piece.length;
    if (this.#length > this.#maxBytes || this.#pieces.length > MAX_PIECES) {
      throw new ConnectionError('enhanceYourCalm', 'headers without end');
    }
  }

  join(): Uint8Array {
    return Buffer.concat(this.#pieces, this.#length);
  }
}
