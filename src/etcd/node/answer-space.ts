import { etcdError } from '../api/errors.ts';

interface KeyAndValue {
  readonly key?: ArrayLike<unknown> | undefined;
  readonly value?: Uint8Array | undefined;
}

export function bytesOf(one: KeyAndValue | undefined): number {
  return (one?.key?.length ?? 0) + (one?.value?.length ?? 0);
}

/** The heap that a record takes beside its key, until its response is encoded. */
const RECORD_HEAP_BYTES = 400;

/** The memory of one response that is being put together. */
interface ResponseShare {
  /** @throws StatusError if these keys exceed a limit */
  take(keys: readonly KeyAndValue[]): void;
  release(): void;
}

/** Limits the memory of large answers while they are put together, for all clients of a node. */
export class AnswerSpace {
  readonly #maxBytes: number;
  readonly #maxHeapBytes: number;
  readonly #used = { bytes: 0, heapBytes: 0 };

  constructor(maxBytes: number, maxHeapBytes: number = Infinity) {
    this.#maxBytes = maxBytes;
    this.#maxHeapBytes = maxHeapBytes;
  }

  begin(): ResponseShare {
    const used = this.#used;
    const own = { bytes: 0, heapBytes: 0 };
    return {
      take: (keys) => {
        const bytes = keys.reduce((sum, one) => sum + bytesOf(one), 0);
        const heapBytes = keys.reduce(
          (sum, { key }) => sum + RECORD_HEAP_BYTES + (key?.length ?? 0),
          0,
        );
        if (
          used.bytes + bytes > this.#maxBytes ||
          used.heapBytes + heapBytes > this.#maxHeapBytes
        ) {
          throw etcdError('tooManyRequests');
        }
        for (const total of [used, own]) {
          total.bytes += bytes;
          total.heapBytes += heapBytes;
        }
      },
      release: () => {
        used.bytes -= own.bytes;
        used.heapBytes -= own.heapBytes;
      },
    };
  }
}
