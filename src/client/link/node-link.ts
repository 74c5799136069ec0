import { HoldfastError } from '../../base/index.ts';
import { Deadlines } from '../time/deadlines.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import { Connection, type Exchange } from './connection.ts';
import type { LinkResult, LinkCall, LinkRequest, OpenEndpoint } from './link.ts';
import { type CallHost, PendingCall } from './pending-call.ts';
import { fixedDeadline } from '../time/call-deadline.ts';

export interface NodeLinkOptions {
  readonly address: string;
  readonly open: OpenEndpoint;
  readonly environment: ClientEnvironment;
  readonly connectTimeoutMs: number;
  readonly silenceMs: number;
  /** The id that the node must have; any id by default. */
  readonly nodeId?: string;
  /** Whether to close the connection as soon as no request is pending. */
  readonly isTemporary?: boolean;
  readonly arrival?: () => void;
  /** Called when the connection has ended. A `NodeLink` does not reconnect, so create a new one. */
  readonly closed?: () => void;
}

/** Makes one call over a dedicated connection. */
export async function callOnce(
  node: Pick<NodeLinkOptions, 'address' | 'open' | 'environment'>,
  request: LinkRequest,
  timeoutMs: number,
): Promise<LinkResult> {
  const link = new NodeLink({ ...node, connectTimeoutMs: timeoutMs, silenceMs: 0 });
  try {
    const deadline = fixedDeadline(node.environment, timeoutMs);
    return await link.call({ request, repeatable: false, deadline });
  } finally {
    link.close();
  }
}

/** A connection to one node, opened by the first call. Its calls are not retried. */
export class NodeLink {
  readonly #connection: Connection;
  readonly #environment: ClientEnvironment;
  readonly #deadlines: Deadlines<PendingCall>;
  /** The exchanges to send once the connection is open; undefined before the first call. */
  #waiting: Set<Exchange> | undefined = undefined;
  #closedReason: string | undefined = undefined;

  constructor(options: NodeLinkOptions) {
    this.#environment = options.environment;
    this.#deadlines = new Deadlines(options.environment);
    this.#connection = new Connection({
      ...options,
      events: {
        opened: () => this.#opened(options),
        closed: (_connection, reason) => {
          this.#closedReason = reason;
          this.#deadlines.disarm();
          options.closed?.();
          for (const exchange of this.#takeWaiting()) exchange.lost(reason);
        },
        leader: () => undefined,
        arrival: () => options.arrival?.(),
      },
    });
  }

  get address(): string {
    return this.#connection.address;
  }

  call(call: LinkCall): Promise<LinkResult> {
    return new Promise((resolve, reject) => {
      const outcome = { onResponse: resolve, failed: reject };
      const pending = new PendingCall(call, this.#environment.now(), this.#host, outcome);
      this.#deadlines.add(pending);
      this.send(pending);
    });
  }

  send(exchange: Exchange): void {
    if (this.#closedReason !== undefined) exchange.lost(this.#closedReason);
    else if (this.#connection.isOpen) this.#connection.send(exchange);
    else if (this.#waiting !== undefined) this.#waiting.add(exchange);
    else {
      this.#waiting = new Set([exchange]);
      this.#connection.connect();
    }
  }

  /** Forgets an exchange that has ended, possibly before it was sent. */
  drop(exchange: Exchange): void {
    this.#waiting?.delete(exchange);
  }

  /** Closes the connection as soon as no request is pending. */
  retire(): void {
    this.#connection.retire();
  }

  close(): void {
    this.#connection.close('the client is closed');
  }

  /** Closes the connection. Pending calls fail, with the step in which they have waited. */
  giveUp(afterMs: number): void {
    this.#connection.close(this.#noResponse(afterMs));
  }

  #noResponse(withinMs: number): string {
    return `no response within ${Math.ceil(withinMs)} ms${this.#connection.slowStep()}`;
  }

  #opened({ address, nodeId, isTemporary }: NodeLinkOptions): void {
    const connection = this.#connection;
    if (nodeId !== undefined && connection.nodeId !== nodeId) {
      connection.close(
        `${address} should be ${nodeId}, but ${connection.nodeId} responded there: check the ` +
          "members' addresses",
      );
      return;
    }
    for (const exchange of this.#takeWaiting()) connection.send(exchange);
    if (isTemporary === true) connection.retire();
  }

  #takeWaiting(): Exchange[] {
    const waiting = [...(this.#waiting ?? [])];
    this.#waiting?.clear();
    return waiting;
  }

  readonly #host: CallHost = {
    now: () => this.#environment.now(),
    setTimer: (delayMs, callback) => this.#environment.setTimer(delayMs, callback),
    attemptTimeoutMs: ({ call }) => call.deadline.leftMs(),
    again: (call) => call.fail(call.lastRejection!),
    rejected: () => undefined,
    onNoResponse: () => undefined,
    postponed: (call) => this.#deadlines.add(call),
    expired: (call) =>
      call.fail(new HoldfastError('timeout', this.#noResponse(call.call.deadline.timeoutMs))),
    settled: (call) => {
      this.#deadlines.delete(call);
      this.drop(call);
    },
  };
}
