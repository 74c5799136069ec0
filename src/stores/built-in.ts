/** The built-in stores by their names. A driver is loaded only when its store is used. */
import { LevelMedium, type LevelMediumOptions } from '../../adapters/level/level-medium.ts';
import { SqliteMedium, type SqliteMediumOptions } from '../../adapters/sqlite/sqlite-medium.ts';
import { HoldfastError } from '../base/index.ts';
import { DRIVERS, type DurableKind } from '../log-store/data-directory.ts';
import {
  BackedLogStore,
  BlockBackend,
  driverFailure,
  FileLogStore,
  storePath,
  type LogStore,
} from '../log-store/index.ts';
import type { StoreLocation } from '../log-store/store-location.ts';

/**
 * Loads the driver of a kind, and returns a function that makes its stores.
 * @throws HoldfastError `wrong-driver`
 */
export async function loadKind(kind: DurableKind): Promise<(path: string) => LogStore> {
  if (kind === 'file') return (path) => new FileLogStore({ path });
  const { name, version } = DRIVERS[kind];
  try {
    // Bundlers do not follow this import, so a program without the driver still builds.
    const driver = await import(/* webpackIgnore: true */ /* @vite-ignore */ name);
    const mediumAt =
      kind === 'sqlite' ? withSqlite(driver.default ?? driver) : withLevel(driver.ClassicLevel);
    return (path) => new BackedLogStore(new BlockBackend(mediumAt(storePath(path, kind))));
  } catch (cause) {
    if (!isMissingModule(cause)) throw driverFailure(name, cause) ?? cause;
    const text =
      `the ${kind} store needs a driver: run \`npm install ${name}@${version}\`. A bundled ` +
      'program needs it beside the bundle: see docs/developers/how-to/swap-the-store.md';
    throw new HoldfastError('wrong-driver', text, { cause });
  }
}

export function isMissingModule(error: unknown): boolean {
  return String(Object(error).code).endsWith('MODULE_NOT_FOUND');
}

export async function storeAt({ kind, path }: StoreLocation): Promise<LogStore> {
  return (await loadKind(kind))(path);
}

function withSqlite(Database: SqliteMediumOptions['Database']) {
  // The driver loads its native part for the first database.
  new Database(':memory:').close();
  return (path: string) => new SqliteMedium({ Database, path, synchronous: 'full' });
}

function withLevel(ClassicLevel: LevelMediumOptions['ClassicLevel']) {
  return (path: string) => new LevelMedium({ ClassicLevel, path, sync: true });
}
