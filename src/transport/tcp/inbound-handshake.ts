import type { Socket } from 'node:net';
import { connectionOf } from '../../connections/index.ts';
import { rejectHello, type FrameDecoder, type Hello, type Rejection } from '../../wire/index.ts';

/** An inbound connection whose hello has been read, but not yet accepted. Its socket is paused. */
export interface Introduction {
  readonly socket: Socket;
  readonly hello: Hello;
  readonly decoder: FrameDecoder;
  /** IP address of the other side. */
  readonly remote: string;
}

/** The source of a transport's inbound connections: its own `Listener`, or a `ReplicaPort`. */
export interface Acceptor {
  readonly address: string;
  listen(): Promise<void>;
  /** Stops accepting. Resolves when the connections have flushed their queues and closed. */
  stop(): Promise<void>;
  destroyAll(): void;
}

/** Sends a rejection and ends the connection. `line`, if given, is the text to log. */
export function rejectInbound(
  { socket, hello }: Introduction,
  why: Rejection,
  line?: string,
): void {
  connectionOf(socket).reject(line);
  rejectHello(socket, hello, why);
}
