/** Methods that take one request, and may respond for as long as their client waits. */
import { statusOf, type Draft, type Message, type MessageName } from '../api/index.ts';
import { OK, StatusCode } from '../grpc/index.ts';
import type { Client } from '../node/index.ts';
import { stream, type StreamReceiver, type StreamMethod, type StreamSink } from './method.ts';

/** Sends one response. Resolves once flow control has let it pass, or the client is gone. */
export type Send<Response> = (response: Response) => Promise<void>;

/**
 * Defines a method with one request and any number of responses. `gone` is aborted when the client
 * stops waiting.
 */
export function serverStreaming<Request extends MessageName, Response extends MessageName>(
  request: Request,
  response: Response,
  handler: (
    client: Client,
    request: Message<Request>,
    send: Send<Draft<Response>>,
    gone: AbortSignal,
  ) => Promise<void>,
): StreamMethod {
  const method = stream(
    request,
    response,
    (client, sink) =>
      new OneRequest(sink, (message: Message<Request>, send, gone) =>
        handler(client, message, send, gone),
      ),
  );
  return { ...method, takesOneRequest: true };
}

/** Defines a unary method without a server-side timeout, such as waiting for a lock. */
export function waiting<Request extends MessageName, Response extends MessageName>(
  request: Request,
  response: Response,
  handler: (
    client: Client,
    request: Message<Request>,
    gone: AbortSignal,
  ) => Promise<Draft<Response>>,
): StreamMethod {
  const method = serverStreaming(request, response, async (client, message, send, gone) =>
    send(await handler(client, message, gone)),
  );
  return { ...method, respondsOnce: true };
}

class OneRequest<Request, Response> implements StreamReceiver<Request> {
  readonly #sink: StreamSink<Response>;
  readonly #handler: (request: Request, send: Send<Response>, gone: AbortSignal) => Promise<void>;
  readonly #gone = new AbortController();
  #hasBegun = false;
  /** Resolves the pending `send`. */
  #passed: () => void = () => undefined;

  constructor(
    sink: StreamSink<Response>,
    handler: (request: Request, send: Send<Response>, gone: AbortSignal) => Promise<void>,
  ) {
    this.#sink = sink;
    this.#handler = handler;
  }

  /**
   * Starts the method without awaiting it, so that the end of the call is noticed while it runs.
   */
  message(request: Request): void {
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    const send = (response: Response): Promise<void> => this.#send(response);
    this.#handler(request, send, this.#gone.signal).then(
      () => this.#sink.end(OK),
      (error: unknown) => this.#sink.end(statusOf(error)),
    );
  }

  halfClosed(): void {
    if (this.#hasBegun) return;
    this.#sink.end({ code: StatusCode.internal, message: 'grpc: incomplete message' });
  }

  closed(): void {
    this.#gone.abort();
    this.#passed();
  }

  #send(response: Response): Promise<void> {
    if (this.#gone.signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      this.#passed = resolve;
      this.#sink.send(response, resolve);
    });
  }
}
