/** Finds out what `start-rule.ts` asks about a data directory and a store. */
import { existsSync } from 'node:fs';
import { dirname, isAbsolute, sep } from 'node:path';
import { messageOf } from '../../base/index.ts';
import { locationOf, type StoreLocation } from '../../log-store/store-location.ts';
import type { NodeLogger } from '../../node/index.ts';
import { currentStore, hasFiles, viewDirectory } from '../../stores/directory-view.ts';
import type { Place } from '../../stores/start-rule.ts';
import { readUse, writeMark, type Use } from '../../stores/use-mark.ts';
import { unmountedAround } from './container.ts';
import type { NodeSetup } from './setup.ts';
import { isInstance, type Storage } from './storage.ts';

/** @param given the path as the program has given it, if it has */
export function placeAt(path: string, given: string | undefined): Place {
  const hasStore = currentStore(viewDirectory(path)) !== undefined;
  if (given === undefined || !isAbsolute(given)) {
    // A script without production's variables may have made the folder in a new release.
    const isOfOthers = readUse({ path })?.isOfProduction === false;
    return { path, isNewAndWanders: !hasStore || isOfOthers };
  }
  if (hasStore) return { path };
  const parent = dirname(path);
  return {
    path,
    missingVolume: unmountedAround(path) ?? (existsSync(parent) ? undefined : parent),
  };
}

/** The mark beside a store that has lost its files says nothing. */
export function usesOf(storage: Storage): Use[] {
  const instance = instanceOutside(storage);
  const ofFolder = storage.data === undefined ? undefined : readUse({ path: storage.data });
  const ofStore = instance && hasFiles(instance) ? readUse(instance) : undefined;
  return [ofFolder, ofStore].filter((use) => use !== undefined);
}

/**
 * A failure is only logged: the data are safe, and a full disk must not prevent the start.
 * @param hasServed whether a node has run there before, perhaps without leaving a mark
 */
export function markUse({ start, storage }: NodeSetup, log: NodeLogger, hasServed = false): void {
  const isOfProduction = start.stage === 'production' || (hasServed ? undefined : false);
  const mark = { service: start.service, isOfProduction };
  // Several nodes turn backups off in a rolling deploy, and only a service can consent to that.
  const hasBackups = start.hasBackups === true && !start.isReplica && start.service !== undefined;
  const instance = instanceOutside(storage);
  try {
    if (storage.data !== undefined) writeMark({ path: storage.data }, { ...mark, hasBackups });
    // A test with this instance has another data directory.
    if (instance !== undefined && isOfProduction) writeMark(instance, mark);
  } catch (error) {
    log.write('warn', `cannot record who uses these data: ${messageOf(error)}`);
  }
}

export function instanceOutside({ data, store }: Storage): StoreLocation | undefined {
  const location = isInstance(store) ? locationOf(store) : undefined;
  const isInside = data !== undefined && `${location?.path}${sep}`.startsWith(data + sep);
  return isInside ? undefined : location;
}
