/** Finds out whether a store keeps its data in the directory that it is given. */
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { LogStore } from '../contract.ts';
import type { CreateStore } from './options.ts';
import { Random } from './random.ts';
import { entry, Rig } from './rig.ts';

/** `elsewhere` is a database server, for example. The directory then only names the data. */
export type DataLocation = 'directory' | 'elsewhere';

/** Far more than the lock files and marks that a store on a server may keep in its directory. */
const PROBE_BYTES = 64 * 1024;

/**
 * Stores an entry that does not compress. The data are `elsewhere` if the directory is too small to
 * hold it, but a second store finds it. A store that fails here counts as one in its directory, so
 * that no test is left out for it.
 */
export async function locateData(createStore: CreateStore): Promise<DataLocation> {
  // The rig ends the calls of a driver that never settle.
  const rig = new Rig({ create: createStore });
  const create: CreateStore = (path) => rig.create(path);
  const directory = rig.shared();
  try {
    const data = new Random(9).noise(PROBE_BYTES);
    await whileOpen(create(directory), (store) => store.storeEntries([entry(1, { data })]));
    if (sizeOfFiles(directory) >= PROBE_BYTES / 2) return 'directory';
    const isKept = await whileOpen(create(directory), async (store) => store.lastIndex() === 1);
    await destroyData(create, directory);
    return isKept ? 'elsewhere' : 'directory';
  } catch {
    return 'directory';
  } finally {
    await rig.dispose();
  }
}

/** Deletes the data of a closed store, which removing its directory would leave on a server. */
export async function destroyData(create: CreateStore, directory: string): Promise<void> {
  try {
    await create(directory).destroy();
  } catch {
    // This only tidies up. The cases of `destroy` report its faults.
  }
}

async function whileOpen<T>(store: LogStore, use: (store: LogStore) => Promise<T>): Promise<T> {
  try {
    await store.open({ newStoreId: 'location' });
    return await use(store);
  } finally {
    await store.close();
  }
}

function sizeOfFiles(directory: string): number {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .reduce((sum, one) => sum + lstatSync(join(one.parentPath, one.name)).size, 0);
}
