/**
 * Connects to a node over TCP or TLS: checks that the node belongs to the right cluster, then
 * carries requests and responses.
 */
import { isIP, type Socket } from 'node:net';
import { MalformedBytesError, NEWEST_LEVEL, setSilenceTimer } from '../../base/index.ts';
import {
  type Channel,
  decodeResponse,
  frameRequest,
  MAX_FRAME_BYTES,
  type Request,
  type Response,
  RESPONSE_FRAME,
} from '../../protocol/index.ts';
import {
  CLIENT_PROTOCOL_VERSION,
  type ClientProgram,
  type ClientWelcome,
  decodeClientWelcome,
  type DialTarget,
  encodeClientHello,
  ENDED_EARLY,
  formatAddress,
  type Frame,
  FrameKind,
  FrameWriter,
  offerHello,
  type HelloResult,
  type HolderRoute,
  openSocket,
  parseAddress,
  prefetchHosts,
  PROTOCOL_VERSION,
  randomAttempt,
  slowStep,
  receiveFrames,
  isOfSecret,
  isResolving,
  isSecretError,
  whenOpen,
  WireError,
  failureText,
  isTls,
  isTooOld,
  tooOld,
} from '../../wire/index.ts';
import type { ClientEnvironment } from '../time/environment.ts';
import type { ClusterPin } from './cluster-pin.ts';
import {
  type EndpointEvents,
  type OpenEndpoint,
  rejectionCode,
  type RejectionCode,
} from './link.ts';
import type { ClientTls } from '../api/connect.ts';
import type { DialFault } from './dial-faults.ts';

export interface TcpEndpointOptions {
  /** The name that the node's cluster must have; '' accepts any cluster. */
  readonly clusterName: string;
  /**
   * Checks the node's cluster id, and is shared by all connections of a client. Undefined to accept
   * any cluster.
   */
  readonly pin: ClusterPin | undefined;
  /**
   * Maximum time to wait for the node's response to the hello, the first message of the handshake.
   */
  readonly connectTimeoutMs: number;
  readonly environment: ClientEnvironment;
  /** Identifies the connecting program to nodes; undefined to send no such information. */
  readonly program?: ClientProgram | undefined;
  /** TLS settings, read for each connection since they may be renewed; undefined for plain TCP. */
  readonly tls: ClientTls | undefined;
  readonly route?: HolderRoute | undefined;
}

type Accepted = Extract<HelloResult, { type: 'accepted' }>;

/** Opens endpoints given as `host:port`. */
export function tcpEndpoints(options: TcpEndpointOptions): OpenEndpoint {
  let dials = 0;
  return (address, events) => {
    // The addresses of a name may be different nodes, so later dials must not all take the first.
    const attempt = dials++ === 0 ? 0 : randomAttempt(options.environment);
    return new TcpEndpoint(address, events, options, attempt);
  };
}

class TcpEndpoint implements Channel {
  readonly #address: string;
  readonly #attempt: number;
  readonly #events: EndpointEvents;
  readonly #options: TcpEndpointOptions;
  /** Undefined if the address was invalid, and the endpoint is then closed. */
  readonly #socket: Socket | undefined;
  #frames: FrameWriter | undefined = undefined;
  /** The node's welcome, while it was accepted only because the client had no cluster yet. */
  #unbound: ClientWelcome | undefined;
  #hasRequestedData = false;
  #closed = false;

  constructor(
    address: string,
    events: EndpointEvents,
    options: TcpEndpointOptions,
    attempt: number,
  ) {
    this.#address = address;
    this.#attempt = attempt;
    this.#events = events;
    this.#options = options;
    this.#socket = this.#dial();
  }

  /** Opens a socket and starts the handshake. Returns undefined if the address is invalid. */
  #dial(): Socket | undefined {
    const { tls, route } = this.#options;
    let socket: Socket;
    try {
      socket = open({ ...parseAddress(this.#address), ...route }, tls, this.#attempt);
    } catch (error) {
      // The address may be malformed: it can come from a node's redirect instead of the options.
      this.#end(error instanceof Error ? error.message : String(error));
      return undefined;
    }
    this.#events.dialing?.(
      () => slowStep(socket),
      () => isResolving(socket),
    );
    const failed = (error: Error): void => this.#connectFailed(socket, error);
    // An error event without a listener would end the process.
    socket.on('error', () => undefined);
    socket.on('error', failed);
    socket.once('connect', () => this.#events.reached?.());
    whenOpen(socket, () => {
      socket.off('error', failed);
      this.#sendHello(socket);
    });
    return socket;
  }

  send(request: Request): void {
    const frames = this.#frames;
    if (this.#closed || frames === undefined) return;
    this.#hasRequestedData ||= request.type !== 'login' && request.type !== 'status';
    if (frameRequest(frames, request) > 0) return;
    const message =
      'the request, with key and value, exceeds the maximum message size of ' +
      `${MAX_FRAME_BYTES} bytes: store large data elsewhere (\`holdfast limits list\` shows ` +
      'maxValueBytes)';
    const { id } = request;
    const outcome = 'not-applied';
    this.#events.response({ type: 'error', id, code: 'too-large', message, outcome, leader: '' });
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#frames?.flush();
    if (this.#frames === undefined) this.#socket?.destroy();
    else this.#socket?.destroySoon();
  }

  #sendHello(socket: Socket): void {
    const { environment, connectTimeoutMs, clusterName, program } = this.#options;
    if (this.#closed) return;
    const hello = {
      clientProtocolVersion: CLIENT_PROTOCOL_VERSION,
      clusterName,
      program,
      newestLevel: NEWEST_LEVEL,
    };
    const payload = encodeClientHello(hello);
    const setTimer = setSilenceTimer.bind(undefined, environment);
    const handshake = { timeoutMs: connectTimeoutMs, setTimer };
    const offer = { streamKind: 'client', version: PROTOCOL_VERSION, payload } as const;
    offerHello(socket, offer, handshake, (result) => {
      if (this.#closed) socket.destroy();
      else if (result.type === 'accepted') this.#accepted(socket, result);
      else if (result.type === 'refused') this.#rejected(result.reason, rejectionCode(result.code));
      else this.#failed(result.error);
    });
  }

  /** Without certificates, a client can be rejected for its identity only by a secret or key. */
  #rejected(reason: string, code: RejectionCode | undefined): void {
    const { tls } = this.#options;
    const isAboutSecret = code === 'wrong-certificate' && (tls === undefined || isOfSecret(tls));
    this.#end(reason, code, isAboutSecret ? 'secret' : undefined);
  }

  #failed(error: WireError): void {
    if (error.rule === 'wrong-version') this.#end(error.message, 'wrong-version');
    else if (error.rule === 'closed') this.#closedAtOnce(error.message);
    else this.#end(error.message);
  }

  /**
   * Ends a connection that the peer closed at once. The likely causes are that only one side uses
   * TLS, or that the node is overloaded.
   */
  #closedAtOnce(reason: string): void {
    const isPlain = this.#options.tls === undefined;
    const tls = isPlain
      ? 'uses TLS? This client has no secret or CA: give it HOLDFAST_SECRET or the option ' +
        'secret, or else tls.ca or --tls-ca.'
      : 'does not use TLS?';
    const crowded = 'the node may have too many new clients at once, or no free file descriptors';
    const hint = `is it a port that ${tls} If not, ${crowded}`;
    this.#end(`${reason} (${hint})`, undefined, isPlain ? 'secret' : undefined);
  }

  /** Handles a failure to connect or to agree on TLS. */
  #connectFailed(socket: Socket, error: Error): void {
    const reason = failureText(error);
    const untrusted = isTls(socket) && socket.authorizationError;
    const check = "check the node's certificate and its chain against this client's CA";
    if (isSecretError(error)) this.#end(reason, 'wrong-certificate', 'secret');
    else if (untrusted)
      this.#end(`its certificate is not trusted: ${reason} (${check})`, 'wrong-certificate');
    else if (error.message.includes(ENDED_EARLY)) this.#closedAtOnce(reason);
    else if (Object(error).code === 'ECONNREFUSED') this.#end(reason, undefined, 'no-listener');
    else this.#end(reason);
  }

  #accepted(socket: Socket, { payload, decoder }: Accepted): void {
    let welcome: ClientWelcome;
    try {
      welcome = decodeClientWelcome(payload);
    } catch (error) {
      if (!(error instanceof MalformedBytesError)) throw error;
      this.#end(`malformed handshake response: ${error.message} (an incompatible release?)`);
      return;
    }
    const rejection = this.#options.pin?.check(welcome);
    if (rejection !== undefined) {
      this.#end(rejection.reason, rejection.code, rejection.fault);
      return;
    }
    if (this.#options.pin?.isBound === false && welcome.clusterId !== '') this.#unbound = welcome;
    if (this.#options.environment.isBackground === true) socket.unref();
    decoder.maxFrameBytes = MAX_FRAME_BYTES;
    this.#frames = new FrameWriter(socket, { maxFrameBytes: MAX_FRAME_BYTES });
    this.#events.opened(welcome.nodeId, localAddressOf(socket), welcome.clusterId);
    const { leaderAddress: address, level, members, revision } = welcome;
    prefetchHosts(members ?? []);
    const notice = {
      type: 'leader',
      id: 0,
      address,
      ...(members && { members }),
      ...(revision !== undefined && { revision }),
    } as const;
    this.#events.response(level === undefined ? notice : { ...notice, level });
    receiveFrames(socket, decoder, {
      frame: (frame) => this.#receive(frame),
      partial: () => this.#events.arriving?.(),
      closed: (reason) => this.#end(reason ?? 'the node closed the connection'),
    });
  }

  #receive(frame: Frame): void {
    if (this.#closed) return;
    if (frame.kind === FrameKind.ping || frame.kind === FrameKind.pong) return;
    if (frame.kind !== RESPONSE_FRAME) {
      const remedy = 'check that client and node run compatible releases';
      throw new WireError('unexpected-frame', `unexpected frame of kind ${frame.kind}; ${remedy}`);
    }
    const response = unlessTooOld(decodeResponse(frame.head));
    if (response.type === 'leader') prefetchHosts(response.members ?? []);
    if (this.#unbound !== undefined) this.#bindBy(response, this.#unbound);
    if (!this.#closed) this.#events.response(response);
  }

  /**
   * Binds the client to this node's cluster at the first leader or data. Ends the connection if
   * another connection has bound the client to another cluster meanwhile.
   */
  #bindBy(response: Response, welcome: ClientWelcome): void {
    const pin = this.#options.pin!;
    const isData =
      this.#hasRequestedData && response.type !== 'error' && response.type !== 'status';
    const binds = response.type === 'leader' ? response.address !== '' : isData;
    pin.check(welcome, binds);
    if (!pin.isBound) return;
    this.#unbound = undefined;
    if (pin.clusterId !== welcome.clusterId)
      this.#end('the endpoints belong to different clusters: correct `endpoints` or `discover`');
  }

  #end(reason: string, code?: RejectionCode, fault?: DialFault): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#socket?.destroy();
    this.#events.closed(reason, code, fault);
  }
}

/** Replaces the status of a node that is too old by an error. A welcome names no release. */
function unlessTooOld(response: Response): Response {
  const release = response.type === 'status' ? response.status.level?.release : undefined;
  if (release === undefined || !isTooOld(release)) return response;
  const { code, reason: message } = tooOld('the node', release);
  return { type: 'error', id: response.id, code, message, outcome: 'not-applied', leader: '' };
}

function open(target: DialTarget, tls: ClientTls | undefined, attempt: number): Socket {
  // An IP address is not allowed as a server name.
  const hostName = isIP(target.host) === 0 ? target.host : undefined;
  return openSocket(target, tls, tls?.serverName ?? hostName, attempt);
}

/** Returns the socket's local `host:port`; undefined when the socket has just been closed. */
function localAddressOf({ localAddress, localPort }: Socket): string | undefined {
  if (localAddress === undefined || localPort === undefined) return undefined;
  return formatAddress({ host: localAddress, port: localPort });
}
