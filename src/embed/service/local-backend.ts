/** The backend of a process that shares a store with the others of its machine. */
import { existsSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { HoldfastError, MIB } from '../../base/index.ts';
import type { ConnectSettings } from '../../client/values/settings.ts';
import { dataDirectoryError, makeDirectory } from '../../log-store/directory.ts';
import type { LogStore } from '../../log-store/index.ts';
import { projectData } from '../../log-store/project-data.ts';
import type { NodeLogger } from '../../node/index.ts';
import { resolveOptions } from '../../server/lifecycle/server-options.ts';
import { hostOf, isAnyInterface, parseAddress } from '../../wire/index.ts';
import { containerLaunchers, lacksVolume } from '../container.ts';
import { thisHost, type Host } from '../host.ts';
import { nodeCode } from '../node-loader.ts';
import { resolveDiscovery } from '../replica/options.ts';
import type { ServiceOptions } from './api.ts';
import type { Backend } from './backend.ts';
import { checkLocal, type LocalPlace } from './hosting.ts';
import {
  lostWritesWarning,
  reachInstance,
  releaseCommandOf,
  unreachedError,
} from './release-command.ts';
import { describeData, locationLog, storeForChecks, usableStore } from './store-option.ts';

const ID = 'local';
export const ANY_PORT = '127.0.0.1:0';
/** All processes wait while a new holder replays the log, so that stays short. */
const SNAPSHOTS = { snapshotEveryEntries: 5_000, snapshotEveryBytes: 4 * MIB };

export function asLocal(
  client: ConnectSettings,
  options: ServiceOptions,
  log: NodeLogger,
  isServer: boolean,
): Backend {
  const { clusterName: name } = client;
  const host = thisHost();
  const { path, create, ...setup } = setupOf(name, options, host);
  const store = storeForChecks(options.store);
  const resolved = resolveOptions({ ...setup, store });
  const { createUntil } = resolveDiscovery({ discover: () => [], create, store });
  const disk = host.isTest ? undefined : placeOf(path, options);
  const command = disk?.lacksVolume ? releaseCommandOf(host, options, isServer) : undefined;
  const warning = disk && !command ? checkLocal(host, disk) : undefined;
  if (warning !== undefined) log.write('warn', warning);
  const place = describeData(path, options.store);
  return {
    mode: 'local',
    mayBeClient: command?.endpoint !== undefined,
    description: command?.endpoint
      ? `has no volume, so it uses the instance at ${command.endpoint} if that runs`
      : `shares the data in ${place} with the other processes of this machine`,
    shared: path,
    isEphemeral: false,
    stop: { handOverMs: undefined, stopTimeoutMs: resolved.settings.stopTimeoutMs },
    // In a reload that changes the secret, the holder with the former one is about to end.
    passing: ['wrong-certificate'],
    async open(events) {
      const reached = command && (await reachInstance(command, client, events));
      if (reached !== undefined) return reached;
      if (command && options.backups === undefined) log.write('warn', lostWritesWarning(command));
      const createFolder = (): void => {
        if (options.data === undefined) createInProject(path, options, host, log);
      };
      createFolder();
      const { openLocal, ServiceStore } = await nodeCode.load();
      // The tests' directory must not remember the store of the development server.
      const isBorrowed = host.isTest && store === options.store && options.data === undefined;
      const storeOption = await usableStore(options, log);
      const stores = isBorrowed
        ? asGiven(store)
        : new ServiceStore(path, storeOption, locationLog(options, log));
      const local = { path, createFolder, setup, stores, resolved, createUntil, client, log };
      const ifOwned = command && unreachedError(command);
      const { isProduction } = host;
      return await openLocal({ ...local, storeOption, isProduction, ifOwned }, events);
    },
  };
}

function placeOf(path: string, { store, backups }: ServiceOptions): LocalPlace {
  return {
    path,
    // An instance of a store keeps its data elsewhere.
    lacksVolume: typeof store !== 'object' && lacksVolume(path),
    hasBackups: backups !== undefined,
    isContainer: containerLaunchers() !== undefined,
  };
}

function asGiven(store: LogStore) {
  const withoutMoves = { reportPendingMove() {}, hasPendingMove: () => false };
  return { ...withoutMoves, check: async () => {}, prepare: async () => store };
}

function setupOf(name: string, options: ServiceOptions, { isTest }: Host) {
  // Test runners may load the development server's variables, but must not see its jobs.
  const folder = isTest ? `${name}.test` : name;
  const path =
    options.data === undefined ? join(projectData(process.argv[1]), folder) : resolve(options.data);
  const { listen = ANY_PORT, store, create = true } = options;
  if (Object(store).kind === 'memory') {
    const remedy = 'leave it out. Replicas use memory by default, and tests have testService';
    throw new HoldfastError('invalid-argument', `store: processes cannot share memory: ${remedy}`);
  }
  const settings = { ...SNAPSHOTS, ...options.settings };
  const peers = { [ID]: options.advertise ?? reachableAt(listen) };
  return { ...options, path, create, id: ID, clusterName: name, listen, peers, settings };
}

/** Returns where this machine reaches its own port, which may be open on all addresses. */
function reachableAt(listen: string): string {
  if (!isAnyInterface(hostOf(listen) ?? 'localhost')) return listen;
  return `127.0.0.1:${parseAddress(listen).port}`;
}

function createInProject(
  path: string,
  { backups }: ServiceOptions,
  host: Host,
  log: NodeLogger,
): void {
  const [isNew, ignores] = [!existsSync(path), join(path, '..', '.gitignore')];
  try {
    makeDirectory(path);
    if (!existsSync(ignores)) writeFileSync(ignores, '*\n');
  } catch (error) {
    const text = `${dataDirectoryError(path, error).message}. HOLDFAST_DATA sets another directory`;
    throw new HoldfastError('data-directory', text, { cause: error });
  }
  if (!isNew || backups !== undefined) return;
  if (!host.isProduction && host.server !== 'nitro') return;
  const remedy = 'If a deploy replaces that folder, set HOLDFAST_DATA to one that stays';
  log.write('warn', `this service starts without data, in ${path}. ${remedy}`);
}
