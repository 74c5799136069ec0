/** Listens for HTTP on a port separate from the node's. */
import type { Socket } from 'node:net';
import { STOP_STEP_MS } from '../../base/index.ts';
import { Port, type ConnectionTracker, type PortTls } from '../../connections/index.ts';
import type { HostAndPort } from '../../wire/index.ts';

export interface OwnPort {
  /** `host:port`, with the port that the system chose for port 0. */
  readonly address: string;
  /** Stops accepting, and closes the open connections shortly afterwards. */
  close(): void;
}

/**
 * Passes every connection to `serve`. With a CA the port requests a client certificate, but also
 * accepts connections without one, since probes have none.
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
    // Request a client certificate only with a configured CA. Without one, Node.js would trust the
    // certificates of all public CAs.
    requestCert: tls?.ca !== undefined,
    protocols: ['h2', 'http/1.1'],
    accepted: ({ socket }) => serve(socket),
  });
  await port.listen();
  return {
    address: port.address,
    close: () => {
      void port.stop();
      // Destroy the remaining connections after a delay, since they would keep the process alive.
      setTimeout(() => port.destroyAll(), STOP_STEP_MS.closeHttp).unref();
    },
  };
}
