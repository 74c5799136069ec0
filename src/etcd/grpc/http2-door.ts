import type { Socket } from 'node:net';
import type { TrackedConnection } from '../../connections/index.ts';
import {
  Connections,
  type Connection,
  type ConnectionHandler,
  type Request,
  type Stream,
  type StreamHandler,
} from '../../http2/index.ts';
import type { Peer, Welcome } from './call.ts';
import { NOT_GRPC } from './headers.ts';
import { LargeMessages } from './large-messages.ts';
import { StreamCall, type CallOwner } from './stream-call.ts';

const LIMITS = {
  /** Clients wait, without a word, while they have more. Each watch of jetcd is one. */
  maxStreams: 16_384,
  maxHeaderBytes: 16 * 1024,
} as const;
/** Cancelled calls of one connection that still make work. Beyond, it is not read. */
const MAX_ORPHANS = 1000;

/** All connections of one node. */
export class Http2Door {
  readonly #welcome: Welcome;
  readonly #maxMessageBytes: number;
  readonly #connections = new Connections(LIMITS);

  constructor(welcome: Welcome, maxMessageBytes: number) {
    this.#welcome = welcome;
    this.#maxMessageBytes = maxMessageBytes;
  }

  /** Takes over an open connection that begins with HTTP/2. */
  serve(socket: Socket): void {
    this.#connections.serve(
      socket,
      (connection) => new Calls(connection, this.#welcome(socket), this.#maxMessageBytes),
    );
  }

  /** Ends all connections, each once its calls have ended. Resolves when that is so. */
  close(): Promise<void> {
    return this.#connections.close();
  }
}

/** The calls of one connection. */
class Calls implements ConnectionHandler, CallOwner {
  readonly peer: Peer;
  readonly tracked: TrackedConnection;
  readonly maxMessageBytes: number;
  readonly largeMessages: LargeMessages = new LargeMessages();
  readonly #connection: Connection;
  #orphans = 0;

  constructor(connection: Connection, peer: Peer, maxMessageBytes: number) {
    this.#connection = connection;
    this.peer = peer;
    this.tracked = connection.tracked;
    this.maxMessageBytes = maxMessageBytes;
    if (peer.isRefused === true) this.tracked.reject();
  }

  stream(stream: Stream): StreamHandler {
    if (!isGrpc(stream.request)) {
      stream.end(NOT_GRPC);
      return { data: () => undefined, closed: () => undefined };
    }
    const call = new StreamCall(stream, this);
    if (this.peer.isRefused === true) this.#connection.close();
    return call;
  }

  orphans(change: 1 | -1): void {
    this.#orphans += change;
    if (this.#orphans > MAX_ORPHANS) this.#connection.hold();
    else this.#connection.release();
  }

  closed(): void {
    this.peer.closed();
  }
}

function isGrpc({ method, headers }: Request): boolean {
  return method === 'POST' && headers['content-type']?.startsWith('application/grpc') === true;
}
