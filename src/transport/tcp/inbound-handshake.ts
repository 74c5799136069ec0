import type { Socket } from 'node:net';
import { connectionOf } from '../../connections/index.ts';
import { rejectHello, type FrameDecoder, type Hello, type Rejection } from '../../wire/index.ts';

/** A connection whose hello was read. Its socket is paused. */
export interface Introduction {
  readonly socket: Socket;
  readonly hello: Hello;
  readonly decoder: FrameDecoder;
  /** IP address of the other side. */
  readonly remote: string;
}

/** Where a transport gets its connections: a port of its own, or its share of a replica's. */
export interface Acceptor {
  readonly address: string;
  listen(): Promise<void>;
  /** Stops accepting. Resolves when the connections have flushed their queues and closed. */
  stop(): Promise<void>;
  destroyAll(): void;
}

/** Rejects a connection. `line` is for the log. */
export function rejectInbound(
  { socket, hello }: Introduction,
  why: Rejection,
  line?: string,
): void {
  connectionOf(socket).reject(line);
  rejectHello(socket, hello, why);
}
