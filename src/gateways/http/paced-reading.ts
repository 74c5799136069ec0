import type { Socket } from 'node:net';
import type { PacedWork } from '../../connections/index.ts';

/**
 * The most input parsed in one step. It takes a few milliseconds, even with tiny requests or
 * chunks.
 */
const SLICE_BYTES = 16 * 1024;

/**
 * Whether the HTTP server may be given data. It sets `_paused` while the client is not reading its
 * responses.
 */
function mayRead(socket: Socket): boolean {
  return !socket.destroyed && Reflect.get(socket, '_paused') !== true;
}

/**
 * Feeds Node.js's HTTP server in slices, as the time budget of each event loop iteration allows. By
 * itself the server parses up to 2 MB per socket in one iteration. A `readable` listener makes it
 * take its input from `data` events, which only `read` then triggers.
 *
 * Call this after the server has received the socket.
 */
export function readPaced(socket: Socket, work: PacedWork): void {
  let isQueued = false;
  const readSlice = (): void => {
    const bytes = Math.min(socket.readableLength, SLICE_BYTES);
    if (mayRead(socket)) socket.read(bytes);
  };
  const readAll = (): void => {
    while (!isQueued && mayRead(socket)) {
      if (socket.readableLength === 0) {
        // Reading the empty buffer makes the socket fetch more data, or emit `end`.
        socket.read();
        return;
      }
      const later = work.run(Math.min(socket.readableLength, SLICE_BYTES), readSlice);
      if (later === undefined) continue;
      isQueued = true;
      void later.then(readOn);
    }
  };
  const readOn = (): void => {
    isQueued = false;
    readAll();
  };
  socket.on('readable', readAll).on('resume', readAll);
}
