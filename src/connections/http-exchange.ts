/** One HTTP request with its response, as handlers see it in either version of the protocol. */
import type { IncomingMessage } from 'node:http';

/**
 * A request of HTTP/1.1 or HTTP/2. In HTTP/2, the header `host` holds the value of `:authority`.
 */
export type HttpRequest = Pick<
  IncomingMessage,
  'method' | 'url' | 'httpVersion' | 'headers' | 'socket'
>;

export interface BodyPart {
  /** All bytes that have arrived and were not consumed yet. */
  readonly bytes: Buffer;
  readonly isLast: boolean;
}

/**
 * A request body, read either whole or as a stream, never both. Both methods reject when too much
 * is buffered, or when the body is truncated.
 */
export interface HttpBody {
  /** Resolves to the whole body. */
  bytes(): Promise<Buffer>;
  /**
   * Reads a body that is a stream of messages: drops the first `usedBytes` of the last part, and
   * waits for more. Between two messages, the client may be silent for any time.
   */
  next(usedBytes: number): Promise<BodyPart>;
}

/**
 * The response to an HTTP request. `begin`, `write` and `end` have no effect once the response has
 * ended.
 */
export interface HttpResponse {
  readonly hasBegun: boolean;
  readonly hasEnded: boolean;
  /**
   * Sends the status and the headers.
   * @param isStream whether the client may read arbitrarily slowly, if its protocol has flow
   * control
   */
  begin(status: number, headers: Readonly<Record<string, string>>, isStream?: boolean): void;
  /** Writes bytes of the body. `sent` is called once they have been sent. */
  write(bytes: Uint8Array, sent?: () => void): void;
  end(bytes?: Uint8Array, sent?: () => void): void;
  /** Signals to the client that the response is incomplete. */
  abort(reason: string): void;
  /** Closes the connection after this response. Call it before `begin`. */
  closeConnection(): void;
  /** Calls `listener` once the response has been sent, or the client has cancelled it. */
  onClose(listener: () => void): void;
}

export interface HttpExchange {
  readonly request: HttpRequest;
  readonly body: HttpBody;
  readonly response: HttpResponse;
}
