import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import {
  HoldfastError,
  messageOf,
  type GrowingTimeouts,
  setSilenceTimer,
} from '../../base/index.ts';
import {
  openSocket,
  parseAddress,
  slowStep,
  trustOf,
  whenOpen,
  whenTrustEnds,
} from '../../wire/index.ts';
import type { TransportEnvironment } from '../environment.ts';
import type { TlsOptions } from './options.ts';

/**
 * Starts to connect; calls `connected` once the socket can be used. Throws `HoldfastError` for an
 * address that cannot be dialed: peers announce their own address, and it may be malformed.
 * @param attempt see `openSocket`
 */
export function dial(
  address: string,
  tls: TlsOptions | undefined,
  connected: () => void,
  attempt: number = 0,
): Socket {
  try {
    const socket = openSocket(parseAddress(address), tls, tls?.serverName, attempt) as TLSSocket;
    if (tls === undefined) return whenOpen(socket, connected);
    return whenOpen(socket, () => {
      whenTrustEnds(socket, trustOf(socket, tls), tls, (why) => socket.destroy(new Error(why)));
      connected();
    });
  } catch (error) {
    if (error instanceof HoldfastError) throw error;
    const reason = messageOf(error);
    throw new HoldfastError('invalid-argument', `${address} cannot be dialed: ${reason}`);
  }
}

export interface DialLimits {
  readonly address: string;
  /** It does not grow: after a partition, a new attempt connects sooner than TCP's own retries. */
  readonly connectTimeoutMs: number;
  /** These apply instead once TCP has connected. */
  readonly handshakes: GrowingTimeouts;
  readonly environment: TransportEnvironment;
}

/** Calls `expired` if a socket of `dial` takes too long. Returns a function that cancels that. */
export function limitDial(
  socket: Socket,
  { address, connectTimeoutMs, handshakes, environment }: DialLimits,
  expired: (reason: string) => void,
): () => void {
  let cancel: () => void;
  const wait = (ms: number): void => {
    cancel = setSilenceTimer(environment, ms, () => {
      if (!socket.connecting) handshakes.took(address, ms);
      expired(`no connection within ${ms} ms${slowStep(socket)}`);
    });
  };
  const connected = (): void => {
    cancel();
    wait(handshakes.ms(address));
  };
  wait(connectTimeoutMs);
  socket.prependOnceListener('connect', connected);
  return () => {
    socket.off('connect', connected);
    cancel();
  };
}
