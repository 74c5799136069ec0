/** Opens the HTTP servers that a node's options ask for. */
import { messageOf } from '../base/index.ts';
import type { ConnectionTracker, OpenPort } from '../connections/index.ts';
import { hostOf, type HostAndPort } from '../wire/index.ts';
import type {
  HttpApiOptions,
  MountedApi,
  HttpApiServer,
  HttpNode,
  OwnPort,
} from '../gateways/http/index.ts';
import type { NodeLogger } from '../node/index.ts';
import { reportedEtcdVersion } from '../protocol/index.ts';
import { trackConnections, type ServerOptions, type ServiceLimits } from '../server/index.ts';
import type { HttpHandler } from '../transport/index.ts';
import { exposureCheck, isLocalOnly, type SecretOptions } from './exposure.ts';
import { onDemand } from './on-demand.ts';
import { httpBinding, type HttpOptions } from './http-options.ts';
import { awaitOwnName, listenAtOwnAddress } from './own-address.ts';
import { programThread } from './program-thread.ts';

type AddressOption = 'id' | 'listen' | 'advertise' | 'peers' | 'routes';

export interface ListenerOptions
  extends SecretOptions, Pick<ServerOptions, AddressOption | 'tls' | 'signal'> {
  /** See `ConnectionTracker.isBackground`. */
  readonly isBackground?: boolean;
  readonly http?: boolean | Partial<HttpOptions>;
  readonly etcdVersion?: string;
  readonly settings?: { readonly electionTimeoutMs?: number };
}

/** Serves HTTP from before the node's start, which may wait for other nodes, until its end. */
export interface HttpListener {
  /**
   * The connection tracker for all ports, including the node's own, so that they share their
   * limits.
   */
  readonly connections: ConnectionTracker;
  /** Receives HTTP connections on the node's own port; undefined if it serves none. */
  readonly onHttp: HttpHandler | undefined;
  /** Called when a step of the start begins; `progress` completes the sentence "it ...". */
  starting(progress: () => string | undefined): void;
  /**
   * Called when a replica has found its address.
   * @throws HoldfastError `invalid-argument` if HTTP has a separate port there, or if `insecure`
   * forbids the address
   */
  foundAddress(listen: string, advertise: string): void;
  /** Serves HTTP on the node's own port before the node listens there, if it serves any. */
  openInterimPort(where: HostAndPort): Promise<OwnPort | undefined>;
  /** Called once the node takes part in its cluster. */
  started(node: HttpNode): void;
  close(): void;
}

/**
 * Creates the HTTP servers, and opens a separate port if the options name one.
 * @param mounted another API (etcd's), which is served on the node's own port even if `http` is off
 * @throws HoldfastError `invalid-argument`, `address-in-use`
 */
export async function openHttpListener(
  options: ListenerOptions,
  limits: ServiceLimits,
  { write: log }: Pick<NodeLogger, 'write'>,
  mounted?: MountedApi,
): Promise<HttpListener> {
  const { listen, advertise = listen } = options;
  const binding = httpBinding(options.http, listen);
  const etcdVersion = reportedEtcdVersion(options.etcdVersion);
  const checkExposure = exposureCheck(options, binding, log);
  checkExposure(listen || advertise);
  const names = hostsOf([listen, advertise]);
  for (const host of hostsOf([listen || advertise])) await awaitOwnName(host, options.signal, log);
  const connections = trackConnections(log, limits, options.settings);
  connections.isBackground = options.isBackground === true;
  connections.onPortOpen = (opened) => addOwnAddresses(opened, options, log);
  const servers: HttpApiServer[] = [];
  /** Brings a server that is created later to the present phase. */
  let enterPhase: ((server: HttpApiServer) => void) | undefined;
  const enter = (phase: (server: HttpApiServer) => void): void =>
    servers.forEach((enterPhase = phase));
  const openServer = async (more: Partial<HttpApiOptions>): Promise<HttpHandler> => {
    const { server, handler } = await createServer({ names, log, etcdVersion, ...more });
    servers.push(server);
    enterPhase?.(server);
    return handler;
  };
  const shown = binding.type !== 'off' && binding.hasPage ? 'page' : 'programs';
  let onHttp: HttpListener['onHttp'];
  const hasSecret = options.secret !== undefined;
  // With a secret, `holdfast page` reads the page from the node's port.
  const isOnNodePort = binding.type === 'node' || (hasSecret && shown === 'page');
  const isImplied = hasSecret && options.http === undefined;
  if (isOnNodePort) onHttp = await openServer({ shown, mounted });
  else if (mounted !== undefined)
    onHttp = await openServer({ shown: isImplied ? 'page' : 'etcd', mounted });
  else if (isImplied) onHttp = atFirstRequest(() => openServer({ shown: 'page' }), log);
  let port: OwnPort | undefined;
  if (binding.type === 'own') {
    const tls = (binding.tls ?? !hasSecret) ? options.tls : undefined;
    // A proxy on this machine, as in a service mesh, makes requests from the network look local.
    const hidesPage = hasSecret && !isLocalOnly(binding.listen.host);
    const serve = await openServer({ shown: hidesPage ? 'programs' : shown });
    const { openPort } = await onDemand.http();
    port = await openPort(binding.listen, tls, connections, serve);
    log('info', `serves HTTP on ${port.address}${tls === undefined ? '' : ' with TLS'}`);
  }
  return {
    connections,
    onHttp,
    starting: (progress) => enter((server) => server.starting(progress)),
    foundAddress: (...found) => {
      httpBinding(options.http, found[0]);
      checkExposure(listen || found[1]);
      names.splice(0, names.length, ...hostsOf(found));
    },
    openInterimPort: async (where) => {
      if (binding.type !== 'node') return undefined;
      const { openPort } = await onDemand.http();
      return await openPort(where, options.tls, connections, (socket) => servers[0]!.serve(socket));
    },
    started: (node) => enter((server) => server.started(node)),
    close: () => {
      port?.close();
      enter((server) => server.close());
      connections.flushLog();
    },
  };
}

async function createServer(
  options: HttpApiOptions,
): Promise<{ server: HttpApiServer; handler: HttpHandler }> {
  const http = await onDemand.http();
  const server = new http.HttpApiServer({ beforeProbe: programThread.ask, ...options });
  const handler: HttpHandler = (socket, rejection) => {
    if (rejection === undefined) server.serve(socket);
    else http.rejectRequests(socket, rejection);
  };
  return { server, handler };
}

/** Most services never show their page, so they do not load its code. */
function atFirstRequest(open: () => Promise<HttpHandler>, log: NodeLogger['write']): HttpHandler {
  let opened: Promise<HttpHandler> | undefined;
  return (socket, rejection) => {
    (opened ??= open()).then(
      (handle) => socket.destroyed || handle(socket, rejection),
      (error: unknown) => {
        log('warn', `cannot load the live page: ${messageOf(error)}. Restart this process`);
        socket.destroy();
      },
    );
  };
}

function addOwnAddresses(port: OpenPort, options: ListenerOptions, log: NodeLogger['write']): void {
  const { id, peers, routes } = options;
  const advertise = peers[id] ?? options.advertise ?? options.listen;
  // A replica may not know its address yet.
  if (advertise === '') return;
  const own = { listen: port.address, advertise, isJoining: Object.keys(peers).length === 0 };
  listenAtOwnAddress(port, own, async () => Object.values({ ...peers, ...routes }), log);
}

function hostsOf(addresses: readonly string[]): string[] {
  return addresses.flatMap((address) => hostOf(address) ?? []);
}
