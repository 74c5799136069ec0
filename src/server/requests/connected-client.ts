import type { Socket } from 'node:net';
import { hostname } from 'node:os';
import { oneLine } from '../../base/index.ts';
import type { ClientConnection } from '../../transport/index.ts';
import { formatAddress, type ClientProgram } from '../../wire/index.ts';
import { loginNamesOf } from '../auth/certificate-logins.ts';

/** The client at the other end of a connection, as the log of the node names it. */
export interface ConnectedClient {
  /** The client's IP address and port; undefined for a client in this node's process. */
  readonly address: string | undefined;
  /** Whether a client in this process can turn to another node, as remote ones can. */
  readonly failsOver?: boolean;
  /** For changes made through the live page: the browser's IP address. */
  readonly pageAt?: string;
  /** The client's program name, host and pid; undefined if it sends none, as gateway clients. */
  readonly program: ClientProgram | undefined;
  /** The software of a gateway client, for example `etcd client grpc-go/1.60.1`. */
  readonly software?: string;
  /**
   * The names in the client's CA-verified certificate: `CN`, then DNS names and URIs. See
   * `loginNamesOf`. Empty without a certificate.
   */
  readonly certificateNames: readonly string[];
  /** The name of the user that the client has logged in as; see `ClientUsers`. */
  readonly user?: string | undefined;
  /** Whether one of the user's roles requires reads to be audited. */
  readonly auditsReads?: boolean;
}

const NAME_IN_PROCESS = 'the program of this node';

export const CLIENT_IN_PROCESS: ConnectedClient = {
  address: undefined,
  program: { name: NAME_IN_PROCESS, host: hostname(), pid: process.pid },
  certificateNames: [],
};

export function clientAt({ socket, hello }: ClientConnection): ConnectedClient {
  return clientOn(socket, hello.program);
}

/** Describes the client on a socket. `program` is undefined if the client does not send it. */
export function clientOn(socket: Socket, program?: ClientProgram): ConnectedClient {
  const { remoteAddress: host = 'unknown', remotePort: port = 0 } = socket;
  // A port on `::` reports an IPv4 client with this prefix.
  const address = formatAddress({ host: host.replace(/^::ffff:(?=.*\.)/, ''), port });
  return { address, program, certificateNames: loginNamesOf(socket) };
}

/**
 * Describes a client for the log, for example `report.js on web-1 (pid 17, 10.0.0.7:51234, user
 * ops, certificate web-1)`.
 */
export function describeClient(client: ConnectedClient): string {
  const { address, pageAt, program, user, certificateNames, software = 'a client' } = client;
  const [certificate] = certificateNames;
  const proven = [
    ...(user === undefined ? [] : [`user ${user}`]),
    ...(certificate === undefined ? [] : [`certificate ${oneLine(certificate)}`]),
  ];
  if (pageAt !== undefined) return [`the live page at ${pageAt}`, ...proven].join(', ');
  if (address === undefined) return [NAME_IN_PROCESS, ...proven].join(', ');
  if (program === undefined) return [`${software} at ${address}`, ...proven].join(', ');
  const { name, host, pid } = program;
  return `${name} on ${host} (${[`pid ${pid}`, address, ...proven].join(', ')})`;
}
