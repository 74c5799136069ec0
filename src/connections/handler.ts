/** The interface between the connection tracker and the protocol handler of a connection. */

/** `unknown` until the first bytes have arrived. `http` is the live page, probes and metrics. */
export type Protocol = 'unknown' | 'native' | 'grpc' | 'json' | 'http' | 'peer';

/**
 * What the node is waiting for on a connection. Every phase but `busy` has a deadline: see
 * `deadlines.ts`.
 */
export type Phase =
  /** Waiting for the end of the TLS handshake. */
  | 'handshake'
  /**
   * Waiting for the hello (the first message of Holdfast's protocol), or the first bytes of HTTP.
   */
  | 'hello'
  /** Waiting for the rest of a request's headers. */
  | 'headers'
  /** Waiting for the rest of a request's body. */
  | 'body'
  /**
   * Not waiting for the client: the node is working on a request or serving a watch. TCP keep-alive
   * detects a client that has vanished.
   */
  | 'busy'
  /** Waiting for the client to read a response. */
  | 'response'
  /** Waiting for the next request. */
  | 'idle'
  /** Waiting for the other side to close a connection that the node has rejected or ended. */
  | 'closing';

export interface Activity {
  readonly phase: Phase;
  /**
   * Distinguishes waits within a phase, for example by request number. A change restarts the
   * deadline.
   */
  readonly step: number;
  /** The bytes transferred so far. Each increase extends the deadline of the current phase. */
  readonly progressBytes?: number;
}

/**
 * Why the node closed a connection by force: a missed deadline, a lack of capacity, a protocol
 * violation, or a certificate that is no longer trusted.
 */
export type DisconnectCause =
  | Exclude<Phase, 'busy'>
  | 'memory'
  | 'capacity'
  | 'protocol'
  | 'certificate';

/**
 * Reports a connection's phase and memory use. The tracker polls these instead of being notified,
 * so requests that complete at once add no tracking cost.
 */
export interface ProtocolHandler {
  readonly protocol: Protocol;
  /** The bytes buffered for incomplete requests. */
  readonly inputBytes: number;
  /** The bytes of responses that have not been passed to the socket yet. */
  readonly outputBytes: number;
  /** An estimate of the heap that streams and open requests take. */
  readonly heapBytes: number;
  /** A shorter deadline than `clientIdleMs` for the phase `idle`. */
  readonly idleMs?: number;
  /**
   * Returns the current phase. It need not reflect unsent bytes in the socket, or an ended socket:
   * the tracker detects both itself.
   */
  activity(): Activity;
  /** Names the client in the log; by default its address is used. */
  describe?(): string;
  /** Pings an idle client, well before its deadline. */
  probe?(): void;
  /**
   * Called before the socket is closed by force. Must free the handler's memory, and should send
   * the client the reason if the protocol allows.
   */
  onForcedClose(cause: DisconnectCause, reason: string): void;
}
