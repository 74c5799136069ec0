/** The backend of a replica. Its link follows the leader, so sessions outlive changes of role. */
import { hostname } from 'node:os';
import type { AutoBackups } from '../../../backups/index.ts';
import { HoldfastError, stopPlan, type StopPlan } from '../../../base/index.ts';
import { replicaRoute, type ClusterRoute } from '../../../client/cluster-route.ts';
import { openMembers, ownEndpoint } from '../../../client/embedded.ts';
import type { BackupEndpoints } from '../../../client/link/link.ts';
import type { LogStore } from '../../../log-store/index.ts';
import { checkProtection, systemEnvironment } from '../../../node/index.ts';
import type { Environment, NodeLogger } from '../../../node/index.ts';
import { checkUnsealed, IdleStore, readStoredMember } from '../../../replica/index.ts';
import type { StoredMember } from '../../../replica/index.ts';
import { resolveAddress } from '../../../server/lifecycle/server-options.ts';
import { checkNotAborted, startError } from '../../../server/lifecycle/start-error.ts';
import { onAbort, systemTimers } from '../../../system/index.ts';
import { loggingTo } from '../../client-log.ts';
import { openBackups } from '../../open-backups.ts';
import { OriginCheck } from '../../origin-check.ts';
import { openListeners } from '../../serving/served-registry.ts';
import type { ReplicaSetup } from '../../setup/setup.ts';
import { isInMemory } from '../../setup/storage.ts';
import type { OpenBackend } from '../backend.ts';
import { checkNoneUnsaved, unmarkUnsaved } from '../one-machine/unsaved-data.ts';
import { onOwnStore } from '../own-store.ts';
import { openAtOwnAddress, withRemedyForScripts } from './address-search.ts';
import { replicaControls } from './replica-controls.ts';
import { ReplicaProcess } from './replica-process.ts';

/** A storage that is away holds a start up for no longer. */
const CHECK_STORAGE_MS = 1_000;
const MAX_HOST_CHARS = 50;
const RANDOM_CHARS = 8;
const FIRST_CALL_MS = 30_000;

export async function openReplica(
  setup: ReplicaSetup,
  log: NodeLogger,
  signal: AbortSignal,
): Promise<OpenBackend> {
  const { storage, restore, start, host } = setup;
  const opening = (): Promise<OpenBackend> =>
    onOwnStore(setup, log, (store) => startOn(store, setup, log, signal));
  if (start.service === undefined) return await opening();
  if (isInMemory(storage) && restore === undefined) checkNoneUnsaved(start.service, host);
  const opened = await opening().catch(withRemedyForScripts);
  if (storage.data !== undefined) unmarkUnsaved(storage.data);
  return opened;
}

async function startOn(
  store: LogStore,
  setup: ReplicaSetup,
  log: NodeLogger,
  signal: AbortSignal,
): Promise<OpenBackend> {
  const environment = systemEnvironment(log);
  const idle = new IdleStore(store, environment);
  const backups = await openBackups(setup, environment);
  const origin = new OriginCheck(setup, backups, environment);
  try {
    checkNotAborted(signal);
    const stored = await readStoredMember(idle, environment);
    checkProtection(stored.protection, setup.server.protection);
    if (backups === undefined) checkUnsealed(stored.seal, setup.start.mayLoseData);
    else if (stored.log === undefined || origin.isNeeded) await checkStorage(backups, stored);
    await origin.run(stored.log && { place: "this replica's store", id: stored.clusterId });
    const id = stored.id ?? newId(environment);
    // Open the HTTP port first: the probes must not depend on discovery.
    const listeners = await openListeners(setup, { log, backups }, signal);
    const parts = { environment, listeners, store, idle, stored, origin };
    const process = await openAtOwnAddress(setup, { ...parts, signal }, async (own) => {
      checkNotAborted(signal);
      const server = { ...setup.server, ...resolveAddress({ id, peers: {}, ...own }) };
      const placed = { ...setup, server, ports: { ...setup.ports, ...own } };
      return await new ReplicaProcess({ ...parts, setup: placed }).open();
    }).catch((error: unknown) => {
      listeners.http.close();
      throw error;
    });
    return await becomeReady(process, origin, signal);
  } catch (error) {
    backups?.close();
    await idle.release();
    throw startError(error, signal);
  }
}

/** Fails the rollout that adds an unusable storage, since no recovery would work with that. */
async function checkStorage({ checked }: AutoBackups, stored: StoredMember): Promise<void> {
  const error = await new Promise<HoldfastError | undefined>((resolve) => {
    const cancel = systemTimers.setTimer(CHECK_STORAGE_MS, () => resolve(undefined));
    void checked.then(resolve).then(cancel);
  });
  if (error !== undefined && stored.log === undefined) throw error;
}

/** Creates a replica id from the host name, which operators recognize, and a random suffix. */
function newId(environment: Environment): string {
  const [name = ''] = /[A-Za-z0-9][\w-]*/.exec(hostname()) ?? ['replica'];
  return `${name.slice(0, MAX_HOST_CHARS)}-${environment.newId().slice(0, RANDOM_CHARS)}`;
}

/** A replica may hold data before it is ready, so even a start that fails hands them over. */
async function becomeReady(
  process: ReplicaProcess,
  origin: OriginCheck,
  signal: AbortSignal,
): Promise<OpenBackend> {
  const { replica, setup } = process;
  const leave = (): Promise<void> => process.leave(stopPlan(setup.stop));
  const ignoreAbort = onAbort(signal, () => void leave());
  let route: ClusterRoute | undefined;
  try {
    checkNotAborted(signal);
    await replica.ready;
    checkNotAborted(signal);
    await origin.run({ place: 'the cluster that discovery lists', id: replica.clusterId });
    route = routeOf(process);
    if (process.listeners.tls?.ca === undefined) await checkAccess(route, setup);
    checkNotAborted(signal);
    return backendOn(process, route);
  } catch (error) {
    route?.link.close();
    await (signal.aborted ? process.ended : leave());
    throw error;
  } finally {
    ignoreAbort();
  }
}

function routeOf({ replica, setup, listeners, own, addresses }: ReplicaProcess): ClusterRoute {
  const { clusterName } = setup.server;
  const cluster = { clusterName, clusterId: replica.clusterId, tls: listeners.tls, own, addresses };
  return replicaRoute(cluster, loggingTo(listeners.log), setup.registry);
}

function backendOn(process: ReplicaProcess, route: ClusterRoute): OpenBackend {
  const { replica, listeners, setup } = process;
  // A service connects now: at a peak of load, a first call would spend its time on the handshake.
  // Other replicas may only serve, and make no call.
  if (setup.start.service !== undefined) {
    route.call({ type: 'status' }, FIRST_CALL_MS).catch(() => undefined);
  }
  const failed = process.ended.then((why) => {
    if (why !== undefined) route.link.giveUp(`its node stopped: ${why.message}`);
    return why;
  });
  return {
    link: route.link,
    open: route.open,
    backupSource: () => ownBackups(process) ?? route.backupSource(),
    node: replicaControls(process, route),
    replica: { own: process.own, addresses: process.addresses },
    failed,
    hurryBackups: () => listeners.backups?.hurry(Infinity),
    announceLeaving: (forMs) => replica.announceLeaving(forMs),
    async leave(plan: StopPlan) {
      route.link.close();
      await Promise.all([failed, process.leave(plan)]);
    },
  };
}

/** Returns undefined on a spare. */
function ownBackups({ served }: ReplicaProcess): BackupEndpoints | undefined {
  if (served === undefined) return undefined;
  const { node, server, dialing } = served;
  return ownEndpoint(openMembers({ ...node, openChannel: server.service.openChannel }, dialing));
}

/**
 * Rejects if the cluster requires authentication, for a replica without a CA. Any process could
 * then join the cluster, and this replica's own `registry` would be denied access.
 */
async function checkAccess(route: ClusterRoute, { registry }: ReplicaSetup): Promise<void> {
  const statuses = await route.statuses(registry.requestTimeoutMs);
  if (!statuses.some(({ status }) => status?.open !== undefined)) return;
  const rule = 'this cluster has authentication enabled, but this replica has no tls.ca';
  throw new HoldfastError(
    'configuration-mismatch',
    `${rule}: give all replicas the same tls.key, tls.cert and tls.ca`,
  );
}
