import type { ByteWriter } from '../base/index.ts';
import { nextTick } from '../system/index.ts';
import { OutgoingBatch } from './outgoing-batch.ts';

/** The part of a socket that a frame writer uses. */
export interface FrameSink {
  readonly destroyed: boolean;
  /** Bytes accepted by `write` that were not sent yet. */
  readonly writableLength: number;
  cork(): void;
  uncork(): void;
  write(bytes: Uint8Array): boolean;
}

export interface FrameWriterOptions {
  /** Longest frame the other side accepts, header included. */
  readonly maxFrameBytes: number;
  /** Schedules the automatic flush; `process.nextTick` by default. */
  readonly defer?: (callback: () => void) => void;
}

/**
 * Writes frames to a socket. The frames produced while one event is handled are batched into one
 * write. The queue is unbounded: the caller checks `queuedBytes` and decides what to drop.
 */
export class FrameWriter {
  readonly #sink: FrameSink;
  readonly #batch: OutgoingBatch;
  readonly #defer: (callback: () => void) => void;
  readonly #deferred = (): void => {
    this.#flushScheduled = false;
    this.flush();
  };
  #flushScheduled = false;

  constructor(sink: FrameSink, options: FrameWriterOptions) {
    this.#sink = sink;
    this.#batch = new OutgoingBatch(options.maxFrameBytes);
    this.#defer = options.defer ?? ((callback): void => nextTick(callback));
  }

  /** The bytes not yet passed to the operating system: in the batch, and in the socket's buffer. */
  get queuedBytes(): number {
    return this.#batch.byteLength + this.#sink.writableLength;
  }

  /** See `OutgoingBatch.begin`. */
  begin(): ByteWriter {
    return this.#batch.begin();
  }

  /**
   * See `OutgoingBatch.end`. The frame is written when `defer` runs its callback, or by `flush`.
   */
  end(kind: number, payload?: Uint8Array, tail?: readonly Uint8Array[]): number {
    const size = this.#batch.end(kind, payload, tail);
    if (size > 0 && !this.#flushScheduled) {
      this.#flushScheduled = true;
      this.#defer(this.#deferred);
    }
    return size;
  }

  /** Passes all waiting frames to the socket. Does nothing when the socket is closed. */
  flush(): void {
    if (this.#batch.byteLength === 0) return;
    if (this.#sink.destroyed) {
      this.#batch.clear();
      return;
    }
    const chunks = this.#batch.take();
    if (chunks.length === 1) {
      this.#sink.write(chunks[0]!);
      return;
    }
    this.#sink.cork();
    for (const chunk of chunks) this.#sink.write(chunk);
    this.#sink.uncork();
  }
}
