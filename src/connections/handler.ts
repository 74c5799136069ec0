/** What the tracker needs to know from the code that speaks a protocol on a connection. */

/** `unknown` until the first bytes have arrived. `http` is the live page, probes and metrics. */
export type Protocol = 'unknown' | 'native' | 'grpc' | 'json' | 'http' | 'peer';

/** What the node waits for. Every phase but `busy` has a deadline: see `deadlines.ts`. */
export type Phase =
  /** The end of the TLS handshake. */
  | 'handshake'
  /** The hello, or the first bytes of HTTP. */
  | 'hello'
  /** The rest of a request's headers. */
  | 'headers'
  /** The rest of a request. */
  | 'body'
  /** Nothing: the node is working on a request or serving a watch. */
  | 'busy'
  /** The client, to read a response. */
  | 'response'
  /** The next request. */
  | 'idle'
  /** The other side, to close a connection that the node has rejected or ended. */
  | 'closing';

export interface Activity {
  readonly phase: Phase;
  /** Identifies the wait within its phase, such as a request's number. A change restarts it. */
  readonly step: number;
  /** A count of bytes whose growth extends the deadline. */
  readonly progressBytes?: number;
}

/**
 * Why the node closed a connection by force: a missed deadline, a lack of capacity, a protocol
 * violation, or a certificate that is no longer trusted.
 */
export type CutCause = Exclude<Phase, 'busy'> | 'memory' | 'capacity' | 'protocol' | 'certificate';

/** The tracker polls a handler, so requests that complete at once cost it nothing. */
export interface ProtocolHandler {
  readonly protocol: Protocol;
  /** Memory that incomplete requests take. */
  readonly inputBytes: number;
  /** Responses that have not been passed to the socket yet. */
  readonly outputBytes: number;
  /** An estimate of the heap that streams and open requests take. */
  readonly heapBytes: number;
  /** A shorter deadline than `clientIdleMs` for the phase `idle`. */
  readonly idleMs?: number;
  /** The tracker itself notices unsent bytes in the socket, and a socket that was ended. */
  activity(): Activity;
  /** Names the client in the log; by default its address is used. */
  describe?(): string;
  /** Pings an idle client, well before its deadline. */
  probe?(): void;
  /** Sends the reason if the protocol can, and frees all memory. The socket is closed next. */
  onCut(cause: CutCause, reason: string): void;
}
