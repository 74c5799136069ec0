import type { FlowControl, Sender } from './flow-control.ts';
import type { FrameWriter } from './frame-writer.ts';
import { ErrorCode, FrameType, INITIAL_WINDOW } from './protocol.ts';
import type { Request } from './request.ts';
import { uint32 } from './numbers.ts';

const NOTHING = new Uint8Array(0);

/** Receives the incoming data and the end of a stream. */
export interface StreamHandler {
  /** Whether a request, or the rest of one, is still due. By default true until the half-close. */
  readonly awaitsData?: boolean;
  /** `bytes` is a view, and valid during this call only. Nothing follows the last. */
  data(bytes: Uint8Array, isLast: boolean): void;
  /** Called once, however the stream ended. */
  closed(): void;
}

/** Handles a stream that has its response already. */
export const IGNORED: StreamHandler = { data: () => undefined, closed: () => undefined };

/** The connection, as its streams need it. */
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
  /** How much the client may still send. */
  window: number = INITIAL_WINDOW;
  /** The client has sent everything. */
  isHalfClosed = false;
  /** The rest of the response follows as fast as the client reads it. */
  isEnding = false;
  /** The length of the body so far. */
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

  /** The stream would end if the client read its response. */
  get awaitsReading(): boolean {
    return this.hasEnded || (this.isEnding && this.waiting.length > 0);
  }

  get awaitsData(): boolean {
    return !this.isHalfClosed && !this.hasEnded && this.handler?.awaitsData !== false;
  }

  /** @param headers from `encodeHeaders` */
  respond(headers: Uint8Array): void {
    if (this.hasEnded) return;
    this.#owner.writer.writeHeaders(0, this.id, headers);
  }

  /**
   * `sent` is called once flow control and the socket have let all bytes pass. The bytes must not
   * change any more.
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
    // The client need not finish a request whose response is complete.
    if (this.isHalfClosed) this.close();
    else this.reset('none');
  }

  /** The stream has opened. Only the connection calls this and the following methods. */
  begin(handler: StreamHandler): void {
    this.handler = handler;
    if (this.#isClosed) handler.closed();
    else if (this.isHalfClosed) this.take(NOTHING, true);
  }

  /** A part of the body has arrived. */
  take(bytes: Uint8Array, isLast: boolean): void {
    const { length } = this.request;
    this.isHalfClosed = isLast;
    this.#length += bytes.length;
    const isWrong =
      length !== undefined && (isLast ? this.#length !== length : this.#length > length);
    if (isWrong) this.reset('protocol');
    else this.handler?.data(bytes, isLast);
  }

  /** The stream is over on both sides. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#owner.outflow.drop(this);
    if (this.#keptBytes > 0) this.#owner.count(-this.#keptBytes);
    this.#owner.closed(this);
    this.handler?.closed();
  }
}
