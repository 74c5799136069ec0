/** Stores of processes that collect garbage all the time. */
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { SqliteLogStore } from '../../adapters/sqlite/index.ts';
import type { OpenOptions, RecoveredLog } from '../../src/log-store/index.ts';

const COLLECT_EVERY_MS = 10;
/** The process that opened the same directory before has collected its garbage by then. */
const OPEN_AFTER_MS = 200;

class LateStore extends SqliteLogStore {
  override async open(options: OpenOptions): Promise<RecoveredLog> {
    await delay(OPEN_AFTER_MS);
    return await super.open(options);
  }
}

let collecting: NodeJS.Timeout | undefined;

/** better-sqlite3 closes a database, and so unlocks it, when its object is collected. */
export function createCollected(directory: string): SqliteLogStore {
  if (collecting === undefined) {
    setFlagsFromString('--expose-gc');
    collecting = setInterval(runInNewContext('gc') as () => void, COLLECT_EVERY_MS).unref();
  }
  return new LateStore({ path: join(directory, 'log.db') });
}

/** Later tests of the same process would otherwise spend most of their time on collections. */
export function stopCollecting(): void {
  clearInterval(collecting);
  collecting = undefined;
}

/** For child processes, which import this module by name. */
export const module: URL = new URL(import.meta.url);
