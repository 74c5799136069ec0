import { messageOf } from '../../../base/index.ts';
import type { TrackedConnection } from '../../../connections/index.ts';
import type { Stream, StreamHandler } from '../../http2/index.ts';
import type { Call, CallHandler, Peer } from './call.ts';
import { lastHeaders, RESPONSE, timeoutOf } from './headers.ts';
import type { LargeMessages } from './large-messages.ts';
import { frameFirstChunk, frameMessage, MessageReader } from './messages.ts';
import { StatusCode, StatusError, type Status } from './status.ts';

/** The flow control window of a stream: how much a client may send before the node reads it. */
const WINDOW_BYTES = 65_535;

/** What all calls of a connection share. */
export interface CallOwner {
  readonly tracked: TrackedConnection;
  readonly maxMessageBytes: number;
  readonly largeMessages: LargeMessages;
  /** Adjusts the count of calls that the client has cancelled, but that are still running. */
  orphans(change: 1 | -1): void;
}

/** One gRPC call on its HTTP/2 stream. */
export class StreamCall implements Call, StreamHandler {
  readonly path: string;
  readonly metadata: Readonly<Record<string, string>>;
  readonly timeoutMs: number | undefined;
  readonly #stream: Stream;
  readonly #owner: CallOwner;
  readonly #reader: MessageReader;
  readonly #handler: CallHandler;
  #hasResponded = false;
  #hasEnded = false;
  #isHalfClosed = false;
  /** The handler is processing a message. */
  #isBusy = false;
  #isOrphan = false;
  /** True while the call waits for its first message, unless `allowSilence` was called. */
  #needsMessage = true;
  #retainedBytes = 0;
  /**
   * Releases the capacity that the incoming message has reserved in the connection's
   * `LargeMessages`.
   */
  #endAdmission: (() => void) | undefined = undefined;

  constructor(stream: Stream, owner: CallOwner, peer: Peer) {
    const { path, headers } = stream.request;
    this.path = path;
    this.metadata = headers;
    this.timeoutMs = timeoutOf(headers['grpc-timeout']);
    this.#stream = stream;
    this.#owner = owner;
    this.#reader = new MessageReader(owner.maxMessageBytes);
    this.#handler = peer.begin(this);
  }

  get awaitsData(): boolean {
    return !this.#isBusy && (this.#needsMessage || this.#reader.waitingBytes > 0);
  }

  pace<T>(bytes: number, work: () => T | Promise<T>): T | Promise<T> {
    return this.#owner.tracked.work.run(bytes, work);
  }

  allowSilence(): void {
    this.#needsMessage = false;
  }

  retain(bytes: number): void {
    this.#retainedBytes += bytes;
    this.#count();
  }

  #count(): void {
    this.#stream.keep(this.#reader.heldBytes + this.#retainedBytes);
  }

  send(message: Uint8Array | readonly Uint8Array[], sent?: () => void): void {
    if (message instanceof Uint8Array) return this.sendChunk(frameMessage(message), sent);
    const length = message.reduce((sum, chunk) => sum + chunk.length, 0);
    for (let i = 0; i < message.length; i++) {
      const chunk = i === 0 ? frameFirstChunk(message[0]!, length) : message[i]!;
      this.sendChunk(chunk, i === message.length - 1 ? sent : undefined);
    }
  }

  beginMessage(length: number | undefined): void {
    this.#stream.isEnding = true;
    this.sendChunk(frameFirstChunk(new Uint8Array(0), length!));
  }

  sendChunk(chunk: Uint8Array, sent?: () => void): void {
    if (this.#hasEnded) return;
    if (!this.#hasResponded) this.#stream.respond(RESPONSE);
    this.#hasResponded = true;
    this.#stream.send(chunk, sent);
  }

  end(status: Status): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.#stream.end(lastHeaders(status, !this.#hasResponded));
  }

  data(bytes: Uint8Array, isLast: boolean): void {
    if (this.#hasEnded) return;
    if (bytes.length > 0) this.#reader.push(bytes);
    this.#isHalfClosed = isLast;
    this.#deliver();
    this.#count();
  }

  closed(): void {
    this.#endAdmission?.();
    this.#isOrphan = this.#isBusy && !this.#hasEnded;
    if (this.#isOrphan) this.#owner.orphans(1);
    this.#hasEnded = true;
    this.#handler.closed();
  }

  /** Passes the complete messages to the handler, one at a time. */
  #deliver(): void {
    while (!this.#isBusy && !this.#hasEnded) {
      const message = this.#next();
      if (message === undefined) break;
      this.#endAdmission?.();
      this.#endAdmission = undefined;
      this.#needsMessage = false;
      const done = this.#handler.message(message);
      if (done === undefined) continue;
      this.#isBusy = true;
      void done.then(() => this.#delivered());
    }
    if (this.#isBusy || this.#hasEnded) return;
    if (!this.#isHalfClosed) return this.#openWindow();
    this.#isHalfClosed = false;
    this.#handler.halfClosed();
  }

  #delivered(): void {
    this.#isBusy = false;
    if (this.#isOrphan) this.#owner.orphans(-1);
    else this.#deliver();
    this.#count();
  }

  /**
   * Extends the client's flow control window if it is low, or too small for the current message.
   */
  #openWindow(): void {
    const { window } = this.#stream;
    const { hasBegun, missingBytes } = this.#reader;
    if (!hasBegun) {
      if (window < WINDOW_BYTES / 2) this.#stream.allow(WINDOW_BYTES - window);
      return;
    }
    const lacking = missingBytes - window;
    if (lacking <= 0) return;
    this.#endAdmission ??= this.#owner.largeMessages.ask(lacking, () =>
      this.#stream.allow(lacking),
    );
  }

  #next(): Uint8Array | undefined {
    try {
      return this.#reader.next();
    } catch (error) {
      const code = error instanceof StatusError ? error.code : StatusCode.internal;
      this.end({ code, message: messageOf(error) });
      return undefined;
    }
  }
}
