/** One HTTP request with its response, as handlers see it in either version of the protocol. */
import type { IncomingMessage } from 'node:http';

/** In HTTP/2, the header `host` stands for `:authority`. */
export type HttpRequest = Pick<
  IncomingMessage,
  'method' | 'url' | 'httpVersion' | 'headers' | 'socket'
>;

export interface BodyPart {
  /** All bytes that have arrived and were not consumed yet. */
  readonly bytes: Buffer;
  readonly isLast: boolean;
}

/** Both methods reject when too much is buffered, or when the body is truncated. Use only one. */
export interface HttpBody {
  /** Resolves to the whole body. */
  bytes(): Promise<Buffer>;
  /**
   * Reads a body that is a stream of messages: drops the first `usedBytes` of the last part, and
   * waits for more. Between two messages, the client may be silent for any time.
   */
  next(usedBytes: number): Promise<BodyPart>;
}

/** Nothing here throws, and nothing has an effect once the response has ended. */
export interface HttpResponse {
  readonly hasBegun: boolean;
  readonly hasEnded: boolean;
  /** @param isStream the client may read as slowly as it likes, if its protocol has flow control */
  begin(status: number, headers: Readonly<Record<string, string>>, isStream?: boolean): void;
  /** `sent` is called once the bytes have been sent. */
  write(bytes: Uint8Array, sent?: () => void): void;
  end(bytes?: Uint8Array, sent?: () => void): void;
  /** Signals to the client that the response is incomplete. */
  abort(reason: string): void;
  /** The connection ends after this response. Call it before `begin`. */
  closeConnection(): void;
  /** Calls `listener` once the response has been sent, or the client has cancelled it. */
  onClose(listener: () => void): void;
}

export interface HttpExchange {
  readonly request: HttpRequest;
  readonly body: HttpBody;
  readonly response: HttpResponse;
}
