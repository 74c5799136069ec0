/**
 * The key to the port of a service on one machine. Its holder makes one for each node that it
 * starts, and leaves it in the data directory. A connection begins with one half, and the node
 * responds with the other, since any user may take the port of a holder that was killed.
 *
 * Other users cannot read what crosses loopback, so this needs no TLS, and costs a call nothing.
 */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { isSameToken } from './same-token.ts';

/** Precedes each half. No hello, HTTP request or TLS record begins with it. */
const MARK = 0;
const HALF_BYTES = 16;
const SENT_BYTES = 1 + HALF_BYTES;

/** The accepted connections that have begun with their port's key. */
const withKey = new WeakSet<Socket>();

export function newPortKey(): string {
  return randomBytes(2 * HALF_BYTES).toString('hex');
}

export function hasShownKey(socket: Socket): boolean {
  return withKey.has(socket);
}

/**
 * Reads the beginning of an accepted connection. `done` must read the rest at once. A connection
 * without a key keeps its bytes, and one with a wrong key is closed.
 */
export function acceptKey(socket: Socket, key: string, done: () => void): void {
  socket.on('error', () => undefined);
  readBeginning(socket, (received) => {
    if (received[0] !== MARK) {
      socket.pause().unshift(received);
    } else if (isSameToken(received, halfOf(key, 'client'))) {
      withKey.add(socket);
      socket.write(halfOf(key, 'node'));
    } else {
      socket.destroy();
      return;
    }
    done();
    socket.resume();
  });
}

/** Shows the key on a connected socket. Calls `done` if the other side has it too. */
export function offerKey(socket: Socket, key: string, done: () => void): void {
  const fail = (): void => {
    socket.destroy(new Error('it is stopping, or another process has taken its port'));
  };
  socket.once('end', fail).write(halfOf(key, 'client'));
  readBeginning(socket, (received) => {
    socket.off('end', fail);
    if (isSameToken(received, halfOf(key, 'node'))) done();
    else fail();
  });
}

/** Reads a whole half, or enough to know that none is coming. */
function readBeginning(socket: Socket, done: (received: Buffer) => void): void {
  let received = Buffer.alloc(0);
  const onData = (chunk: Uint8Array): void => {
    received = Buffer.concat([received, chunk]);
    if (received[0] === MARK && received.length < SENT_BYTES) return;
    socket.off('data', onData);
    done(received);
  };
  socket.on('data', onData);
}

type Side = 'client' | 'node';

function halfOf(key: string, side: Side): Buffer {
  const start = side === 'client' ? 0 : HALF_BYTES;
  const half = Buffer.from(key, 'hex').subarray(start, start + HALF_BYTES);
  return Buffer.concat([Buffer.of(MARK), half]);
}
