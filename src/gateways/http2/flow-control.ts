import type { FrameWriter } from './frame-writer.ts';
import {
  ConnectionError,
  Flag,
  FrameType,
  INITIAL_WINDOW,
  MAX_PAYLOAD_BYTES,
  MAX_WINDOW,
} from './protocol.ts';

/** A chunk of response data that waits for flow control. */
interface Waiting {
  readonly bytes: Uint8Array;
  /** The bytes before this offset were sent. */
  at: number;
  readonly sent: (() => void) | undefined;
}

/** What `FlowControl` needs to know of a stream. */
export interface Sender {
  readonly id: number;
  /**
   * The stream's send window minus the initial window: WINDOW_UPDATE increments less bytes sent.
   */
  credit: number;
  /** The data that could not be sent at once. */
  readonly waiting: Waiting[];
  /**
   * The trailers, set once the stream is ending. If they are empty, an empty DATA frame ends it.
   */
  last: Uint8Array | undefined;
  /** Called once the last frame was written. */
  hasSentAll(): void;
}

/** Sends the data of all streams as the client's windows and the socket allow. */
export class FlowControl {
  readonly #writer: FrameWriter;
  /** The connection's send window, in bytes. */
  #window = INITIAL_WINDOW;
  #initialWindow = INITIAL_WINDOW;
  /** A round-robin queue of the streams with queued data. */
  readonly #ready = new Set<Sender>();
  /** The streams whose own window is closed. */
  readonly #stalled = new Set<Sender>();
  /** True if the initial window has changed, so that `resume` must retry all stalled streams. */
  #hasNewWindow = false;
  /** The size of the queued data of all streams. */
  waitingBytes = 0;
  /** The number of queued chunks of all streams. */
  waitingChunks = 0;
  /** The running total of bytes sent from the queues. */
  releasedBytes = 0;

  constructor(writer: FrameWriter) {
    this.#writer = writer;
  }

  /** Sends bytes now, or queues them. `sent` is called once all of them are written. */
  send(stream: Sender, bytes: Uint8Array, sent: (() => void) | undefined): void {
    const { length } = bytes;
    const hasCapacity =
      length <= MAX_PAYLOAD_BYTES &&
      length <= this.#window &&
      length <= this.#initialWindow + stream.credit &&
      stream.waiting.length === 0 &&
      !this.#writer.isFull;
    if (hasCapacity) {
      this.#window -= length;
      stream.credit -= length;
      this.#writer.write(FrameType.data, 0, stream.id, bytes);
      if (sent !== undefined) this.#writer.whenSent(sent);
      return;
    }
    stream.waiting.push({ bytes, at: 0, sent });
    this.waitingBytes += length;
    this.waitingChunks += 1;
    if (stream.waiting.length > 1) return;
    this.#ready.add(stream);
    this.resume();
  }

  /** Ends a stream with these trailers, once all its queued data is sent. */
  end(stream: Sender, headers: Uint8Array): void {
    stream.last = headers;
    if (stream.waiting.length === 0) this.#end(stream, headers);
  }

  /** Discards the stream's queued data. */
  drop(stream: Sender): void {
    if (stream.waiting.length === 0) return;
    for (const { bytes, at } of stream.waiting) {
      this.waitingBytes -= bytes.length - at;
    }
    this.waitingChunks -= stream.waiting.length;
    stream.waiting.length = 0;
    this.#ready.delete(stream);
    this.#stalled.delete(stream);
  }

  /**
   * Extends the connection's window. Call `resume` afterwards, as after `allowOn` and
   * `setInitialWindow`.
   */
  allow(bytes: number): void {
    this.#window += bytes;
    if (this.#window > MAX_WINDOW)
      throw new ConnectionError('flowControl', 'the flow-control window is too large');
  }

  /** Extends a stream's window. Returns false if it overflows. */
  allowOn(stream: Sender, bytes: number): boolean {
    stream.credit += bytes;
    if (this.#stalled.delete(stream)) this.#ready.add(stream);
    return this.#initialWindow + stream.credit <= MAX_WINDOW;
  }

  /** Changes the windows of all streams, open ones included. */
  setInitialWindow(bytes: number): void {
    this.#initialWindow = bytes;
    this.#hasNewWindow = true;
  }

  /** Sends as much as the windows allow, one frame per stream, round-robin. */
  resume(): void {
    if (this.#hasNewWindow) this.#wakeAll();
    for (const stream of this.#ready) {
      if (this.#writer.isFull || this.#window <= 0) return;
      this.#ready.delete(stream);
      const bytesLeft = Math.min(this.#window, this.#initialWindow + stream.credit);
      if (bytesLeft <= 0) {
        this.#stalled.add(stream);
        continue;
      }
      this.#sendPart(stream, Math.min(bytesLeft, MAX_PAYLOAD_BYTES));
      if (stream.waiting.length > 0) this.#ready.add(stream);
      else if (stream.last !== undefined) this.#end(stream, stream.last);
    }
  }

  #wakeAll(): void {
    this.#hasNewWindow = false;
    for (const stream of this.#stalled) this.#ready.add(stream);
    this.#stalled.clear();
  }

  #sendPart(stream: Sender, bytesLeft: number): void {
    const first = stream.waiting[0]!;
    const { bytes, at, sent } = first;
    const end = Math.min(bytes.length, at + bytesLeft);
    this.#writer.writePart(FrameType.data, 0, stream.id, bytes, at, end);
    this.#window -= end - at;
    stream.credit -= end - at;
    this.waitingBytes -= end - at;
    this.releasedBytes += end - at;
    first.at = end;
    if (end < bytes.length) return;
    stream.waiting.shift();
    this.waitingChunks -= 1;
    if (sent !== undefined) this.#writer.whenSent(sent);
  }

  #end(stream: Sender, headers: Uint8Array): void {
    if (headers.length > 0) this.#writer.writeHeaders(Flag.endStream, stream.id, headers);
    else this.#writer.write(FrameType.data, Flag.endStream, stream.id, headers);
    stream.hasSentAll();
  }
}
