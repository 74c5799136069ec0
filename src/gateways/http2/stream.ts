import type { FlowControl, Sender } from './flow-control.ts';
import type { FrameWriter } from './frame-writer.ts';
import { ErrorCode, FrameType, INITIAL_WINDOW } from './protocol.ts';
import type { Request } from './request.ts';
import { uint32 } from './numbers.ts';

const NOTHING = new Uint8Array(0);

/** What a stream brings. */
export interface StreamHandler {
  /** The client owes a request, or the rest of one. By default it does until it has sent all. */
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
  /** More or less waits. `keptBytes`: the change of what handlers keep. */
  count(keptBytes?: number): void;
  closed(stream: Stream): void;
}

/**
 * A request of a client and the answer to it: `respond`, any number of `send`, then `end`. Nothing
 * here throws, and it has no effect once the stream has ended.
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

  /** Nothing but the client keeps this stream from ending. */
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
   * `sent` is called once the client's windows and the socket have let all of it pass. The bytes
   * must not change any more.
   */
  send(bytes: Uint8Array, sent?: () => void): void {
    if (this.hasEnded) return;
    this.#owner.outflow.send(this, bytes, sent);
    if (this.waiting.length > 0) this.#owner.count();
  }

  /** @param headers behind the data, or the only ones; none by default */
  end(headers: Uint8Array = NOTHING): void {
    if (!this.hasEnded) this.#owner.outflow.end(this, headers);
  }

  /** Ends the stream at once. What waits is not sent. */
  reset(code: keyof typeof ErrorCode): void {
    if (this.#isClosed) return;
    this.#owner.writer.write(FrameType.reset, 0, this.id, uint32(ErrorCode[code]));
    this.close();
  }

  /** Lets the client send so much more. */
  allow(bytes: number): void {
    if (this.#isClosed || this.isHalfClosed) return;
    this.window += bytes;
    this.#owner.writer.write(FrameType.windowUpdate, 0, this.id, uint32(bytes));
  }

  /** The handler keeps so many bytes until the rest of a message has come. */
  keep(bytes: number): void {
    if (bytes === this.#keptBytes || this.#isClosed) return;
    const change = bytes - this.#keptBytes;
    this.#keptBytes = bytes;
    this.#owner.count(change);
  }

  hasSentAll(): void {
    // The client need not go on with a request that is answered.
    if (this.isHalfClosed) this.close();
    else this.reset('none');
  }

  /** For the connection, as all below: the stream has opened. */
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
