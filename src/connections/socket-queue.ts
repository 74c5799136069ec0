/**
 * Reads the state of a socket's output. Node.js has no public interface for it, so each function
 * falls back to a coarser figure if its fields are missing.
 */
import type { Socket } from 'node:net';

interface Internals {
  readonly _handle?: { readonly bytesWritten?: number; readonly writeQueueSize?: number } | null;
  readonly writableBuffer?: readonly unknown[];
}

/**
 * Returns how many bytes the operating system has accepted for sending. The count also grows during
 * one large write.
 * @param tcp the TCP socket below `socket`, or `socket` itself without TLS
 */
export function sentBytes(socket: Socket, tcp: Socket): number {
  const { _handle: handle } = tcp as Internals;
  if (handle?.bytesWritten === undefined || handle.writeQueueSize === undefined) {
    return socket.bytesWritten - socket.writableLength;
  }
  return handle.bytesWritten - handle.writeQueueSize;
}

/** The number of writes that wait in the socket. */
export function queuedWrites(socket: Socket): number {
  return socket.writableLength === 0 ? 0 : ((socket as Internals).writableBuffer?.length ?? 0);
}
