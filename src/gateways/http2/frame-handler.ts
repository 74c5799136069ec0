import { bytesToByteString } from '../../base/index.ts';
import { FrameReader } from './frame-reader.ts';
import { HeaderBlock } from './header-block.ts';
import { readUint32 } from './numbers.ts';
import { ConnectionError, Flag, FrameType, MAX_WINDOW, PREFACE } from './protocol.ts';
import { RequestReader, type Rejection, type Request } from './request.ts';
import { readInitialWindow } from './settings.ts';

/** Receives the client's validated frames. Every method may throw `ConnectionError`. */
export interface FrameReceiver {
  /** Receives a stream's header block. `isLast`: the client sends nothing more on this stream. */
  headers(stream: number, request: Request | Rejection, isLast: boolean): void;
  /**
   * Receives a DATA frame. `size` is its flow-controlled length, padding included. `bytes` is valid
   * only during the call.
   */
  data(stream: number, bytes: Uint8Array, size: number, isLast: boolean): void;
  reset(stream: number): void;
  /** Receives a SETTINGS frame. `initialWindow` is undefined if it is unchanged. */
  settings(initialWindow: number | undefined): void;
  ping(payload: Uint8Array): void;
  /** The client has acknowledged a ping. */
  pong(payload: Uint8Array): void;
  goAway(): void;
  /** A WINDOW_UPDATE for one stream or, with 0, for the connection. */
  allow(stream: number, bytes: number): void;
  /** Reports a frame's cost, in units of small frames. Returns whether to read the next. */
  worked(cost: number): boolean;
}

const PING_BYTES = 8;
const PRIORITY_BYTES = 5;
/** Decoding this many bytes of headers or settings may take as long as handling a small frame. */
const PARSED_BYTES_PER_COST = 128;
/** Copying this many bytes of DATA may take as long as handling a small frame. */
const COPIED_BYTES_PER_COST = 2048;

/** Reads what a client sends, and checks the form and the order of the frames. */
export class FrameHandler {
  readonly #receiver: FrameReceiver;
  readonly #maxHeaderBytes: number;
  readonly #requests: RequestReader;
  readonly #frames = new FrameReader();
  /** The part of the connection preface that has not arrived yet. */
  #preface = PREFACE;
  #hasSettings = false;
  /** A header block that continues in the next frame. */
  #block: HeaderBlock | undefined = undefined;
  #isOver = false;
  /** The number of complete frames read so far. */
  frameCount = 0;

  constructor(receiver: FrameReceiver, maxHeaderBytes: number) {
    this.#receiver = receiver;
    this.#maxHeaderBytes = maxHeaderBytes;
    this.#requests = new RequestReader(maxHeaderBytes);
  }

  /** Whether the connection preface or the rest of a header block is still missing. */
  get lacksHeaders(): boolean {
    return !this.#hasSettings || this.#block !== undefined;
  }

  /** Memory that incomplete frames and header blocks take. */
  get heldBytes(): number {
    return this.#frames.heldBytes + (this.#block?.length ?? 0);
  }

  /** The size of the decoded headers that are cached for later requests. */
  get knownBytes(): number {
    return this.#requests.knownBytes;
  }

  /** @throws ConnectionError */
  push(chunk: Uint8Array): void {
    if (this.#isOver) return;
    const skipped = this.#preface === '' ? 0 : this.#readPreface(chunk);
    this.#frames.push(skipped === 0 ? chunk : chunk.subarray(skipped));
    this.resume();
  }

  /**
   * Reads frames until none is left, or until `worked` returns false. In that case, call `resume`
   * again before the next `push`.
   * @throws ConnectionError
   */
  resume(): void {
    while (!this.#isOver && this.#frames.next()) {
      const { type, start, end } = this.#frames;
      const bytesPerCost = type === FrameType.data ? COPIED_BYTES_PER_COST : PARSED_BYTES_PER_COST;
      this.frameCount += 1;
      this.#take();
      if (!this.#receiver.worked(1 + (end - start) / bytesPerCost)) return;
    }
  }

  /** Ignores all further input. */
  end(): void {
    this.#isOver = true;
  }

  #readPreface(chunk: Uint8Array): number {
    const length = Math.min(chunk.length, this.#preface.length);
    if (!this.#preface.startsWith(bytesToByteString(chunk, 0, length))) {
      throw new ConnectionError('protocol', 'invalid HTTP/2 connection preface');
    }
    this.#preface = this.#preface.slice(length);
    return length;
  }

  #take(): void {
    const { type, stream } = this.#frames;
    if (this.#block !== undefined) return this.#continue(this.#block);
    if (!this.#hasSettings && type !== FrameType.settings) {
      throw new ConnectionError('protocol', 'the first frame is not SETTINGS');
    }
    switch (type) {
      case FrameType.data:
        return this.#data();
      case FrameType.headers:
        return this.#headers();
      case FrameType.settings:
        return this.#settings();
      case FrameType.ping:
        return this.#ping();
      case FrameType.windowUpdate:
        this.#checkFrame(4);
        return this.#receiver.allow(stream, this.#uint32() & MAX_WINDOW);
      case FrameType.reset:
        this.#checkFrame(4, 'stream');
        return this.#receiver.reset(stream);
      case FrameType.priority:
        return this.#checkFrame(PRIORITY_BYTES, 'stream');
      case FrameType.goAway:
        this.#checkFrame(undefined, 'connection');
        return this.#receiver.goAway();
      case FrameType.pushPromise:
      case FrameType.continuation:
        throw new ConnectionError('protocol', `unexpected frame of type ${type}`);
      default:
      // Unknown frames are ignored, so that later versions can add some.
    }
  }

  #data(): void {
    this.#checkFrame(undefined, 'stream');
    const { flags, stream, bytes, start, end } = this.#frames;
    const [from, to] = this.#withoutPadding();
    const isLast = (flags & Flag.endStream) !== 0;
    this.#receiver.data(stream, bytes.subarray(from, to), end - start, isLast);
  }

  #headers(): void {
    this.#checkFrame(undefined, 'stream');
    const { flags, stream, bytes } = this.#frames;
    const [start, to] = this.#withoutPadding();
    const from = start + ((flags & Flag.priority) === 0 ? 0 : PRIORITY_BYTES);
    if (from > to)
      throw new ConnectionError('frameSize', 'HEADERS frame too short for its priority');
    if ((flags & Flag.endHeaders) !== 0) return this.#read(stream, flags, bytes, from, to);
    this.#block = new HeaderBlock(stream, flags, this.#maxHeaderBytes);
    this.#block.add(bytes.subarray(from, to));
  }

  #continue(block: HeaderBlock): void {
    const { type, flags, stream } = this.#frames;
    if (type !== FrameType.continuation || stream !== block.stream) {
      throw new ConnectionError('protocol', 'expected a CONTINUATION frame');
    }
    block.add(this.#payload());
    if ((flags & Flag.endHeaders) === 0) return;
    this.#block = undefined;
    const bytes = block.join();
    this.#read(stream, block.flags, bytes, 0, bytes.length);
  }

  #read(stream: number, flags: number, bytes: Uint8Array, from: number, to: number): void {
    const request = this.#requests.read(bytes, from, to);
    this.#receiver.headers(stream, request, (flags & Flag.endStream) !== 0);
  }

  #settings(): void {
    this.#checkFrame(undefined, 'connection');
    const payload = this.#payload();
    if ((this.#frames.flags & Flag.ack) === 0) {
      this.#hasSettings = true;
      this.#receiver.settings(readInitialWindow(payload));
    } else if (payload.length > 0) {
      throw new ConnectionError('frameSize', 'SETTINGS acknowledgement with a payload');
    }
  }

  #ping(): void {
    this.#checkFrame(PING_BYTES, 'connection');
    // Copy the payload, so that the receiver does not get a view of the whole input chunk.
    const payload = new Uint8Array(this.#payload());
    if ((this.#frames.flags & Flag.ack) === 0) this.#receiver.ping(payload);
    else this.#receiver.pong(payload);
  }

  /**
   * Checks that the frame's payload has `length` bytes, and that its stream id is 0 if `about` is
   * `connection`, or above 0 if it is `stream`.
   */
  #checkFrame(length: number | undefined, about?: 'stream' | 'connection'): void {
    const { type, stream, start, end } = this.#frames;
    if (length !== undefined && end - start !== length) {
      throw new ConnectionError(
        'frameSize',
        `frame of type ${type} with an invalid length of ${end - start} bytes`,
      );
    }
    if (about !== undefined && (about === 'stream') !== stream > 0) {
      throw new ConnectionError(
        'protocol',
        `frame of type ${type} is not allowed on stream ${stream}`,
      );
    }
  }

  /** Where the payload begins and ends without its padding. */
  #withoutPadding(): readonly [number, number] {
    const { flags, bytes, start, end } = this.#frames;
    if ((flags & Flag.padded) === 0) return [start, end];
    const to = end - (bytes[start] ?? 0);
    if (start < end && to > start) return [start + 1, to];
    throw new ConnectionError('protocol', "the padding exceeds the frame's payload");
  }

  #payload(): Uint8Array {
    const { bytes, start, end } = this.#frames;
    return bytes.subarray(start, end);
  }

  #uint32(): number {
    return readUint32(this.#frames.bytes, this.#frames.start);
  }
}
