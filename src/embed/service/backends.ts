/** The three things that the environment can make of a service's process. */
import { existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { AutoBackups } from '../../backups/index.ts';
import { HoldfastError } from '../../base/index.ts';
import { connect, endpointsOf, routeOf } from '../../client/connect.ts';
import { systemClientEnvironment, type ConnectOptions } from '../../client/index.ts';
import { ClusterPin } from '../../client/link/cluster-pin.ts';
import { connectSettings } from '../../client/values/settings.ts';
import { checkStoreKind, STORE_MARKER, STORE_NAMES } from '../../log-store/data-directory.ts';
import { dataDirectoryError, makeDirectory } from '../../log-store/directory.ts';
import { FileLogStore, lockDirectory, MemoryLogStore } from '../../log-store/index.ts';
import { NodeLogger, systemEnvironment } from '../../node/index.ts';
import { resolveOptions } from '../../server/lifecycle/server-options.ts';
import { openBackups } from '../backup-options.ts';
import { startWithBackups } from '../registry-node.ts';
import { BESIDE_REPLICA } from '../replica/address-search.ts';
import { resolveDiscovery } from '../replica/options.ts';
import { startReplica } from '../replica/replica-node.ts';
import type { ServiceOptions } from './api.ts';
import type { Backend } from './backend.ts';
import { holderFolder, projectData, readHolder, writeHolder } from './holder-file.ts';
import { openWithBackups, restoreIfEmpty } from './local-backups.ts';
import { openSharedStore, type SharedStoreHost, type StoreLock } from './shared-store.ts';
import { signOfProduction } from './variables.ts';

const LOCAL_ID = 'local';
const ANY_PORT = '127.0.0.1:0';
/** All processes wait while a new holder replays the log, so that stays short. */
const LOCAL_SNAPSHOT_ENTRIES = 5_000;
const HANDSHAKE_MS = 8_000;

/**
 * @param options the result of `withVariables`
 * @throws HoldfastError `invalid-argument`
 */
export function backendOf(name: string, options: ServiceOptions, log: NodeLogger): Backend {
  if (options.endpoints !== undefined) return asClient(name, options, options.endpoints);
  return options.discover === 'local' ? asLocal(name, options, log) : asReplica(name, options);
}

function clientOptions(name: string, options: ServiceOptions): Omit<ConnectOptions, 'endpoints'> {
  const { registry, secret, user, password, token } = options;
  const { ca, cert, key, serverName } = options.tls ?? {};
  const tls = options.tls && { ca, cert, key, serverName };
  return { ...registry, clusterName: name, secret, tls, user, password, token } as ConnectOptions;
}

function asClient(name: string, options: ServiceOptions, endpoints: readonly string[]): Backend {
  return {
    mode: 'client',
    description: `is a client of the cluster at ${String(endpoints)}`,
    isEphemeral: false,
    stop: { handOverMs: undefined, stopTimeoutMs: undefined },
    async open() {
      const client = await connect({ ...clientOptions(name, options), endpoints });
      return { ...routeOf(client), leave: () => client.close() };
    },
  };
}

function asReplica(name: string, options: ServiceOptions): Backend {
  const { data, discover = [], create = true } = options;
  const { store = data === undefined ? new MemoryLogStore() : storeIn(resolve(data)) } = options;
  const setup = { ...options, clusterName: name, discover, create, store };
  const { handOverMs, node: resolved, isEphemeral } = resolveDiscovery(setup);
  const others = typeof discover === 'function' ? '' : ` at ${String(discover)}`;
  const place = options.store === undefined ? (data ?? 'memory') : `a ${store.kind} store`;
  return {
    mode: 'replica',
    description: `is one of the replicas${others}, with its data in ${place}`,
    isEphemeral,
    hasBackups: options.backups !== undefined,
    stop: { handOverMs, stopTimeoutMs: resolved.settings.stopTimeoutMs },
    async open({ signal, hosts }) {
      const node = await startReplica({ ...setup, signal }).catch(withRemedyForScripts);
      hosts(node);
      return {
        ...node.route,
        nodeId: node.id,
        failed: node.stopped,
        announceLeaving: (forMs) => node.announceLeaving(forMs),
        leave: (plan) => node.stopper.stop(plan.handOverMs),
      };
    },
  };
}

function withRemedyForScripts(error: HoldfastError): never {
  if (error.code !== 'address-in-use' && error.code !== 'data-in-use') throw error;
  throw new HoldfastError(error.code, `${error.message}. ${BESIDE_REPLICA}`, { cause: error });
}

function asLocal(name: string, options: ServiceOptions, log: NodeLogger): Backend {
  const path = options.data === undefined ? join(projectData(), name) : resolve(options.data);
  const { listen = ANY_PORT, store = storeIn(path) } = options;
  if (store.kind === 'memory') {
    const remedy = 'leave it out. Replicas use memory by default, and tests have testService';
    throw new HoldfastError('invalid-argument', `store: processes cannot share memory: ${remedy}`);
  }
  const settings = { snapshotEveryEntries: LOCAL_SNAPSHOT_ENTRIES, ...options.settings };
  const peers = { [LOCAL_ID]: options.advertise ?? listen };
  const setup = { ...options, id: LOCAL_ID, clusterName: name, listen, peers, store, settings };
  const resolved = resolveOptions(setup);
  const { stopTimeoutMs } = resolved.settings;
  let backups: AutoBackups | undefined;
  const client = connectSettings({ ...clientOptions(name, options), endpoints: [listen] });
  const host: SharedStoreHost = {
    name,
    path,
    environment: systemClientEnvironment,
    maxInFlight: client.registry.maxInFlight,
    log: log.write,
    lock: () => lockStore(name, path),
    holder: () => readHolder(path),
    dial: ({ address, clusterId }, events) =>
      endpointsOf(client, new ClusterPin(clusterId), HANDSHAKE_MS)(address, events),
    async startNode(signal) {
      if (backups) await restoreIfEmpty(backups, { ...setup, signal }, systemEnvironment(log));
      return (await startWithBackups({ ...setup, signal }, backups, new NodeLogger(setup))).node;
    },
  };
  return {
    mode: 'local',
    description: `shares the data in ${path} with the other processes of this machine`,
    isEphemeral: false,
    stop: { handOverMs: undefined, stopTimeoutMs },
    async open(events) {
      if (options.data === undefined) createInProject(path, log);
      backups = await openBackups(options, resolved, log);
      return await (backups
        ? openWithBackups(host, events, backups)
        : openSharedStore(host, events));
    },
  };
}

/** Takes a data directory of the command line, or the `path` of an existing `FileLogStore`. */
function storeIn(data: string): FileLogStore {
  if (existsSync(join(data, STORE_MARKER))) return new FileLogStore({ path: data });
  checkStoreKind(data, 'file');
  return new FileLogStore({ path: join(data, STORE_NAMES.file) });
}

function createInProject(path: string, log: NodeLogger): void {
  const [isNew, ignores] = [!existsSync(path), join(path, '..', '.gitignore')];
  try {
    makeDirectory(path);
    if (!existsSync(ignores)) writeFileSync(ignores, '*\n');
  } catch (error) {
    const text = `${dataDirectoryError(path, error).message}. HOLDFAST_DATA sets another directory`;
    throw new HoldfastError('data-directory', text, { cause: error });
  }
  if (!isNew || signOfProduction(process.env) === undefined) return;
  const remedy = 'If a deploy replaces that folder, set HOLDFAST_DATA to one that stays';
  log.write('warn', `this service starts without data, in ${path}. ${remedy}`);
}

async function lockStore(name: string, path: string): Promise<StoreLock | undefined> {
  makeDirectory(holderFolder(path));
  const lock = await lockDirectory(holderFolder(path)).catch((error: HoldfastError) => {
    if (error.code !== 'data-in-use') throw error;
  });
  if (lock === undefined) return undefined;
  const withdraw = (): void => {
    try {
      if (lock.lost() === undefined) writeHolder(path, undefined);
    } catch {
      // An address that is left costs the others a failed connection.
    }
  };
  withdraw();
  return {
    publish: (node) =>
      writeHolder(path, { name, address: node.address, clusterId: node.status().clusterId }),
    release: () => {
      withdraw();
      return lock.release();
    },
  };
}
