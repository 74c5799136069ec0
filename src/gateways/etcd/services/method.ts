/** The description of an API method, independent of gRPC or JSON. */
import type { Draft, Message, MessageFormat, MessageName } from '../api/index.ts';
import type { Status } from '../grpc/index.ts';
import type { CallScope, Client } from '../node/index.ts';

/** A method with one request and one response. */
export interface UnaryMethod {
  readonly type: 'unary';
  readonly request: MessageName;
  readonly response: MessageName;
  /**
   * Serves a request. `statusOf` converts a rejection to the call's status. The scope stays open
   * until the response is sent.
   */
  handle(client: Client, request: unknown, timeoutMs: number, scope: CallScope): Promise<object>;
}

export function unary<Request extends MessageName, Response extends MessageName>(
  request: Request,
  response: Response,
  handler: (
    client: Client,
    request: Message<Request>,
    timeoutMs: number,
    scope: CallScope,
  ) => Promise<Draft<Response>>,
): UnaryMethod {
  return { type: 'unary', request, response, handle: handler };
}

/** The outgoing side of a stream. */
export interface StreamSink<Response> {
  readonly format: MessageFormat;
  /** Sends one response. `sent` is called once flow control has let the message pass. */
  send(response: Response, sent?: () => void): void;
  /** Encodes the fields that differ per client, to be passed to `share` as `own`. */
  part(fields: Response): Uint8Array;
  /**
   * Like `send`, for a response that was encoded once, in chunks, for several clients. `own` comes
   * from `part`, and has the per-client fields, which `response` lacks.
   */
  share(response: readonly Uint8Array[], own: Uint8Array, sent?: () => void): void;
  end(status: Status): void;
}

/** The incoming side of a stream. */
export interface StreamReceiver<Request> {
  /**
   * Handles one request. The next waits for the returned promise. If that rejects, the stream ends.
   */
  message(request: Request): Promise<void> | void;
  halfClosed(): void;
  /** Called once, however the stream ended. */
  closed(): void;
}

/** A streaming method, whose call stays open for as long as the client likes. */
export interface StreamMethod {
  readonly type: 'stream';
  readonly request: MessageName;
  readonly response: MessageName;
  /** Set if only the first request counts. The method may keep it in memory until the call ends. */
  readonly takesOneRequest?: true;
  /** Set if the call is unary for the client, but may take as long as the client waits. */
  readonly respondsOnce?: true;
  open(client: Client, sink: StreamSink<object>): StreamReceiver<unknown>;
}

export function stream<Request extends MessageName, Response extends MessageName>(
  request: Request,
  response: Response,
  open: (client: Client, sink: StreamSink<Draft<Response>>) => StreamReceiver<Message<Request>>,
): StreamMethod {
  return { type: 'stream', request, response, open };
}

/** Methods by their names within a service. */
export type Service = Readonly<Record<string, UnaryMethod | StreamMethod>>;
