import type { Socket } from 'node:net';
import type { TrackedConnection } from '../../../connections/index.ts';
import {
  Connections,
  IGNORED,
  type Connection,
  type ConnectionHandler,
  type Request,
  type RequestsOf,
  type Stream,
  type StreamHandler,
} from '../../http2/index.ts';
import { alarms, machineClock } from '../../../system/index.ts';
import type { Peer, ConnectionListener } from './call.ts';
import { LargeMessages } from './large-messages.ts';
import { StreamCall, type CallOwner } from './stream-call.ts';

const LIMITS = {
  /**
   * The most concurrent streams per connection. It is high because clients silently queue streams
   * beyond it, and jetcd uses one stream per watch.
   */
  maxStreams: 16_384,
  maxHeaderBytes: 16 * 1024,
} as const;
/**
 * The most calls per connection that were cancelled by the client but are still running. Above this
 * number, the node stops reading from the connection.
 */
const MAX_ORPHANS = 1000;
const REVIEW_MS = 100;
/**
 * A connection that has waited this long for the server's SETTINGS frame is closed, so that a
 * client that tries its endpoints in order moves on to the next.
 */
const MAX_GREETING_WAIT_MS = 5_000;

/**
 * A gRPC client balances its calls over all servers that have sent it their SETTINGS frame (the
 * greeting), and does not retry failed writes. So the greeting is a promise to serve.
 *
 * - `open`: new clients are greeted.
 * - `pending`: new clients wait for the greeting. Calls that arrive anyway are served.
 * - `closed`: clients also get GOAWAY, and their calls are rejected as not processed.
 */
export type Availability = 'open' | 'pending' | 'closed';

/** The interface through which `GrpcServer` reaches the server that handles its calls. */
export interface CallServer {
  readonly onConnection: ConnectionListener;
  maxMessageBytes(): number;
  /** Returns whether clients should use this server now. Polled while there are connections. */
  availability(): Availability;
  /**
   * Whether calls must be rejected. Runs for each call, so it has to be cheap, and may lag behind
   * `availability`.
   * @param isNew the client has not been admitted yet
   */
  isClosed(isNew: boolean): boolean;
  /** Called after GOAWAY, to end the long-lived streams that would keep connections open. */
  endStreams(): void;
}

/**
 * The kind of a connection. `silent`: no request has arrived yet. `client`: an admitted gRPC
 * client. `other`: the connection carries no gRPC, or has ended.
 */
type Kind = 'silent' | 'client' | 'other';
type Classify = (calls: Calls, kind: Kind) => void;

/** Serves gRPC on all HTTP/2 connections of one node. */
export class GrpcServer {
  readonly #server: CallServer;
  readonly #connections = new Connections(LIMITS);
  readonly #silent = new Set<Calls>();
  readonly #clients = new Set<Calls>();
  #cancelReview: (() => void) | undefined = undefined;

  constructor(server: CallServer) {
    this.#server = server;
  }

  /** Takes over an open HTTP/2 connection. `others` gets the requests that are not gRPC. */
  serve(socket: Socket, others: RequestsOf): void {
    this.#connections.serve(socket, (connection) => {
      const calls = new Calls(connection, this.#server, others(connection), (one, kind) =>
        this.#classify(one, kind),
      );
      this.#classify(calls, 'silent');
      if (this.#server.availability() === 'open') connection.sendSettings();
      return calls;
    });
  }

  /** Closes each connection once its calls have ended. Resolves when all are closed. */
  close(): Promise<void> {
    const closed = this.#connections.close();
    this.#server.endStreams();
    this.#cancelReview?.();
    this.#cancelReview = undefined;
    return closed;
  }

  #classify(calls: Calls, kind: Kind): void {
    this.#silent.delete(calls);
    this.#clients.delete(calls);
    if (kind !== 'other') (kind === 'silent' ? this.#silent : this.#clients).add(calls);
    this.#scheduleReview();
  }

  #scheduleReview(): void {
    if (this.#silent.size + this.#clients.size === 0) return;
    this.#cancelReview ??= alarms.set(REVIEW_MS, () => this.#review());
  }

  #review(): void {
    this.#cancelReview = undefined;
    const availability = this.#server.availability();
    const now = machineClock.now();
    for (const calls of this.#silent) {
      if (availability === 'open') calls.admit();
      else if (now - calls.openedAtMs >= MAX_GREETING_WAIT_MS) calls.connection.close();
    }
    if (availability === 'closed') {
      for (const { connection } of this.#clients) connection.close();
      this.#server.endStreams();
    }
    this.#scheduleReview();
  }
}

/** The calls of one connection. */
class Calls implements ConnectionHandler, CallOwner {
  readonly connection: Connection;
  readonly tracked: TrackedConnection;
  readonly largeMessages: LargeMessages = new LargeMessages();
  readonly openedAtMs = machineClock.now();
  readonly #server: CallServer;
  readonly #others: ConnectionHandler['stream'];
  readonly #classify: Classify;
  #peer: Peer | undefined = undefined;
  #orphans = 0;

  constructor(
    connection: Connection,
    server: CallServer,
    others: ConnectionHandler['stream'],
    classify: Classify,
  ) {
    this.connection = connection;
    this.tracked = connection.tracked;
    this.#server = server;
    this.#others = others;
    this.#classify = classify;
  }

  get maxMessageBytes(): number {
    return this.#server.maxMessageBytes();
  }

  /** Sends SETTINGS and admits the connection as a gRPC client. Idempotent. */
  admit(): Peer {
    if (this.#peer !== undefined) return this.#peer;
    this.#classify(this, 'client');
    this.connection.protocol = 'grpc';
    this.connection.sendSettings();
    this.#peer = this.#server.onConnection(this.tracked.socket);
    if (this.#peer.isRejected === true) this.tracked.reject();
    return this.#peer;
  }

  stream(stream: Stream): StreamHandler {
    if (this.#peer === undefined) this.#classify(this, 'other');
    if (!isGrpc(stream.request)) {
      if (this.#peer === undefined) this.connection.protocol = 'http';
      return this.#others(stream);
    }
    if (this.#server.isClosed(this.#peer === undefined)) {
      // Clients retry a call after `REFUSED_STREAM`, and GOAWAY makes them choose another server.
      this.connection.close();
      stream.reset('refusedStream');
      return IGNORED;
    }
    const peer = this.admit();
    const call = new StreamCall(stream, this, peer);
    if (peer.isRejected === true) this.connection.close();
    return call;
  }

  orphans(change: 1 | -1): void {
    this.#orphans += change;
    if (this.#orphans > MAX_ORPHANS) this.connection.hold();
    else this.connection.release();
  }

  closed(): void {
    this.#classify(this, 'other');
    this.#peer?.closed();
  }
}

function isGrpc({ method, headers }: Request): boolean {
  return method === 'POST' && headers['content-type']?.startsWith('application/grpc') === true;
}
