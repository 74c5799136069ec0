/** Methods that take one request, and answer for as long as their client waits. */
import { statusOf, type Draft, type Message, type MessageName } from '../api/index.ts';
import { OK, StatusCode } from '../grpc/index.ts';
import type { Client } from '../node/index.ts';
import { stream, type StreamInlet, type StreamMethod, type StreamOutlet } from './method.ts';

/** Resolves once the client's windows have let the answer pass, or the client is gone. */
export type Send<Response> = (response: Response) => Promise<void>;

/** Any number of answers. `gone` is aborted when the client does not wait any more. */
export function answering<Request extends MessageName, Response extends MessageName>(
  request: Request,
  response: Response,
  answer: (
    client: Client,
    request: Message<Request>,
    send: Send<Draft<Response>>,
    gone: AbortSignal,
  ) => Promise<void>,
): StreamMethod {
  const method = stream(
    request,
    response,
    (client, outlet) =>
      new OneRequest(outlet, (message: Message<Request>, send, gone) =>
        answer(client, message, send, gone),
      ),
  );
  return { ...method, takesOneRequest: true };
}

/** One answer, which may take long. */
export function waiting<Request extends MessageName, Response extends MessageName>(
  request: Request,
  response: Response,
  answer: (
    client: Client,
    request: Message<Request>,
    gone: AbortSignal,
  ) => Promise<Draft<Response>>,
): StreamMethod {
  const method = answering(request, response, async (client, message, send, gone) =>
    send(await answer(client, message, gone)),
  );
  return { ...method, answersOnce: true };
}

class OneRequest<Request, Response> implements StreamInlet<Request> {
  readonly #outlet: StreamOutlet<Response>;
  readonly #answer: (request: Request, send: Send<Response>, gone: AbortSignal) => Promise<void>;
  readonly #gone = new AbortController();
  #hasBegun = false;
  /** The answer under way has passed. */
  #passed: () => void = () => undefined;

  constructor(
    outlet: StreamOutlet<Response>,
    answer: (request: Request, send: Send<Response>, gone: AbortSignal) => Promise<void>,
  ) {
    this.#outlet = outlet;
    this.#answer = answer;
  }

  /** Does not wait for the answers, so that the end of the call is noticed. */
  message(request: Request): void {
    if (this.#hasBegun) return;
    this.#hasBegun = true;
    const send = (response: Response): Promise<void> => this.#send(response);
    this.#answer(request, send, this.#gone.signal).then(
      () => this.#outlet.end(OK),
      (error: unknown) => this.#outlet.end(statusOf(error)),
    );
  }

  halfClosed(): void {
    if (this.#hasBegun) return;
    this.#outlet.end({ code: StatusCode.internal, message: 'grpc: no whole message' });
  }

  closed(): void {
    this.#gone.abort();
    this.#passed();
  }

  #send(response: Response): Promise<void> {
    if (this.#gone.signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      this.#passed = resolve;
      this.#outlet.send(response, resolve);
    });
  }
}
