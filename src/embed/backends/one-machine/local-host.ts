/** Gives a shared store its real lock, node and connections. */
import type { AutoBackups } from '../../../backups/index.ts';
import { NEWEST_LEVEL, NO_HAND_OVER } from '../../../base/index.ts';
import { endpointsOf } from '../../../client/cluster-route.ts';
import { ClusterPin } from '../../../client/link/cluster-pin.ts';
import { pause } from '../../../client/time/waiting.ts';
import type { RecoveredLog } from '../../../log-store/index.ts';
import { readHolder, socketTo, type Holder } from '../../../log-store/lock/holder-file.ts';
import { systemEnvironment, type Environment, type NodeLogger } from '../../../node/index.ts';
import type { StatusReport } from '../../../protocol/index.ts';
import { emptyRegistry, type RunningServer } from '../../../server/index.ts';
import type { ResolvedOptions } from '../../../server/lifecycle/server-options.ts';
import type { DirectoryStore } from '../../../stores/directory-store.ts';
import { admit } from '../../../stores/start-rule.ts';
import { onAbort } from '../../../system/index.ts';
import { newPortKey } from '../../../wire/index.ts';
import { openBackups } from '../../open-backups.ts';
import { OriginCheck } from '../../origin-check.ts';
import { checkRestoredSeed } from '../../restored-store.ts';
import { loggingTo } from '../../client-log.ts';
import { startRegistry, type ServedRegistry } from '../../serving/served-registry.ts';
import type { LocalSetup } from '../../setup/setup.ts';
import { markUse, usesOf } from '../../setup/start-facts.ts';
import type { BackendEvents, OpenBackend } from '../backend.ts';
import { storeWriterOf } from '../store-writer.ts';
import { HolderLock } from './holder-lock.ts';
import { obstacleTo } from './holder-socket.ts';
import { backgroundEnvironment } from '../../service/lifetime.ts';
import { openWithBackups } from './local-backups.ts';
import { serveAdvice, serveProbes } from './local-probes.ts';
import { LocalStart } from './local-start.ts';
import { notedRenewals, noteRenewal } from './renewal-notes.ts';
import { unreachedError } from './release-command.ts';
import type { RunningProcesses } from './running-processes.ts';
import { sealFileOf } from './seal-file.ts';
import { openSharedStore, type SharedStoreHost, type StoreNode } from './shared-store.ts';
import { markUnsaved, unmarkUnsaved } from './unsaved-data.ts';

const EXPIRY = { polls: 400, pollMs: 5 };
/** How often a holder checks whether the processes that hold up a move have ended. */
const MOVE_POLL_MS = 1_000;
const HANDSHAKE_MS = 8_000;

export interface Local {
  readonly path: string;
  readonly setup: LocalSetup;
  readonly log: NodeLogger;
  /** Creates the default folder with its `.gitignore`, which a user may delete at any time. */
  readonly createFolder: () => void;
  readonly stores: Pick<
    DirectoryStore,
    'check' | 'prepare' | 'reportPendingMove' | 'hasPendingMove'
  >;
}

export async function openShared(
  local: Local,
  processes: RunningProcesses,
  events: BackendEvents,
): Promise<OpenBackend> {
  const { path, setup, stores, log } = local;
  const { ports, server: resolved, client } = setup;
  const environment = systemEnvironment(log, true);
  const service = { name: resolved.clusterName, hasSecret: ports.hasSecret };
  const hasBackups = setup.backups !== undefined;
  const lock = new HolderLock(path, { ...service, hasBackups }, ports.listen);
  // A script may use a running holder, although it could not open the store itself.
  if (events.isServer === true) {
    lock.checkUser();
    await stores.check(lock.hasServed());
  }
  const backups = await openBackups(setup, environment);
  let running: StoreNode | undefined;
  const probes = new AbortController();
  const origin = new OriginCheck(setup, backups, environment);
  const start = startOf(local, { backups, origin }, environment, () => void running?.stop());
  const offlineRenewals = () => notedRenewals(path);
  const checkOrigin = backups && ((found: RecoveredLog) => checkRestoredSeed(backups, found));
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
    checkHolder: (holder) => checkHolder(local, origin, holder),
    dial: dialer(local),
    async startNode(signal) {
      const mayMove = !(await processes.hasOtherStore());
      const { store, downtime, hasServed } = await prepareStore(
        local,
        { lock, start, mayMove },
        signal,
      );
      const localStage = setup.host.isProduction ? 'production' : 'development';
      const portKey = ports.hasPortKey ? newPortKey() : undefined;
      lock.portKey = portKey;
      const hooks = { downtime, offlineRenewals, environment, localStage, portKey } as const;
      probes.abort();
      const around = { backups, log, isBackground: true };
      const served = await startRegistry(setup, around, { ...hooks, store, signal, checkOrigin });
      const { server } = served;
      running = storeNode(served);
      if (!mayMove && stores.hasPendingMove()) void stopForMove(running, processes);
      noteUse(local, hasServed);
      const { leases } = server.registry.leaderSide;
      lock.sessionsLeft = () => leases.lastLeft;
      await awaitExpiry(server, signal);
      return running;
    },
  };
  const forFinal = { seal: sealFileOf(path), hasServedLast: () => lock.hasServedLast };
  const opened = await (backups
    ? openWithBackups({ ...host, ...forFinal }, events, backups)
    : openSharedStore(host, events));
  if (events.isServer === true && running === undefined) await standBy(local, events, probes);
  return opened;
}

/** Resolves to the store on which a new holder starts its node, unless that start is rejected. */
async function prepareStore(
  local: Local,
  { lock, start, mayMove }: { lock: HolderLock; start: LocalStart; mayMove: boolean },
  signal: AbortSignal,
) {
  admit(local.setup.start, { uses: usesOf(local.setup.storage) });
  const hasServed = lock.hasServed();
  const store = await local.stores.prepare(hasServed, mayMove);
  const downtime = lock.downtime();
  await start.prepare(store, hasServed ? downtime.ms : Infinity, signal);
  if (lock.followsKill && local.setup.host.isProduction) local.log.write('warn', NO_HAND_OVER);
  lock.endDowntime();
  return { store, downtime, hasServed };
}

/** What a server does while another process holds the store. */
function standBy(local: Local, { signal }: BackendEvents, probes: AbortController): Promise<void> {
  local.stores.reportPendingMove();
  onAbort(signal, () => probes.abort());
  return serveProbes(local, probes.signal);
}

/** The holder's files may be newer than those that the start has seen. */
async function checkHolder(local: Local, origin: OriginCheck, holder: Holder): Promise<void> {
  admit({ ...local.setup.start, isGuest: true }, { holder, uses: usesOf(local.setup.storage) });
  await origin.runAfterLook({ place: local.path, id: holder.clusterId });
}

function dialer({ path, setup, log }: Local): SharedStoreHost['dial'] {
  const client = { ...setup.client, environment: loggingTo(log, backgroundEnvironment) };
  return (holder, listener, own) => {
    const pin = new ClusterPin(holder.clusterId);
    // A deploy that adds a secret stops the holder without one only once this process is ready.
    const tls = setup.ports.hasSecret && holder.hasSecret === false ? undefined : client.tls;
    const route = { socketPath: socketTo(path, holder), portKey: holder.portKey };
    const open = endpointsOf({ ...client, tls, own }, pin, HANDSHAKE_MS, route);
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

function noteUse({ path, setup, log }: Local, hasServed: boolean): void {
  markUse(setup, log, hasServed);
  if (setup.backups !== undefined) unmarkUnsaved(path);
  else if (setup.storage.givenData !== undefined) markUnsaved(path, setup.server.clusterName);
}

/** A script's only call must not find the lock of a dead process. */
async function awaitExpiry({ registry }: RunningServer, signal: AbortSignal): Promise<void> {
  const { leases } = registry.leaderSide;
  for (let left = EXPIRY.polls; left > 0 && !leases.isCurrent && !signal.aborted; left--)
    await pause(EXPIRY.pollMs, backgroundEnvironment, signal);
}

function storeNode({ node, server, stop }: ServedRegistry): StoreNode {
  const openOwn: StoreNode['openOwn'] = (...given) => server.service.openOwnChannel(...given);
  return { ...node, stop, stopped: server.stopped, openOwn };
}

function startOf(
  local: Local,
  { backups, origin: check }: { backups: AutoBackups | undefined; origin: OriginCheck },
  environment: Environment,
  stopNode: () => void,
): LocalStart {
  const { path: place, setup } = local;
  const { server, start, command } = setup;
  const owner = { ...storeWriterOf(setup, backups, environment), place, seal: sealFileOf(place) };
  const advise = (advice: string, signal: AbortSignal) =>
    void serveAdvice(local, advice, signal).catch(() => undefined);
  const checkOrigin = (clusterId: string | undefined) =>
    check.runAfterLook(clusterId === undefined ? undefined : { place, id: clusterId });
  const guards = { protection: server.protection, mayLoseData: start.mayLoseData, checkOrigin };
  const ifOwned = command && unreachedError(command);
  return new LocalStart({ ...owner, ...guards, ifOwned, advise, stopNode }, environment);
}

/** See `SharedStoreHost.lacks`. */
function lacks(own: ResolvedOptions, { level, machines = [] }: StatusReport): string | undefined {
  if ((level?.level ?? 0) > NEWEST_LEVEL) return `Holdfast ${level?.release}`;
  if (machines.length === 0) return undefined;
  const { known } = emptyRegistry(own).machines;
  const newer = machines.find(({ name, version }) => version > (known.get(name) ?? 0));
  return newer && `version ${newer.version} of the state machine ${newer.name} in \`machines\``;
}
