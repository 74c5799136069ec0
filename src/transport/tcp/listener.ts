import type { Socket } from 'node:net';
import { Port, type ConnectionTracker, type TrackedConnection } from '../../connections/index.ts';
import {
  acceptKey,
  certificateFault,
  hasShownKey,
  isOfSecret,
  mayBeHttp,
  readHello,
  rejectHello,
  SAME_SECRET,
  UNKNOWN_HELLO,
  type WireError,
  isTls,
} from '../../wire/index.ts';
import type { TransportEnvironment } from '../environment.ts';
import type { Acceptor, Introduction } from './inbound-handshake.ts';
import type { HttpHandler, TlsOptions } from './options.ts';

export interface ListenerOptions {
  readonly host: string;
  readonly port: number;
  readonly tls: TlsOptions | undefined;
  readonly tracker: ConnectionTracker;
  readonly environment: TransportEnvironment;
  readonly introduced: (introduction: Introduction) => void;
  /** Receives connections that speak HTTP; without it they are closed. */
  readonly http: HttpHandler | undefined;
  /** See `TcpTransportOptions`. */
  readonly portKey?: string | undefined;
  readonly notice: (line: string) => void;
}

/**
 * How long to wait for the first bytes of a connection with a rejected certificate. They show
 * whether to send the rejection in HTTP. Holdfast's clients and browsers both send them at once.
 */
const FIRST_BYTES_MS = 500;

const BROWSER_REMEDY =
  'Install a client certificate in the browser, or open the page on the machine of the node, ' +
  'at an address that `serve --http http://127.0.0.1:PORT` opens.';

const NEEDS_KEY =
  'this service admits only processes that read its data directory: run as its user, with its ' +
  'HOLDFAST_DATA and without endpoints. For other clients, give it and them HOLDFAST_SECRET';

/** Words a rejected certificate for its owner, for the log, and for a browser. */
function rejectionTexts(
  fault: string,
  hasSecret: boolean,
): Record<'reason' | 'logged' | 'remedy', string> {
  if (hasSecret) {
    const what = `${fault === 'is missing' ? 'no' : 'another'} secret: ${SAME_SECRET}`;
    const remedy = 'For the live page, run `holdfast page`.';
    return { reason: `you have ${what}`, logged: `it has ${what}`, remedy };
  }
  const rule = "this port requires one signed by the cluster's CA";
  const logged = `TLS failed: its certificate ${fault}; ${rule}`;
  return { reason: `your certificate ${fault}: ${rule}`, logged, remedy: BROWSER_REMEDY };
}

/**
 * Builds an HTTP 403 response for a browser, which cannot read a rejection in Holdfast's protocol.
 */
function httpRejection(body: string): string {
  const headers = [
    'HTTP/1.1 403 Forbidden',
    'Content-Type: text/plain; charset=utf-8',
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
  ];
  return `${headers.join('\r\n')}\r\n\r\n${body}`;
}

/** The port of a node: accepts all connections and reads their hello. */
export class Listener implements Acceptor {
  readonly #options: ListenerOptions;
  readonly #port: Port;

  constructor(options: ListenerOptions) {
    this.#options = options;
    const { host, port, tls, tracker, http, notice } = options;
    this.#port = new Port({
      where: { host, port },
      tracker,
      isHttp: false,
      tls,
      requestCert: tls?.requestClientCertificate === true,
      // Prefer `h2` in ALPN: a proxy offers both, and forwards gRPC in the selected protocol.
      protocols: http && ['h2', 'http/1.1'],
      accepted: (connection) => this.#accepted(connection),
      failed: (error) => notice(`cannot accept a connection: ${error.message}`),
    });
  }

  /** The listening address. For port 0, it has the port that the operating system chose. */
  get address(): string {
    return this.#port.address;
  }

  listen(): Promise<void> {
    return this.#port.listen();
  }

  /**
   * Stops accepting, and closes the connections once their queues are flushed. Resolves when all
   * have closed.
   */
  stop(): Promise<void> {
    for (const { socket, phase } of this.#port.connections) {
      if (phase === 'handshake' || phase === 'hello') socket.destroy();
      else socket.destroySoon();
    }
    return this.#port.stop();
  }

  destroyAll(): void {
    this.#port.destroyAll();
  }

  #accepted(connection: TrackedConnection): void {
    const fault = this.#faultOf(connection.socket);
    const { portKey } = this.#options;
    if (fault !== undefined) this.#rejectCertificate(connection, fault);
    else if (portKey === undefined) this.#readHello(connection);
    else acceptKey(connection.socket, portKey, () => this.#readHello(connection));
  }

  /**
   * Returns why the other side's certificate is rejected, or undefined. If client certificates are
   * optional, a missing one passes here: `PeerVerifier` still requires one from each node.
   */
  #faultOf(socket: Socket): string | undefined {
    const { tls } = this.#options;
    if (tls?.requestClientCertificate !== true || !isTls(socket)) return undefined;
    const isOptional = tls.clientCertificates === 'optional';
    if (isOptional && socket.getPeerX509Certificate() === undefined) return undefined;
    return certificateFault(socket);
  }

  #rejectCertificate(connection: TrackedConnection, fault: string): void {
    const { socket, host } = connection;
    const { reason, logged, remedy } = rejectionTexts(fault, isOfSecret(this.#options.tls));
    const page = `${reason}\n${remedy}\n`;
    connection.reject(`closed a connection from ${host}: ${logged}`);
    if (isTls(socket) && socket.alpnProtocol === 'h2') {
      // `http` is set here: the port offers `h2` only if it has an HTTP handler.
      this.#options.http?.(socket, page);
      return;
    }
    const begun = (chunk?: Uint8Array): void => {
      cancelTimer();
      socket.off('data', begun);
      if (chunk !== undefined && mayBeHttp(chunk)) socket.end(httpRejection(page));
      // The hello was not read, so the stream kind is unknown. Any dialer can read this rejection.
      else rejectHello(socket, UNKNOWN_HELLO, { code: 'wrong-certificate', reason });
    };
    const cancelTimer = this.#options.environment.setTimer(FIRST_BYTES_MS, begun);
    socket.on('data', begun).once('close', cancelTimer);
  }

  #readHello(connection: TrackedConnection): void {
    const { introduced, http, portKey } = this.#options;
    const { socket, host: remote } = connection;
    readHello(socket, { http: http && ((): void => http(socket)) }, (result) => {
      if (result.type === 'failed') return failHello(connection, result.error, result.silent);
      if (portKey !== undefined && !hasShownKey(socket)) return rejectOutsider(connection);
      connection.introduced();
      introduced({ socket, hello: result.hello, decoder: result.decoder, remote });
    });
  }
}

function rejectOutsider(connection: TrackedConnection): void {
  connection.reject(`closed a connection from ${connection.host}: ${NEEDS_KEY}`);
  rejectHello(connection.socket, UNKNOWN_HELLO, { code: 'wrong-certificate', reason: NEEDS_KEY });
}

function failHello(connection: TrackedConnection, error: WireError, isSilent: boolean): void {
  const { socket, host } = connection;
  if (error.rule === 'wrong-version') {
    connection.reject(`closed a connection from ${host}: ${error.message}`);
    rejectHello(socket, UNKNOWN_HELLO, { code: 'wrong-version', reason: error.message });
  } else if (isSilent) {
    // Do not log a connection that sent nothing: health checks connect and close.
    socket.destroy();
  } else {
    connection.cut('protocol', error.message);
  }
}
