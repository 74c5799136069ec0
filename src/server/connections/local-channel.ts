import type { TrackedConnection } from '../../connections/index.ts';
import { queueMicrotask } from '../../system/index.ts';
import type {
  Channel,
  ChannelEvents,
  DirectReads,
  Request,
  Response,
} from '../../protocol/index.ts';
import { CLIENT_IN_PROCESS, type ConnectedClient } from '../requests/connected-client.ts';
import { RequestHandler, type ClientEnd } from '../requests/request-handler.ts';
import type { HandlerContext, ResponseSink } from '../requests/handler-context.ts';
import type { GatewayBackpressure } from './gateway-backpressure.ts';

/** Callbacks for the code that opens a channel. */
export interface LocalChannelHooks {
  /** Called once, when either side has ended the channel. */
  readonly onClosed: (end: ClientEnd) => void;
  /**
   * Receives an error that the client's code threw while handling a response, so that it does not
   * reach the node.
   */
  readonly onFault: (error: unknown) => void;
  /**
   * The backpressure of a gateway client, whose responses go on to another process. Absent
   * otherwise.
   */
  readonly backlog?: GatewayBackpressure | undefined;
  /** Schedules the delivery of responses that were held back; a microtask by default. */
  readonly defer?: (deliver: () => void) => void;
}

/**
 * An in-process channel between a registry client and its node. As over a network, nothing is
 * delivered during `send`, and `closed` is the last event.
 */
export class LocalChannel implements Channel, ClientEnd {
  readonly handler: RequestHandler;
  readonly #sink: LocalSink;
  readonly #onClosed: (end: ClientEnd) => void;
  readonly #leaveBacklog: (() => void) | undefined;
  #closed = false;

  constructor(
    context: HandlerContext,
    events: ChannelEvents,
    hooks: LocalChannelHooks,
    login: number | undefined,
    client: ConnectedClient = CLIENT_IN_PROCESS,
  ) {
    this.#onClosed = hooks.onClosed;
    this.#sink = new LocalSink(events, client, hooks, (reason) => this.#end(reason));
    this.handler = new RequestHandler(context, this.#sink, login);
    this.#leaveBacklog = hooks.backlog?.add(this.handler);
  }

  get direct(): DirectReads {
    return this.handler.direct;
  }

  send(request: Request): void {
    this.#sink.hold(() => this.handler.handle(request));
  }

  /** Closes the channel from the client's side. The client receives no further events. */
  close(): void {
    this.#end(undefined);
  }

  notify(response: Response): void {
    if (!this.#closed) this.#sink.hold(() => this.#sink.send(response));
  }

  finish(reason: string): void {
    this.handler.stop();
    this.#end(reason);
  }

  #end(reason: string | undefined): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#leaveBacklog?.();
    this.handler.close();
    this.#sink.end(reason);
    this.#onClosed(this);
  }
}

/**
 * Delivers responses to an in-process client: at once, or if the client is inside its `send` call,
 * after that call has returned.
 */
class LocalSink implements ResponseSink {
  readonly client: ConnectedClient;
  readonly #events: ChannelEvents;
  readonly #hooks: LocalChannelHooks;
  readonly #onAbandon: (reason: string) => void;
  readonly #waiting: (() => void)[] = [];
  #holding = false;
  #silent = false;

  constructor(
    events: ChannelEvents,
    client: ConnectedClient,
    hooks: LocalChannelHooks,
    onAbandon: (reason: string) => void,
  ) {
    this.client = client;
    this.#events = events;
    this.#hooks = hooks;
    this.#onAbandon = onAbandon;
  }

  /**
   * Only gateway clients get backpressure here. A client in this process reads at once, and flow
   * control credit limits its watches.
   */
  get writable(): boolean {
    return this.#hooks.backlog?.takesResults ?? true;
  }

  get connection(): TrackedConnection | undefined {
    return this.#hooks.backlog?.connection;
  }

  get takesEvents(): boolean {
    return this.#hooks.backlog?.takesEvents ?? true;
  }

  send(response: Response): void {
    // Queue behind any pending responses, to keep their order.
    if (this.#holding || this.#waiting.length > 0) this.#later(() => this.#respond(response));
    else this.#respond(response);
  }

  abandon(reason: string): void {
    this.#onAbandon(reason);
  }

  /** Runs `work`, and holds back the responses that it sends until after it has returned. */
  hold(work: () => void): void {
    const before = this.#holding;
    this.#holding = true;
    try {
      work();
    } finally {
      this.#holding = before;
    }
  }

  /** Delivers nothing more, except `closed` with `reason` if there is one. */
  end(reason: string | undefined): void {
    if (reason === undefined) this.#silent = true;
    else this.#later(() => this.#deliver(() => this.#events.closed(reason)));
  }

  #later(work: () => void): void {
    const { defer = queueMicrotask } = this.#hooks;
    if (this.#waiting.length === 0) defer(() => this.#release());
    this.#waiting.push(work);
  }

  #release(): void {
    // Responses to requests made meanwhile are added at the end and delivered in the same loop.
    for (const work of this.#waiting) work();
    this.#waiting.length = 0;
  }

  #respond(response: Response): void {
    this.#deliver(() => this.#events.response(response));
  }

  #deliver(call: () => void): void {
    if (this.#silent) return;
    try {
      call();
    } catch (error) {
      this.#hooks.onFault(error);
    }
  }
}
