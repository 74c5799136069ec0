/** The interface between the transports and the services: one call, over gRPC or JSON. */
import type { Socket } from 'node:net';
import type { Status } from './status.ts';

/** A call, as its handler sees it. No method throws, even if the client is gone. */
export interface Call {
  /** The path of the gRPC method, for example `/etcdserverpb.KV/Range`. */
  readonly path: string;
  /** The headers of the call, with lowercase names. */
  readonly metadata: Readonly<Record<string, string>>;
  /** The client's timeout; undefined if it sent none. */
  readonly timeoutMs: number | undefined;
  /**
   * Runs `work`, which parses a message of `bytes` bytes, now or in a later event loop iteration.
   * The work is dropped if the connection ends first.
   */
  pace<T>(bytes: number, work: () => T | Promise<T>): T | Promise<T>;
  /** Lets the client delay its first message indefinitely. A partial message keeps its deadline. */
  allowSilence(): void;
  /** Charges the connection's memory budget with bytes that stay in use until the call ends. */
  retain(bytes: number): void;
  /**
   * Sends a message, which may consist of several chunks. `sent` is called once flow control has
   * let all of it pass.
   */
  send(message: Uint8Array | readonly Uint8Array[], sent?: () => void): void;
  /**
   * Begins the call's only message, whose bytes follow by `sendChunk`. The client has to read them
   * within the response deadline.
   *
   * @param length the length from `encodeInChunks` of the call's format
   */
  beginMessage(length: number | undefined): void;
  sendChunk(chunk: Uint8Array, sent?: () => void): void;
  /** Ends the call. Nothing can be sent afterwards. */
  end(status: Status): void;
}

/** Receives the incoming messages and events of a call. */
export interface CallHandler {
  /**
   * Handles one message. If it returns a promise, the next message waits for it. The promise must
   * not reject.
   */
  message(message: Uint8Array): Promise<void> | void;
  /** The client has sent its last message. It may still wait for responses. */
  halfClosed(): void;
  /** Called once, however the call ended. */
  closed(): void;
}

/** Serves the calls of one connection. */
export interface Peer {
  /** True if all calls of this connection are rejected. It is then closed after its first call. */
  readonly isRejected?: boolean;
  begin(call: Call): CallHandler;
  /** Called when the connection has closed, after all its calls have ended. */
  closed(): void;
}

/** Creates the `Peer` that serves the calls of a new connection. */
export type ConnectionListener = (socket: Socket) => Peer;
