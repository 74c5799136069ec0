/** Gives a shared store its real lock, node and connections. */
import type { AutoBackups } from '../../backups/index.ts';
import { HoldfastError, NEWEST_LEVEL, NO_HAND_OVER, type StopPlan } from '../../base/index.ts';
import { endpointsOf } from '../../client/connect.ts';
import { ClusterPin } from '../../client/link/cluster-pin.ts';
import { pause } from '../../client/time/waiting.ts';
import type { ConnectSettings } from '../../client/values/settings.ts';
import { dataDirectoryError } from '../../log-store/directory.ts';
import { isFull } from '../../log-store/errors.ts';
import { readHolder, socketTo } from '../../log-store/lock/holder-file.ts';
import { systemEnvironment, type Environment, type NodeLogger } from '../../node/index.ts';
import type { StatusReport } from '../../protocol/index.ts';
import { emptyRegistry, replayingInto, type RunningServer } from '../../server/index.ts';
import type { ResolvedOptions } from '../../server/lifecycle/server-options.ts';
import type { ServiceStore } from '../../stores/service-store.ts';
import { onAbort } from '../../system/index.ts';
import { sourceOfRestore } from '../find-backup.ts';
import { httpBinding } from '../http-options.ts';
import { onDemand } from '../on-demand.ts';
import { openBackups } from '../open-backups.ts';
import { programThread } from '../program-thread.ts';
import { startWithParts, type RegistryNodeSetup, type StartedRegistry } from '../registry-node.ts';
import type { BackendEvents, OpenBackend } from './backend.ts';
import { HolderLock } from './holder-lock.ts';
import { obstacleTo } from './holder-socket.ts';
import { backgroundEnvironment } from './lifetime.ts';
import { openWithBackups } from './local-backups.ts';
import { LocalStart } from './local-start.ts';
import { notedRenewals, noteRenewal } from './renewal-notes.ts';
import { RunningProcesses } from './running-processes.ts';
import { openSharedStore, type SharedStoreHost, type StoreNode } from './shared-store.ts';
import { markUnsaved, unmarkUnsaved } from './unsaved-data.ts';

const EXPIRY = { polls: 400, pollMs: 5 };
/** How often a holder checks whether the processes that hold up a move have ended. */
const MOVE_POLL_MS = 1_000;
const HANDSHAKE_MS = 8_000;
const MIXED_BACKUPS =
  'only some processes of this service have `backups`, and none are saved while another holds ' +
  'the store. Unless a deploy is changing it, give all the same HOLDFAST_BACKUPS';

interface Local {
  readonly path: string;
  /** Creates the default folder with its `.gitignore`, which a user may delete at any time. */
  readonly createFolder: () => void;
  readonly stores: Pick<ServiceStore, 'check' | 'prepare' | 'reportPendingMove' | 'hasPendingMove'>;
  readonly storeOption: unknown;
  readonly isProduction: boolean;
  readonly setup: Omit<RegistryNodeSetup, 'store'> & {
    clusterName: string;
    listen: string;
    data?: string | undefined;
    restore?: string | undefined;
  };
  readonly resolved: ResolvedOptions;
  readonly createUntil: number;
  /** See `LocalStart`. */
  readonly ifOwned: Error | undefined;
  readonly client: ConnectSettings;
  readonly log: NodeLogger;
}

export async function openLocal(local: Local, events: BackendEvents): Promise<OpenBackend> {
  const processes = new RunningProcesses(local.path, local.storeOption);
  const end = processes.join();
  try {
    const opened = await openShared(local, processes, events);
    const { leave } = opened;
    return Object.assign(opened, { leave: (plan: StopPlan) => leave(plan).finally(end) });
  } catch (error) {
    end();
    const isBare = isFull(error) && !(error instanceof HoldfastError);
    throw isBare ? dataDirectoryError(local.path, error) : error;
  }
}

async function openShared(
  local: Local,
  processes: RunningProcesses,
  events: BackendEvents,
): Promise<OpenBackend> {
  const { path, setup, stores, resolved, client, log } = local;
  const environment = systemEnvironment(log, true);
  const service = { name: setup.clusterName, hasSecret: setup.secret !== undefined };
  const hasBackups = setup.backups !== undefined;
  const lock = new HolderLock(path, { ...service, hasBackups }, setup.listen);
  // A script may use a running holder, although it could not open the store itself.
  if (events.isServer === true) {
    lock.checkUser();
    await stores.check(lock.servedUntil());
  }
  const backups = await openBackups(setup, resolved, environment, setup);
  let running: StoreNode | undefined;
  const probes = new AbortController();
  const start = startOf(local, backups, environment, () => void running?.stop());
  const offlineRenewals = () => notedRenewals(path);
  const host: SharedStoreHost = {
    ...service,
    path,
    environment: backgroundEnvironment,
    maxInFlight: client.registry.maxInFlight,
    log: log.write,
    lock() {
      local.createFolder();
      return lock.take();
    },
    renewOffline: (sessions, ttlMs) => lock.isStalled && noteRenewal(path, sessions, ttlMs),
    holder: () => readHolder(path),
    lacks: (status) => lacks(resolved, status),
    obstacleTo: (holder) => obstacleTo(path, holder),
    dial: dialer(local),
    async startNode(signal) {
      const mayMove = !(await processes.hasOtherStore());
      const servedUntil = lock.servedUntil();
      const store = await stores.prepare(servedUntil, mayMove);
      const downtime = lock.downtime();
      await start.prepare(store, servedUntil === undefined ? Infinity : downtime.ms, signal);
      const localStage = local.isProduction ? 'production' : 'development';
      if (lock.followsKill && local.isProduction) log.write('warn', NO_HAND_OVER);
      lock.endDowntime();
      const hooks = { downtime, offlineRenewals, environment, localStage } as const;
      probes.abort();
      const { node, server } = await startWithParts(
        { ...setup, store, signal, isBackground: true },
        { backups, log, hooks },
      );
      running = storeNode(node, server);
      if (!mayMove && stores.hasPendingMove()) void stopForMove(running, processes);
      noteBackups(local);
      const { leases } = server.registry.leaderSide;
      lock.sessionsLeft = () => leases.lastLeft;
      await awaitExpiry(server, signal);
      return running;
    },
  };
  const opened = await (backups
    ? openWithBackups(host, events, backups)
    : openSharedStore(host, events));
  if (setup.restore !== undefined && !start.hasBegun) log.write('warn', ignoredRestore(path));
  if (events.isServer === true && running === undefined) {
    reportDifferences(local);
    onAbort(events.signal, () => probes.abort());
    await serveProbes(local, probes.signal);
  }
  return opened;
}

/** Warns if the holder has another store or other backups than this process. */
function reportDifferences({ path, setup, stores, log }: Local): void {
  stores.reportPendingMove();
  const lacksBackups = setup.backups === undefined;
  if (readHolder(path)?.hasBackups === lacksBackups) log.write('warn', MIXED_BACKUPS);
}

/** It is no error, since a service may keep `restore` through its restarts. */
function ignoredRestore(path: string): string {
  const fact = `\`restore\` (HOLDFAST_RESTORE) is ignored, since ${path} has data already`;
  const remedy =
    'For a drill, stop it, and set HOLDFAST_DATA to an empty folder. If the restore is done, ' +
    'remove `restore`';
  return `${fact}. This process reads and changes those live data. ${remedy}`;
}

function dialer({ path, setup, client }: Local): SharedStoreHost['dial'] {
  return (holder, listener, own) => {
    const pin = new ClusterPin(holder.clusterId);
    // A deploy that adds a secret stops the holder without one only once this process is ready.
    const tls = setup.secret !== undefined && holder.hasSecret === false ? undefined : client.tls;
    const open = endpointsOf({ ...client, tls, own }, pin, HANDSHAKE_MS, socketTo(path, holder));
    return open(holder.address, listener);
  };
}

/** Stops the node once the data may move. The next holder moves them. */
async function stopForMove(node: StoreNode, processes: RunningProcesses): Promise<void> {
  const stopped = new AbortController();
  void node.stopped.then(() => stopped.abort());
  do await pause(MOVE_POLL_MS, backgroundEnvironment, stopped.signal);
  while (!stopped.signal.aborted && (await processes.hasOtherStore()));
  await node.stop();
}

function noteBackups({ path, setup }: Local): void {
  if (setup.backups !== undefined) unmarkUnsaved(path);
  else if (setup.data !== undefined) markUnsaved(path, setup.clusterName);
}

/** A script's only call must not find the lock of a dead process. */
async function awaitExpiry({ registry }: RunningServer, signal: AbortSignal): Promise<void> {
  const { leases } = registry.leaderSide;
  for (let left = EXPIRY.polls; left > 0 && !leases.isCurrent && !signal.aborted; left--)
    await pause(EXPIRY.pollMs, backgroundEnvironment, signal);
}

function storeNode(node: StartedRegistry, server: RunningServer): StoreNode {
  const openOwn: StoreNode['openOwn'] = (...given) => server.service.openOwnChannel(...given);
  return Object.assign(node, { openOwn });
}

/** Only a node opens the port of `http`, but each container has its own health check. */
async function serveProbes({ path, setup }: Local, signal: AbortSignal): Promise<void> {
  const binding = httpBinding(setup.http, setup.listen);
  const holder = readHolder(path);
  if (binding.type !== 'own' || !holder || socketTo(path, holder) === undefined) return;
  const http = await onDemand.http();
  if (!signal.aborted) onAbort(signal, http.serveProbes(binding.listen, programThread.ask));
}

function startOf(
  { path: place, setup, resolved, createUntil, ifOwned }: Local,
  backups: AutoBackups | undefined,
  environment: Environment,
  stopNode: () => void,
): LocalStart {
  const { id, address, clusterName } = resolved;
  const { restore, skipEntries } = setup;
  const newMachine = () => replayingInto(emptyRegistry(resolved), environment);
  const owner = { id, address, clusterName, place, skipEntries, backups, newMachine };
  const openRestore = (given: string) => sourceOfRestore(given, environment);
  const origin = { restore, openRestore, createUntil };
  return new LocalStart({ ...owner, ...origin, ifOwned, stopNode }, environment);
}

/** See `SharedStoreHost.lacks`. */
function lacks(own: ResolvedOptions, { level, machines = [] }: StatusReport): string | undefined {
  if ((level?.level ?? 0) > NEWEST_LEVEL) return `Holdfast ${level?.release}`;
  if (machines.length === 0) return undefined;
  const { known } = emptyRegistry(own).machines;
  const newer = machines.find(({ name, version }) => version > (known.get(name) ?? 0));
  return newer && `version ${newer.version} of the state machine ${newer.name} in \`machines\``;
}
