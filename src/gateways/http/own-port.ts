/** Listens for HTTP on a port of its own, beside the node's. */
import type { Socket } from 'node:net';
import { Port, type ConnectionTracker, type PortTls } from '../../connections/index.ts';
import type { HostAndPort } from '../../wire/index.ts';

export interface OwnPort {
  /** `host:port`, with the port that the system chose for port 0. */
  readonly address: string;
  /** Accepts nothing more, and soon ends what is still open. */
  close(): void;
}

const CLOSE_MS = 500;

/**
 * Hands every connection to `serve`. With an authority the port asks for a client certificate, and
 * takes connections without one, too, since probes have none.
 *
 * @throws HoldfastError `address-in-use`, `invalid-argument`
 */
export async function openPort(
  where: HostAndPort,
  tls: PortTls | undefined,
  tracker: ConnectionTracker,
  serve: (socket: Socket) => void,
): Promise<OwnPort> {
  const port = new Port({
    where,
    tracker,
    isHttp: true,
    tls,
    // Without an authority of its own, Node.js trusts the certificates of all public ones.
    requestCert: tls?.ca !== undefined,
    protocols: ['h2', 'http/1.1'],
    accepted: ({ socket }) => serve(socket),
  });
  await port.listen();
  return {
    address: port.address,
    close: () => {
      void port.stop();
      // Open connections would keep the process alive.
      setTimeout(() => port.destroyAll(), CLOSE_MS).unref();
    },
  };
}
