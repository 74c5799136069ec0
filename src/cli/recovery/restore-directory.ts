/** Restores a backup into a data directory, or into one that then replaces the data directory. */
import { randomUUID } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { HoldfastError } from '../../base/index.ts';
import { rename } from '../../system/rename.ts';
import type { Circumstances } from '../../embed/restore.ts';
import type { BackupSource, LogStore, RestoredBackup } from '../../index.ts';
import {
  isPartOfStore,
  isRecoveryCutOff,
  isSystemFile,
  recoveryPaths,
  SERVICE_FILES,
} from '../../log-store/data-directory.ts';
import { syncDirectory } from '../../log-store/directory.ts';
import { numberOption } from '../context.ts';
import { isLockFile } from '../../log-store/lock/data-lock.ts';
import { readPasswordList } from '../logins/password-list.ts';
import { parsePeers } from '../peers.ts';
import { durableKind, storeIn, storeKindsIn, type DurableKind } from '../store-choice.ts';

export interface RestoreFlags {
  readonly id: string;
  readonly peers: string;
  readonly data: string;
  readonly store?: string;
  readonly bumpRevision?: string;
  readonly cluster?: string;
  readonly passwords?: string;
  readonly circumstances?: Circumstances;
}

/**
 * Restores into a directory that is absent or empty, or holds only an incomplete store. The store
 * is filled where it belongs, so that a node finds the mark of an interrupted restore.
 */
export async function restoreInto(
  file: BackupSource,
  flags: RestoreFlags,
): Promise<RestoredBackup> {
  const { id, cluster, bumpRevision, passwords, circumstances } = flags;
  const data = resolve(flags.data);
  const kind = durableKind(flags.store, data);
  if (hasOtherFiles(data, kind)) throw notEmpty(flags.data);
  const options = {
    file,
    id,
    peers: parsePeers(flags.peers),
    ...(passwords === undefined ? {} : { passwords: await readPasswordList(passwords) }),
    ...(cluster === undefined ? {} : { clusterName: cluster }),
    ...(bumpRevision === undefined
      ? {}
      : { bumpRevision: numberOption('--bump-revision', bumpRevision) }),
  };
  const { restore } = await import('../../embed/restore.ts');
  const store = await storeIn(kind, data);
  const hadStore = storeKindsIn(data).length > 0;
  const restored = await restore({ ...options, store }, circumstances).catch(
    async (error: unknown) => {
      const code = error instanceof HoldfastError ? error.code : undefined;
      // These codes are also those of a backup that cannot be read.
      const mayBeOfStore = hadStore && (code === 'corrupt-data' || code === 'wrong-version');
      if (code === 'data-in-use' || (mayBeOfStore && !(await opens(store)))) {
        throw notEmpty(flags.data);
      }
      if (code !== 'configuration-mismatch') throw error;
      throw notEmpty(flags.data, ', or, if an earlier restore filled it, start its node');
    },
  );
  if (storeKindsIn(data).every((one) => one === kind)) return restored;
  await store.destroy();
  throw notEmpty(flags.data, '. Nothing was restored, since a node started there meanwhile');
}

async function opens(store: LogStore): Promise<boolean> {
  const { whileOpen } = await import('../../log-store/fill/fill-store.ts');
  const { markOf } = await import('../../log-store/fill/incomplete.ts');
  const options = { newStoreId: randomUUID(), newMetadata: markOf('restore') };
  return await whileOpen(store, options, async () => true).catch(() => false);
}

function hasOtherFiles(data: string, kind: DurableKind): boolean {
  if (!existsSync(data)) return false;
  try {
    return readdirSync(data).some(
      (name) =>
        !isPartOfStore(name, kind) &&
        !isLockFile(name) &&
        !isSystemFile(name) &&
        name !== SERVICE_FILES.record,
    );
  } catch {
    return true;
  }
}

function notEmpty(shown: string, more = ''): HoldfastError {
  const text = `'${shown}' is not an empty directory: restore into another with --data${more}`;
  return new HoldfastError('data-directory', text);
}

/**
 * Restores into a directory beside the data directory, and renames it once it is complete, after
 * `moveAway` has moved the data directory to the `kept` path. After an error the data directory is
 * moved back. No node starts between the two renames: see `isRecoveryCutOff`.
 *
 * @throws HoldfastError `data-directory` if a node created another store there meanwhile
 */
export async function restoreAndReplace(
  file: string,
  flags: RestoreFlags,
  moveAway: () => Promise<unknown>,
): Promise<void> {
  const data = resolve(flags.data);
  const { staging, kept } = recoveryPaths(data);
  await rm(staging, { recursive: true, force: true });
  try {
    await restoreInto(file, { ...flags, data: staging });
    await moveAway();
    syncDirectory(dirname(data));
    await rename(staging, data);
  } catch (error) {
    if (hasNewContent(error) && existsSync(kept)) throw startedMeanwhile(data, kept);
    await undoCutOffRecovery(data);
    await rm(staging, { recursive: true, force: true });
    throw error;
  }
  syncDirectory(dirname(data));
}

/** Moves a data directory back that an interrupted recovery has moved away and not replaced. */
export async function undoCutOffRecovery(data: string): Promise<void> {
  if (!isRecoveryCutOff(data)) return;
  const { kept } = recoveryPaths(data);
  await rename(kept, data).catch((error: unknown) => {
    throw hasNewContent(error) ? startedMeanwhile(data, kept) : error;
  });
  syncDirectory(dirname(resolve(data)));
}

function hasNewContent(error: unknown): boolean {
  return CONTENT_CODES.has(Object(error).code);
}

const CONTENT_CODES: ReadonlySet<unknown> = new Set(['ENOTEMPTY', 'EEXIST']);

/**
 * Returns the error for a node that recreated the data directory during the recovery. That happens
 * when a supervisor keeps restarting the node.
 */
function startedMeanwhile(data: string, kept: string): HoldfastError {
  const steps = `delete ${data}, move ${kept} (the old data) back to its place, and try again`;
  const remedy = `stop the node and its supervisor, ${steps}`;
  return new HoldfastError('data-directory', `a node was started on ${data} meanwhile: ${remedy}`);
}
