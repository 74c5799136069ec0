/**
 * The link of a program whose backend runs in a Worker. It lives on the program's thread, with its
 * retries and renewals, so a program that is blocked still loses its locks.
 */
import { connectWith, routeOf } from '../../client/connect.ts';
import type { OpenEndpoint, Route } from '../../client/link/link.ts';
import type { OwnNode } from '../../client/link/own-endpoint.ts';
import type { ConnectSettings } from '../../client/values/settings.ts';
import type { NodeStatus } from '../../node/index.ts';
import type { DirectReads } from '../../protocol/index.ts';
import { endpointOverPort } from '../thread/port-endpoints.ts';
import type { WorkerLink } from '../thread/worker-link.ts';
import { backgroundEnvironment } from './lifetime.ts';
import { sharedLink } from './shared-link.ts';
import type { BackendCalls, BackendReads } from './thread-contract.ts';

export type BackendLink = WorkerLink<BackendCalls, BackendReads>;

export interface ThreadRoute extends Route {
  /** Fails all calls, with this reason. */
  readonly giveUp: (why: string) => void;
}

/** Connects through the Worker, which takes the store over when its holder has ended. */
export function routeToHolder(
  worker: BackendLink,
  path: string,
  { registry: { maxInFlight } }: ConnectSettings,
): ThreadRoute {
  const open: OpenEndpoint = (address, events) =>
    endpointOverPort(events, (port) => worker.calls.notify('openEndpoint', port, address));
  const renewOffline = (sessions: readonly number[], ttlMs: number): boolean =>
    worker.ask('renewOffline', sessions, ttlMs) === true;
  const environment = backgroundEnvironment;
  const link = sharedLink({ path, environment, maxInFlight, renewOffline }, open);
  return { link, open, giveUp: (why) => link.giveUp(why) };
}

/** Follows the leader as any replica's client does. Only its own node is behind a port. */
export function routeToReplicas(
  worker: BackendLink,
  { address, clusterId }: NodeStatus,
  settings: ConnectSettings,
): ThreadRoute {
  const client = connectWith({
    ...settings,
    clusterId,
    endpoints: [],
    discovery: async () => [...(worker.read('addresses') ?? [address])],
    login: {},
    followsRestores: true,
    own: ownNode(worker, address),
  });
  return { ...routeOf(client), giveUp: (why) => client.nodeFailed(why) };
}

function ownNode(worker: BackendLink, address: string): OwnNode {
  // A follower's `local` reads stay in this process, but as requests. Others go to the leader.
  const direct: DirectReads = {
    suits: (consistency, minRevision) =>
      consistency === 'local' && worker.ask('suitsLocalReads', minRevision) === true,
    get: () => undefined,
    query: () => undefined,
  };
  const open: OwnNode['open'] = (events, program) => {
    const identity = worker.ask('ownIdentity');
    if (identity === undefined) return undefined;
    const channel = endpointOverPort(events, (port) =>
      worker.calls.notify('openOwn', port, program),
    );
    return { ...channel, identity, direct };
  };
  return { address, open };
}
