import type { Socket } from 'node:net';
import { Connection, type ConnectionHandler, type ConnectionLimits } from './connection.ts';

/** All connections of one server. */
export class Connections {
  readonly #limits: ConnectionLimits;
  readonly #open = new Set<Connection>();
  /** The resolvers of pending `close` calls, which run when the last connection has ended. */
  readonly #closing: (() => void)[] = [];

  constructor(limits: ConnectionLimits) {
    this.#limits = limits;
  }

  /** Takes over a tracked connection that begins with HTTP/2. */
  serve(socket: Socket, createHandler: (connection: Connection) => ConnectionHandler): void {
    const connection = new Connection(socket, this.#limits, createHandler);
    this.#open.add(connection);
    socket.once('close', () => {
      this.#open.delete(connection);
      if (this.#open.size > 0) return;
      for (const resolve of this.#closing.splice(0)) resolve();
    });
  }

  /** Closes each connection once its streams have ended. Resolves when all are closed. */
  close(): Promise<void> {
    for (const connection of this.#open) connection.close();
    if (this.#open.size === 0) return Promise.resolve();
    return new Promise((resolve) => this.#closing.push(resolve));
  }
}
