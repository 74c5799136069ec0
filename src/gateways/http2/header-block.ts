import { ConnectionError } from './protocol.ts';

/** Empty pieces cost the client nothing, so their number needs a limit of its own. */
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
    // `slice` of a Buffer is a view, which would keep the whole chunk in memory.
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
