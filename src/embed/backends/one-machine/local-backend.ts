/** The backend of a process that shares a store with the others of its machine. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { HoldfastError, type StopPlan } from '../../../base/index.ts';
import { dataDirectoryError, makeDirectory } from '../../../log-store/directory.ts';
import { isFull } from '../../../log-store/errors.ts';
import type { LogStore } from '../../../log-store/index.ts';
import type { NodeLogger } from '../../../node/index.ts';
import { DirectoryStore } from '../../../stores/directory-store.ts';
import { admit } from '../../../stores/start-rule.ts';
import type { LocalSetup } from '../../setup/setup.ts';
import { isInstance, locationLog } from '../../setup/storage.ts';
import type { BackendEvents, OpenBackend } from '../backend.ts';
import { openShared, type Local } from './local-host.ts';
import { lostWrites, reachInstance } from './release-command.ts';
import { RunningProcesses } from './running-processes.ts';

export async function openOneMachine(
  setup: LocalSetup,
  log: NodeLogger,
  events: BackendEvents,
): Promise<OpenBackend> {
  const { command, start, host, storage } = setup;
  const { data: path, givenData, store } = storage;
  const reached = command && (await reachInstance(command, setup.client, log, events));
  if (reached !== undefined) return reached;
  if (command && !start.hasBackups) admit(start, { place: { path, loss: lostWrites(command) } });
  const createFolder = (): void => {
    if (givenData === undefined) createInProject(path);
  };
  createFolder();
  // The tests' directory must not remember the store of the development server.
  const isBorrowed = host.isTest && isInstance(store) && givenData === undefined;
  const stores = isBorrowed
    ? asGiven(store)
    : new DirectoryStore(path, store, start, locationLog(log));
  return await joinOthers({ path, setup, log, createFolder, stores }, events);
}

async function joinOthers(local: Local, events: BackendEvents): Promise<OpenBackend> {
  const processes = new RunningProcesses(local.path, local.setup.storage.store);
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

function asGiven(store: LogStore): Local['stores'] {
  const withoutMoves = { reportPendingMove() {}, hasPendingMove: () => false };
  return { ...withoutMoves, check: async () => {}, prepare: async () => store };
}

function createInProject(path: string): void {
  const ignores = join(path, '..', '.gitignore');
  try {
    makeDirectory(path);
    if (!existsSync(ignores)) writeFileSync(ignores, '*\n');
  } catch (error) {
    const text = `${dataDirectoryError(path, error).message}. HOLDFAST_DATA sets another directory`;
    throw new HoldfastError('data-directory', text, { cause: error });
  }
}
