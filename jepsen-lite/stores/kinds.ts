/** The log stores that need no further package, each in a directory of its own. */
import { cpSync } from 'node:fs';
import { HoldfastError } from '../../src/base/index.ts';
import { logStoreOn, type ByteStore, type LogStore } from '../../src/log-store/index.ts';
import { loadStores } from '../real/crash-images/stores.ts';

export interface StoreKind {
  readonly name: string;
  create(this: void, directory: string): LogStore;
  /** Copies what a killed process would leave. */
  copy(from: string, to: string): void;
}

/** It has small segments, and does not sync. */
export async function fileKind(): Promise<StoreKind> {
  const create = await loadStores('file');
  return {
    name: 'the file store',
    create: (directory) => create(directory, 'unsafe'),
    copy: (from, to) => cpSync(from, to, { recursive: true, filter: (path) => !LOCK.test(path) }),
  };
}

const LOCK = /[/\\](lock|owner)[^/\\]*$/;

/** The values and the lock of one `ByteStore`. */
interface Table {
  readonly values: Map<string, Uint8Array>;
  owner?: object | undefined;
}

/** `logStoreOn`, over maps. */
export function bytesKind(): StoreKind {
  const tables = new Map<string, Table>();
  const tableOf = (name: string): Table => tables.getOrInsert(name, { values: new Map() });
  return {
    name: 'logStoreOn',
    create: (directory) => logStoreOn(byteStoreOn(tableOf(directory))),
    copy: (from, to) => void tables.set(to, { values: new Map(tableOf(from).values) }),
  };
}

function byteStoreOn(table: Table): ByteStore {
  const { values } = table;
  const checkFree = (): void => {
    if (table.owner !== undefined) throw new HoldfastError('data-in-use', 'the table is locked');
  };
  const store: ByteStore = {
    async open() {
      checkFree();
      table.owner = store;
    },
    keys: async () => [...values.keys()],
    get: async (key) => values.get(key),
    async write(changes) {
      for (const [key, value] of changes) {
        if (value === undefined) values.delete(key);
        else values.set(key, new Uint8Array(value));
      }
    },
    async close() {
      if (table.owner === store) table.owner = undefined;
    },
    async destroy() {
      checkFree();
      values.clear();
    },
  };
  return store;
}
