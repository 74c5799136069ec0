/**
 * Reads the state of a socket for which Node.js has no public interface. Each function has a
 * fallback in case its fields are missing.
 */
import type { Socket } from 'node:net';

interface Handle {
  readonly bytesWritten?: number;
  readonly writeQueueSize?: number;
  /** Returns 0, or a negative error number. */
  getpeername?(address: object): number;
}

interface Internals {
  readonly _handle?: Handle | null;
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

/**
 * Whether the operating system has dropped the connection, after a reset or a timeout. Such a
 * socket has no peer address. `remoteAddress` cannot show that, since Node.js caches it.
 */
export function isDisconnected(tcp: Socket): boolean {
  const { _handle: handle } = tcp as Internals;
  return (handle?.getpeername?.({}) ?? 0) < 0;
}
