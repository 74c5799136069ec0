/** Opens HTTP for a node, where its options ask for it. */
import type { ConnectionTracker } from '../connections/index.ts';
import { hostOf } from '../wire/index.ts';
import type { DoorOptions, GuestApi, HttpDoor, HttpNode, OwnPort } from '../gateways/http/index.ts';
import type { KeptLog, RaftNode } from '../node/index.ts';
import { reportedEtcdVersion } from '../protocol/index.ts';
import { trackConnections, type ServerTls, type ServiceLimits } from '../server/index.ts';
import type { HttpHandler } from '../transport/index.ts';
import { gateways } from './gateways.ts';
import { httpPlace, type HttpOptions } from './http-options.ts';

export interface FrontOptions {
  readonly http?: boolean | Partial<HttpOptions>;
  readonly etcdVersion?: string;
  readonly listen: string;
  readonly advertise?: string;
  readonly tls?: ServerTls;
  readonly serviceLimits?: Partial<ServiceLimits>;
}

/** Answers HTTP from before the node's start, which may wait for other nodes, until its end. */
export interface HttpFront {
  /** For the node's own port, too: all ports share their limits. */
  readonly connections: ConnectionTracker;
  /** Receives the requests to the node's own port; undefined when they are not wanted. */
  readonly onHttp: HttpHandler | undefined;
  /** The node takes up its work; `unhealthy` in its status says how far it is. */
  starting(node: Pick<RaftNode, 'status'>): void;
  /** The node takes part in its cluster now. */
  started(node: HttpNode): void;
  close(): void;
}

/**
 * @param guest another API, whose clients come to the node's own port wherever HTTP is
 * @throws HoldfastError `invalid-argument`, `address-in-use`
 */
export async function openFront(
  options: FrontOptions,
  { write: log }: Pick<KeptLog, 'write'>,
  guest?: GuestApi,
): Promise<HttpFront> {
  const { listen, advertise = listen } = options;
  const place = httpPlace(options.http, listen);
  const etcdVersion = reportedEtcdVersion(options.etcdVersion);
  const names = [listen, advertise].flatMap((address) => hostOf(address) ?? []);
  const connections = trackConnections(log, options.serviceLimits);
  const doors: HttpDoor[] = [];
  const openDoor = async (more: Partial<DoorOptions>): Promise<HttpHandler> => {
    const http = await gateways.http();
    const door = new http.HttpDoor({ names, log, etcdVersion, ...more });
    doors.push(door);
    return (socket, rejection) => {
      if (rejection === undefined) door.serve(socket);
      else http.rejectRequests(socket, rejection);
    };
  };
  const shown = place.type !== 'off' && place.hasPage ? 'page' : 'programs';
  let onHttp: HttpFront['onHttp'];
  if (place.type === 'node') onHttp = await openDoor({ shown, guest });
  else if (guest !== undefined) onHttp = await openDoor({ shown: 'etcd', guest });
  let port: OwnPort | undefined;
  if (place.type === 'own') {
    const tls = place.tls === false ? undefined : options.tls;
    const { openPort } = await gateways.http();
    port = await openPort(place.listen, tls, connections, await openDoor({ shown }));
    log('info', `answers HTTP on ${port.address}${tls === undefined ? '' : ' with TLS'}`);
  }
  return {
    connections,
    onHttp,
    starting: (node) => {
      for (const door of doors) door.starting(() => node.status().unhealthy);
    },
    started: (node) => {
      for (const door of doors) door.started(node);
    },
    close: () => {
      port?.close();
      for (const door of doors) door.close();
      connections.flushLog();
    },
  };
}
