/**
 * The link of a program whose backend runs in a Worker. It lives on the program's thread, with its
 * retries and renewals, so a program that is blocked still loses its locks. It never blocks.
 */
import { embeddedRoute } from '../../client/embedded.ts';
import type { OpenEndpoint } from '../../client/link/link.ts';
import type { OwnNode } from '../../client/link/own-endpoint.ts';
import type { RegistrySettings } from '../../client/values/settings.ts';
import type { DirectReads } from '../../protocol/index.ts';
import { sharedLink } from '../backends/one-machine/shared-link.ts';
import type { StartedBackend, Ways } from './contract.ts';
import type { ProgramEnvironment, ThreadRoute } from './environment.ts';
import { endpointOverPort } from './port-endpoints.ts';
import type { WorkerLink } from './worker-link.ts';

/** The least pause between two requests for the Worker's `Ways`. */
const WAYS_EVERY_MS = 10;

export function routeThrough(
  worker: WorkerLink,
  started: StartedBackend,
  thread: ProgramEnvironment,
  settings: RegistrySettings,
): ThreadRoute {
  const { shared: path, status, clusterName, tls } = started;
  const environment = thread.client;
  const opener =
    (isDetour: boolean): OpenEndpoint =>
    (address, events) =>
      endpointOverPort(thread.openPorts(), events, (port) =>
        worker.calls.notify('openEndpoint', port, address, isDetour),
      );
  const open = opener(false);
  if (path !== undefined) {
    // The Worker takes the store over when its holder has ended.
    const renewOffline = (sessions: readonly number[], ttlMs: number): boolean =>
      worker.ask('renewOffline', sessions, ttlMs) === true;
    const { maxInFlight } = settings;
    return { link: sharedLink({ path, environment, maxInFlight, renewOffline }, open), open };
  }
  const ways = latestWays(worker, started.ways, thread);
  const addresses = (): readonly string[] => ways().addresses;
  if (!started.isReplica) {
    return embeddedRoute(open, { environment, settings }, { addresses, open: opener(true) });
  }
  const { address, clusterId } = status!;
  const own = ownNode(worker, address, ways, thread);
  return thread.replicaRoute({ clusterName, clusterId, tls, own, addresses }, settings);
}

/** Returns the last ways that are known, and asks for newer ones. The link retries a wrong one. */
function latestWays(worker: WorkerLink, first: Ways, { client }: ProgramEnvironment): () => Ways {
  let ways = first;
  let askFromMs = -Infinity;
  const ask = async (): Promise<void> => {
    askFromMs = Infinity;
    ways = await worker.calls.call('ways');
    askFromMs = client.now() + WAYS_EVERY_MS;
  };
  return () => {
    if (client.now() >= askFromMs) ask().catch(() => undefined);
    return ways;
  };
}

function ownNode(
  worker: WorkerLink,
  address: string,
  ways: () => Ways,
  thread: ProgramEnvironment,
): OwnNode {
  // A follower's `local` reads stay in this process, but as requests. Others go to the leader.
  const direct: DirectReads = {
    get revision(): number {
      return ways().localRevision;
    },
    suits: (consistency, minRevision) =>
      consistency === 'local' && ways().localRevision >= minRevision,
    get: () => undefined,
    query: () => undefined,
  };
  const open: OwnNode['open'] = (events, program) => {
    const { identity } = ways();
    if (identity === undefined) return undefined;
    const channel = endpointOverPort(thread.openPorts(), events, (port) =>
      worker.calls.notify('openOwn', port, identity.clusterId, program),
    );
    return { ...channel, identity, direct };
  };
  return { address, open };
}
