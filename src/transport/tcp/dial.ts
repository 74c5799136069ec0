import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { HoldfastError, messageOf } from '../../base/index.ts';
import { openSocket, parseAddress, trustOf, whenTrustEnds } from '../../wire/index.ts';
import type { TlsOptions } from './options.ts';

/**
 * Starts to connect; calls `connected` once the socket can be used. Throws `HoldfastError` for an
 * address that cannot be dialed: peers announce their own address, and it may be malformed.
 */
export function dial(address: string, tls: TlsOptions | undefined, connected: () => void): Socket {
  try {
    return connect(address, tls, connected);
  } catch (error) {
    if (error instanceof HoldfastError) throw error;
    const reason = messageOf(error);
    throw new HoldfastError('invalid-argument', `${address} cannot be dialed: ${reason}`);
  }
}

function connect(address: string, tls: TlsOptions | undefined, connected: () => void): Socket {
  const target = parseAddress(address);
  if (tls === undefined) return openSocket(target, undefined).once('connect', connected);
  const socket = openSocket(target, tls, tls.serverName) as TLSSocket;
  return socket.once('secureConnect', () => {
    whenTrustEnds(socket, trustOf(socket, tls), tls, (why) => socket.destroy(new Error(why)));
    connected();
  });
}
