import { etcdError } from '../api/errors.ts';

interface KeyAndValue {
  readonly key?: ArrayLike<unknown> | undefined;
  readonly value?: Uint8Array | undefined;
}

export function bytesOf(one: KeyAndValue | undefined): number {
  return (one?.key?.length ?? 0) + (one?.value?.length ?? 0);
}

/** Limits the memory of large answers while they are put together, for all clients of a node. */
export class AnswerSpace {
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /**
   * Returns the bytes that these keys take.
   *
   * @throws StatusError if there is no room
   */
  take(keys: readonly KeyAndValue[]): number {
    const bytes = keys.reduce((sum, one) => sum + bytesOf(one), 0);
    if (this.#bytes + bytes > this.#maxBytes) throw etcdError('tooManyRequests');
    this.#bytes += bytes;
    return bytes;
  }

  giveBack(bytes: number): void {
    this.#bytes -= bytes;
  }
}
