/** The backend of a process that shares a store with the others of its machine. */
import { existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { AutoBackups } from '../../backups/index.ts';
import { HoldfastError, MIB, NEWEST_LEVEL } from '../../base/index.ts';
import { endpointsOf } from '../../client/connect.ts';
import { ClusterPin } from '../../client/link/cluster-pin.ts';
import { pause } from '../../client/time/waiting.ts';
import type { ConnectSettings } from '../../client/values/settings.ts';
import { checkStoreKind, STORE_MARKER, STORE_NAMES } from '../../log-store/data-directory.ts';
import { dataDirectoryError, makeDirectory } from '../../log-store/directory.ts';
import { FileLogStore } from '../../log-store/index.ts';
import { projectData, readHolder } from '../../log-store/lock/holder-file.ts';
import { systemEnvironment, type NodeLogger } from '../../node/index.ts';
import type { StatusReport } from '../../protocol/index.ts';
import { emptyRegistry } from '../../server/index.ts';
import { resolveOptions, type ResolvedOptions } from '../../server/lifecycle/server-options.ts';
import { openBackups } from '../backup-options.ts';
import { startWithParts } from '../registry-node.ts';
import { resolveDiscovery } from '../replica/options.ts';
import type { ServiceOptions } from './api.ts';
import type { Backend } from './backend.ts';
import { HolderLock } from './holder-lock.ts';
import { backgroundEnvironment } from './lifetime.ts';
import { openWithBackups, seedIfEmpty } from './local-backups.ts';
import { notedRenewals, noteRenewal } from './renewal-notes.ts';
import { openSharedStore, type SharedStoreHost } from './shared-store.ts';
import { isTest, signOfProduction } from './variables.ts';

const ID = 'local';
export const ANY_PORT = '127.0.0.1:0';
/** All processes wait while a new holder replays the log, so that stays short. */
const SNAPSHOTS = { snapshotEveryEntries: 5_000, snapshotEveryBytes: 4 * MIB };
const EXPIRY = { polls: 400, pollMs: 5 };
const HANDSHAKE_MS = 8_000;

export function asLocal(
  client: ConnectSettings,
  options: ServiceOptions,
  log: NodeLogger,
): Backend {
  const { clusterName: name } = client;
  const { path, create, ...setup } = setupOf(name, options);
  const { store } = setup;
  const resolved = resolveOptions(setup);
  const { createUntil } = resolveDiscovery({ discover: () => [], create, store });
  const environment = systemEnvironment(log, true);
  const service = { name, hasSecret: options.secret !== undefined };
  const lock = new HolderLock(path, service);
  let backups: AutoBackups | undefined;
  const host: SharedStoreHost = {
    ...service,
    path,
    environment: backgroundEnvironment,
    maxInFlight: client.registry.maxInFlight,
    log: log.write,
    lock: () => lock.take(),
    renewOffline: (sessions, ttlMs) => lock.isFrozen && noteRenewal(path, sessions, ttlMs),
    holder: () => readHolder(path),
    lacks: (status) => lacks(resolved, status),
    dial: ({ address, clusterId }, events) =>
      endpointsOf(client, new ClusterPin(clusterId), HANDSHAKE_MS)(address, events),
    async startNode(signal) {
      const downtime = lock.downtime();
      const isRestored = await seedIfEmpty(
        { ...setup, path, backups, createUntil, signal, downtimeMs: downtime.ms },
        environment,
      );
      lock.endDowntime();
      const delay = isRestored ? 'always' : 'once-used';
      const delaysMachines = signOfProduction(process.env) === undefined ? undefined : delay;
      const offlineRenewals = () => notedRenewals(path);
      const hooks = { downtime, offlineRenewals, environment, delaysMachines } as const;
      const { node, server } = await startWithParts(
        { ...setup, signal, isBackground: true },
        { backups, log, hooks },
      );
      const { leases } = server.registry.leaderSide;
      lock.sessionsLeft = () => leases.lastLeft;
      // A script's only call must not find the lock of a dead process.
      for (let left = EXPIRY.polls; left > 0 && !leases.isCurrent && !signal.aborted; left--)
        await pause(EXPIRY.pollMs, backgroundEnvironment, signal);
      return node;
    },
  };
  return {
    mode: 'local',
    description: `shares the data in ${path} with the other processes of this machine`,
    isEphemeral: false,
    stop: { handOverMs: undefined, stopTimeoutMs: resolved.settings.stopTimeoutMs },
    // In a reload that adds a secret, the holder without one is about to end.
    passing: ['wrong-certificate'],
    async open(events) {
      if (options.data === undefined) createInProject(path, log);
      backups = await openBackups(options, resolved, environment);
      return await (backups
        ? openWithBackups(host, events, backups)
        : openSharedStore(host, events));
    },
  };
}

function setupOf(name: string, options: ServiceOptions) {
  // Test runners may load the development server's variables, but must not see its jobs.
  const folder = isTest(process.env) ? `${name}.test` : name;
  const path =
    options.data === undefined ? join(projectData(process.argv[1]), folder) : resolve(options.data);
  const { listen = ANY_PORT, store = storeIn(path), create = true } = options;
  if (store.kind === 'memory') {
    const remedy = 'leave it out. Replicas use memory by default, and tests have testService';
    throw new HoldfastError('invalid-argument', `store: processes cannot share memory: ${remedy}`);
  }
  const settings = { ...SNAPSHOTS, ...options.settings };
  const peers = { [ID]: options.advertise ?? listen };
  return { ...options, path, create, id: ID, clusterName: name, listen, peers, store, settings };
}

/** See `SharedStoreHost.lacks`. */
function lacks(own: ResolvedOptions, { level, machines = [] }: StatusReport): string | undefined {
  if ((level?.level ?? 0) > NEWEST_LEVEL) return `Holdfast ${level?.release}`;
  if (machines.length === 0) return undefined;
  const { known } = emptyRegistry(own).machines;
  const newer = machines.find(({ name, version }) => version > (known.get(name) ?? 0));
  return newer && `version ${newer.version} of the state machine ${newer.name} in \`machines\``;
}

/** Takes a data directory of the command line, or the `path` of an existing `FileLogStore`. */
export function storeIn(data: string): FileLogStore {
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
