import type { FlowControl, Sender } from './flow-control.ts';
import type { FrameWriter } from './frame-writer.ts';
import { ErrorCode, FrameType, INITIAL_WINDOW } from './protocol.ts';
import type { Request } from './request.ts';
import { uint32 } from './numbers.ts';

const NOTHING = new Uint8Array(0);

/** Receives the incoming data and the end of a stream. */
export interface StreamHandler {
  /**
   * Whether the handler is waiting for request data, so that the body deadline applies. By default
   * true until the client half-closes.
   */
  readonly awaitsData?: boolean;
  /** Receives body bytes, as a view that is valid only during this call. `isLast` marks the end. */
  data(bytes: Uint8Array, isLast: boolean): void;
  /** Called once, however the stream ended. */
  closed(): void;
}

/** A handler that discards all input, for a stream whose response was already sent. */
export const IGNORED: StreamHandler = { data: () => undefined, closed: () => undefined };

/** The part of `Connection` that its streams use. */
export interface StreamOwner {
  readonly writer: FrameWriter;
  readonly outflow: FlowControl;
  /** Reports a change of buffered bytes. `keptBytes` is the change in what handlers retain. */
  count(keptBytes?: number): void;
  closed(stream: Stream): void;
}

/**
 * A client's request and its response: `respond`, any number of `send`, then `end`. No method
 * throws, and none has an effect once the stream has ended.
 */
export class Stream implements Sender {
  readonly id: number;
  readonly request: Request;
  readonly #owner: StreamOwner;
  credit = 0;
  readonly waiting: Sender['waiting'] = [];
  last: Uint8Array | undefined = undefined;
  handler: StreamHandler | undefined = undefined;
  /** The receive window: how many bytes the client may still send. */
  window: number = INITIAL_WINDOW;
  /** The client has sent everything. */
  isHalfClosed = false;
  /**
   * True if the client has to read the rest of the response within a deadline. False for an
   * open-ended stream, such as a watch.
   */
  isEnding = false;
  /** The bytes of the request body received so far. */
  #length = 0;
  #isClosed = false;
  #keptBytes = 0;

  constructor(id: number, request: Request, owner: StreamOwner) {
    this.id = id;
    this.request = request;
    this.#owner = owner;
  }

  /** Nothing can be sent any more. */
  get hasEnded(): boolean {
    return this.#isClosed || this.last !== undefined;
  }

  /** Whether only the client's reading keeps the stream from ending. */
  get awaitsReading(): boolean {
    return this.hasEnded || (this.isEnding && this.waiting.length > 0);
  }

  get awaitsData(): boolean {
    return !this.isHalfClosed && !this.hasEnded && this.handler?.awaitsData !== false;
  }

  /** Sends the response headers, which come from `encodeHeaders`. */
  respond(headers: Uint8Array): void {
    if (this.hasEnded) return;
    this.#owner.writer.writeHeaders(0, this.id, headers);
  }

  /**
   * Sends body bytes, which must not change afterwards. `sent` is called once flow control and the
   * socket have let all of them pass.
   */
  send(bytes: Uint8Array, sent?: () => void): void {
    if (this.hasEnded) return;
    this.#owner.outflow.send(this, bytes, sent);
    if (this.waiting.length > 0) this.#owner.count();
  }

  /** @param headers the trailers, or the only headers of the response; none by default */
  end(headers: Uint8Array = NOTHING): void {
    if (!this.hasEnded) this.#owner.outflow.end(this, headers);
  }

  /** Ends the stream at once. Queued data is dropped. */
  reset(code: keyof typeof ErrorCode): void {
    if (this.#isClosed) return;
    this.#owner.writer.write(FrameType.reset, 0, this.id, uint32(ErrorCode[code]));
    this.close();
  }

  /** Extends the client's window by this many bytes. */
  allow(bytes: number): void {
    if (this.#isClosed || this.isHalfClosed) return;
    this.window += bytes;
    this.#owner.writer.write(FrameType.windowUpdate, 0, this.id, uint32(bytes));
  }

  /** Reports how many bytes the handler retains until the rest of a message arrives. */
  keep(bytes: number): void {
    if (bytes === this.#keptBytes || this.#isClosed) return;
    const change = bytes - this.#keptBytes;
    this.#keptBytes = bytes;
    this.#owner.count(change);
  }

  hasSentAll(): void {
    // If the client is still sending, stop it with RST_STREAM(NO_ERROR): the response is complete.
    if (this.isHalfClosed) this.close();
    else this.reset('none');
  }

  /** Attaches the handler. Only the connection calls this method, `take` and `close`. */
  begin(handler: StreamHandler): void {
    this.handler = handler;
    if (this.#isClosed) handler.closed();
    else if (this.isHalfClosed) this.take(NOTHING, true);
  }

  /** Passes body bytes to the handler, or resets the stream if they contradict `content-length`. */
  take(bytes: Uint8Array, isLast: boolean): void {
    const { length } = this.request;
    this.isHalfClosed = isLast;
    this.#length += bytes.length;
    const isWrong =
      length !== undefined && (isLast ? this.#length !== length : this.#length > length);
    if (isWrong) this.reset('protocol');
    else this.handler?.data(bytes, isLast);
  }

  /** Releases the stream once it has ended in both directions. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#owner.outflow.drop(this);
    if (this.#keptBytes > 0) this.#owner.count(-this.#keptBytes);
    this.#owner.closed(this);
    this.handler?.closed();
  }
}
