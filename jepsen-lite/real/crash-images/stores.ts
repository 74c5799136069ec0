/** The stores whose recovery is tested, in the form that the child process needs. */
import { BackedLogStore, BlockBackend, type LogStore } from '../../../src/log-store/index.ts';

export type StoreKind = 'sqlite' | 'level' | 'file';

/** `unsafe`: writes are acknowledged before they are synced, which crash images have to reveal. */
export type StoreSafety = 'safe' | 'unsafe';

/** Loads a driver only when its store is asked for, since each is optional. */
export async function loadStores(
  kind: StoreKind,
): Promise<(directory: string, safety: StoreSafety) => LogStore> {
  if (kind === 'sqlite') {
    const { default: Database } = await import('better-sqlite3');
    const { SqliteMedium } = await import('../../../adapters/sqlite/sqlite-medium.ts');
    return (directory, safety) => {
      const synchronous = safety === 'safe' ? 'full' : 'normal';
      // A small checkpoint size makes SQLite's write-ahead log overwrite old frames several times
      // per run.
      const checkpointBytes = 256 * 1024;
      const path = `${directory}/holdfast.db`;
      const medium = new SqliteMedium({ Database, path, synchronous, checkpointBytes });
      return new BackedLogStore(new BlockBackend(medium));
    };
  }
  if (kind === 'file') {
    const { FileMedium } = await import('../../../src/log-store/file/file-medium.ts');
    return (directory, safety) => {
      // Small segments make the store release and reuse them within a run.
      const options = { segmentBytes: 32 * 1024, sync: safety === 'safe' };
      const medium = new FileMedium({ path: `${directory}/log`, ...options });
      return new BackedLogStore(new BlockBackend(medium));
    };
  }
  const { ClassicLevel } = await import('classic-level');
  const { LevelMedium } = await import('../../../adapters/level/level-medium.ts');
  return (directory, safety) => {
    const medium = new LevelMedium({
      ClassicLevel,
      path: `${directory}/level`,
      sync: safety === 'safe',
    });
    return new BackedLogStore(new BlockBackend(medium));
  };
}
