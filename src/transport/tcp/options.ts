import type { Socket } from 'node:net';
import { handshakeTimeoutOf } from '../../base/index.ts';
import type { ConnectionTracker } from '../../connections/index.ts';
import type { ClientHello, FrameDecoder } from '../../wire/index.ts';
import type { TransportEnvironment } from '../environment.ts';
import type { Acceptor, Introduction } from './inbound-handshake.ts';

/** Every limit and interval of the transport. Names contain the units. */
export interface TcpLimits {
  /** The largest frame between peers, including its header. It must easily fit one log entry. */
  readonly maxFrameBytes: number;
  /**
   * The most bytes queued on one stream. Above it, messages are dropped until the queue is half
   * empty.
   */
  readonly maxQueueBytes: number;
  /** `snapshotReady` is true while fewer than this many bytes are queued on the bulk stream. */
  readonly maxSnapshotQueueBytes: number;
  readonly connectTimeoutMs: number;
  /** For TLS, and again for the hello. It grows after a failure: see `GrowingTimeouts`. */
  readonly handshakeTimeoutMs: number;
  /** The shortest time between two keepalives of one side of a peer's stream. */
  readonly pingIntervalMs: number;
  /**
   * The dialing side closes a stream after this many times `pingIntervalMs` without a response.
   * The accepting side waits at least twice as long.
   */
  readonly missedPings: number;
  /** The backoff before the first retry; doubles with each failure up to `maxRetryMs`. */
  readonly minRetryMs: number;
  readonly maxRetryMs: number;
  /**
   * The retry delay after a rejection, which only an operator or a membership change can resolve.
   */
  readonly rejectedRetryMs: number;
  /** How long `close` waits until queued messages were sent. */
  readonly closeGraceMs: number;
}

export const DEFAULT_TCP_LIMITS: TcpLimits = {
  maxFrameBytes: 64 * 1024 * 1024,
  maxQueueBytes: 32 * 1024 * 1024,
  maxSnapshotQueueBytes: 4 * 1024 * 1024,
  connectTimeoutMs: 2000,
  handshakeTimeoutMs: 2000,
  pingIntervalMs: 500,
  missedPings: 6,
  minRetryMs: 20,
  maxRetryMs: 500,
  rejectedRetryMs: 1000,
  closeGraceMs: 500,
};

/** The limits that follow the election timeout, so that no connection gives up before Raft. */
export function tcpLimitsOf(settings: { readonly electionTimeoutMs: number }): Partial<TcpLimits> {
  const { missedPings, pingIntervalMs } = DEFAULT_TCP_LIMITS;
  const handshakeTimeoutMs = handshakeTimeoutOf(settings.electionTimeoutMs);
  const pings = Math.ceil(handshakeTimeoutMs / pingIntervalMs);
  return { handshakeTimeoutMs, missedPings: Math.max(missedPings, pings) };
}

/**
 * The TLS settings, with keys and certificates as PEM texts. They apply to the whole port: peers,
 * snapshots and clients.
 */
export interface TlsOptions {
  readonly key: string;
  readonly cert: string;
  /** The CA that verifies the other side's certificate; by default the system's trusted CAs. */
  readonly ca?: string;
  /** Requires a certificate signed by `ca` from every node and client that connects. */
  readonly requestClientCertificate?: boolean;
  /**
   * `optional`: with `requestClientCertificate`, clients may connect without a certificate, but
   * nodes may not; `required` by default.
   */
  readonly clientCertificates?: ClientCertificates;
  /** The name that peers' certificates must contain; by default the host that is dialed. */
  readonly serverName?: string;
  /**
   * Which certificates are accepted from peers. The default depends on the names in this node's own
   * certificate: see `ruleOf`.
   */
  readonly peerCertificates?: PeerCertificates;
  /**
   * A token from a member. It admits this node to the cluster if its certificate alone does not.
   */
  readonly joinToken?: string;
  /**
   * Calls `listener` after each renewal; returns a function that unsubscribes. See `RenewableTls`.
   */
  onRenewal?(listener: () => void): () => void;
}

/** Whether clients need a certificate. */
export type ClientCertificates = 'required' | 'optional';

/**
 * Which certificates signed by the CA are accepted from a node:
 * - `id`: those that contain the node's id,
 * - `address`: those that contain the host of the node's address in the membership,
 * - `any`: all of them.
 */
export type PeerCertificates = 'id' | 'address' | 'any';

/** A client whose hello was read and accepted. The receiver responds to it and owns the socket. */
export interface ClientConnection {
  readonly socket: Socket;
  readonly hello: ClientHello;
  /** The connection's decoder, which may already hold frames. Pass it to `receiveFrames`. */
  readonly decoder: FrameDecoder;
}

/**
 * Serves a connection that speaks HTTP. With `rejection`, the connection speaks HTTP/2 and its
 * certificate was rejected: the handler must respond with 403 and that text, and serve nothing.
 */
export type HttpHandler = (socket: Socket, rejection?: string) => void;

export interface TcpTransportOptions {
  /** Interface to listen on. */
  readonly host: string;
  /** The port to listen on. 0 selects a free one: see `TcpTransport.address`. */
  readonly port: number;
  readonly environment: TransportEnvironment;
  readonly tls?: TlsOptions;
  /**
   * Takes connections from a port that is already open, such as a `ReplicaPort`. `host` and `port`
   * are then unused.
   */
  readonly acceptor?: ((introduced: (introduction: Introduction) => void) => Acceptor) | undefined;
  /**
   * Tracks the connections of this port together with those of the node's other ports. By default
   * the transport creates its own tracker.
   */
  readonly connections?: ConnectionTracker | undefined;
  /**
   * Addresses at which this node reaches certain peers, instead of those that the peers announce.
   */
  readonly routes?: ReadonlyMap<string, string>;
  /** Limits that differ from `DEFAULT_TCP_LIMITS`. */
  readonly limits?: Partial<TcpLimits>;
  /**
   * Receives clients; without it they are rejected. The socket is paused, and closed with the
   * transport.
   */
  readonly onClient?: (connection: ClientConnection) => void;
  /**
   * Receives connections that speak HTTP; without it they are closed. Such a socket is closed with
   * the transport.
   */
  readonly onHttp?: HttpHandler | undefined;
  /** With it, a connection that does not begin with this key can only speak HTTP. */
  readonly portKey?: string | undefined;
}
