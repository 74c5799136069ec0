/** Opens the HTTP servers that a node's options ask for. */
import { messageOf } from '../../base/index.ts';
import type { ConnectionTracker, OpenPort } from '../../connections/index.ts';
import { hasShownKey, hostOf, type HostAndPort } from '../../wire/index.ts';
import type {
  HttpApiOptions,
  MountedApi,
  HttpApiServer,
  HttpNode,
  OwnPort,
} from '../../gateways/http/index.ts';
import type { NodeLogger } from '../../node/index.ts';
import { trackConnections } from '../../server/index.ts';
import type { HttpHandler, RenewableTls } from '../../transport/index.ts';
import { onDemand } from '../on-demand.ts';
import { checkExposure, type Ports } from '../setup/ports.ts';
import { httpBinding } from '../setup/http-options.ts';
import type { NodeSetup } from '../setup/setup.ts';
import { awaitOwnName, listenAtOwnAddress } from './own-address.ts';
import { programThread } from './program-thread.ts';

interface ListenerParts {
  readonly log: NodeLogger;
  readonly tls: RenewableTls | undefined;
  readonly signal: AbortSignal | undefined;
  /** Another API (etcd's), which is served on the node's own port even if `http` is off. */
  readonly mounted?: MountedApi | undefined;
  /** See `ConnectionTracker.isBackground`. */
  readonly isBackground?: boolean;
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
   * @throws HoldfastError `invalid-argument` if HTTP has a separate port there, or if the port
   * would be open to the network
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
 * @throws HoldfastError `address-in-use`
 */
export async function openHttpListener(
  setup: NodeSetup,
  { log: { write: log }, tls, signal, mounted, isBackground = false }: ListenerParts,
): Promise<HttpListener> {
  const { ports } = setup;
  const { listen, advertise, binding, etcdVersion, metricsTokens, hasSecret, hasPortKey } = ports;
  const names = hostsOf([listen, advertise]);
  for (const host of hostsOf([listen || advertise])) await awaitOwnName(host, signal, log);
  const connections = trackConnections(log, setup.server.serviceLimits, setup.server.settings);
  connections.isBackground = isBackground;
  connections.onPortOpen = (opened) => addOwnAddresses(opened, setup, log);
  const servers: HttpApiServer[] = [];
  /** Brings a server that is created later to the present phase. */
  let enterPhase: ((server: HttpApiServer) => void) | undefined;
  const enter = (phase: (server: HttpApiServer) => void): void =>
    servers.forEach((enterPhase = phase));
  const openServer = async (more: Partial<HttpApiOptions>): Promise<HttpHandler> => {
    const common = { names, log, etcdVersion, metricsTokens };
    const { server, handler } = await createServer({ ...common, ...more });
    servers.push(server);
    enterPhase?.(server);
    return handler;
  };
  const shown = binding.type !== 'off' && binding.hasPage && !hasPortKey ? 'page' : 'programs';
  const onHttp = await nodePortHandler(ports, mounted, openServer, log);
  let port: OwnPort | undefined;
  if (binding.type === 'own') {
    const ownTls = (binding.tls ?? !hasSecret) ? tls : undefined;
    const serve = await openServer({ shown: hasSecret ? 'programs' : shown });
    const { openPort } = await onDemand.http();
    port = await openPort(binding.listen, ownTls, connections, serve);
    log('info', `serves HTTP on ${port.address}${ownTls === undefined ? '' : ' with TLS'}`);
  }
  return {
    connections,
    onHttp,
    starting: (progress) => enter((server) => server.starting(progress)),
    foundAddress: (...found) => {
      httpBinding(ports.http, found[0]);
      checkExposure(ports, listen || found[1]);
      names.splice(0, names.length, ...hostsOf(found));
    },
    openInterimPort: async (where) => {
      if (binding.type !== 'node') return undefined;
      // Unlike the node's own listener, this one admits clients without a secret or certificate.
      const serve = tls === undefined ? onHttp! : await openServer({ shown: 'programs' });
      const { openPort } = await onDemand.http();
      return await openPort(where, tls, connections, serve);
    },
    started: (node) => enter((server) => server.started(node)),
    close: () => {
      port?.close();
      enter((server) => server.close());
      connections.flushLog();
    },
  };
}

/** With a secret or a key, `holdfast page` reads the page from the node's port. */
async function nodePortHandler(
  { http, binding, hasSecret, hasPortKey }: Ports,
  mounted: MountedApi | undefined,
  open: (more: Partial<HttpApiOptions>) => Promise<HttpHandler>,
  log: NodeLogger['write'],
): Promise<HttpHandler | undefined> {
  const hasPage = binding.type !== 'off' && binding.hasPage;
  const isDefault = http === undefined;
  const page = atFirstRequest(() => open({ shown: 'page' }), log);
  if (hasPortKey) {
    const others = binding.type === 'node' ? await open({ shown: 'programs' }) : undefined;
    return hasPage || isDefault ? byPortKey(page, others) : others;
  }
  if (binding.type === 'node' || (hasSecret && hasPage)) {
    return await open({ shown: hasPage ? 'page' : 'programs', mounted });
  }
  const isImplied = hasSecret && isDefault;
  if (mounted !== undefined) return await open({ shown: isImplied ? 'page' : 'etcd', mounted });
  return isImplied ? page : undefined;
}

function byPortKey(withKey: HttpHandler, others: HttpHandler | undefined): HttpHandler {
  return (socket) => {
    const handle = hasShownKey(socket) ? withKey : others;
    if (handle === undefined) socket.destroy();
    else handle(socket);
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

function addOwnAddresses(port: OpenPort, setup: NodeSetup, log: NodeLogger['write']): void {
  const { peers, routes } = setup.server;
  const { advertise } = setup.ports;
  // A replica may not know its address yet.
  if (advertise === '') return;
  const own = { listen: port.address, advertise, isJoining: peers.size === 0 };
  listenAtOwnAddress(port, own, async () => [...new Map([...peers, ...routes]).values()], log);
}

function hostsOf(addresses: readonly string[]): string[] {
  return addresses.flatMap((address) => hostOf(address) ?? []);
}
