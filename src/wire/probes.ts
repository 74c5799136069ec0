/** Tries whether an address is free, or a Unix socket is served, and leaves nothing open. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { parseAddress } from './address.ts';
import { withShortPath } from './socket-path.ts';

/** Resolves to the system's error if this process cannot listen there. */
export function listenError(address: string): Promise<NodeJS.ErrnoException | undefined> {
  return new Promise((resolve) => {
    const server = createServer((socket) => socket.destroy()).once('error', resolve);
    server.listen({ ...parseAddress(address), exclusive: true }, () => {
      server.close(() => resolve(undefined));
    });
  });
}

/** Resolves to the error with which a connection to the Unix socket fails. */
export async function connectError(file: string): Promise<NodeJS.ErrnoException | undefined> {
  try {
    const socket = withShortPath(file, (path) => connect({ path }));
    await once(socket, 'connect');
    return void socket.destroy();
  } catch (error) {
    return error as NodeJS.ErrnoException;
  }
}
