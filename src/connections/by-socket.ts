/** Finds a socket's connection, without loading the code that tracks it. */
import type { Socket } from 'node:net';
import { InvariantError } from '../base/index.ts';
import type { TrackedConnection } from './tracked-connection.ts';

export const bySocket: WeakMap<Socket, TrackedConnection> = new WeakMap();

/** The connection of a socket that a `Port` or a `ConnectionTracker` has accepted. */
export function connectionOf(socket: Socket): TrackedConnection {
  const connection = bySocket.get(socket);
  if (connection === undefined) throw new InvariantError('a socket was not accepted by a tracker');
  return connection;
}
