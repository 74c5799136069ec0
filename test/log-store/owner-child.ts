/**
 * A process that owns a store, as if it ran in a container with a network of its own: other
 * processes do not see the name that it claims. It carries out the commands on its standard input
 * and prints the outcome of each.
 *
 * Arguments: the name of a function in `stores.ts`, and the directory.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import net from 'node:net';
import { createInterface } from 'node:readline';
import { DiskThread } from '../../src/log-store/disk-thread.ts';
import type { LogStore } from '../../src/log-store/index.ts';

const [exportName = '', directory = ''] = process.argv.slice(2);
const network = `net:[${process.pid}]`;
/** The next write of a file waits that long before it begins. */
let delayMs = 0;

interface Patched {
  readlinkSync: (path: string) => string;
  write: (...rest: unknown[]) => void;
}

const files = fs as unknown as Patched;
const { readlinkSync, write } = files;
files.readlinkSync = (path) => (path === '/proc/self/ns/net' ? network : readlinkSync(path));
files.write = (...rest) => {
  const waitMs = delayMs;
  delayMs = 0;
  if (waitMs === 0) return write(...rest);
  console.log('writing');
  setTimeout(() => write(...rest), waitMs);
};
// A disk thread would miss that delay.
Object.defineProperty(DiskThread.prototype, 'isReady', { get: () => false });
const server = net.Server.prototype as unknown as {
  listen: (options: { path: string }) => unknown;
};
const { listen } = server;
server.listen = function elsewhere(options) {
  // The length of the name stays the same.
  const path = options.path.replace('holdfast', String(process.pid).padStart(8, '0'));
  return listen.call(this, { ...options, path });
};
syncBuiltinESMExports();

const stores = (await import('./stores.ts')) as unknown as Record<
  string,
  (directory: string) => LogStore
>;
const { entry } = await import('../../src/log-store/conformance/rig.ts');
const store = stores[exportName]!(directory);

async function carryOut(line: string): Promise<string> {
  const [what = '', index, term] = line.split(' ');
  switch (what) {
    case 'open':
      await store.open({ newStoreId: 'a store' });
      return `opened at ${store.lastIndex()}`;
    case 'write':
      await store.storeEntries([entry(Number(index), { term: Number(term) })]);
      return `wrote ${index}`;
    case 'hesitate':
      delayMs = Number(index);
      return 'hesitates';
    case 'replace':
      await store.write({ truncateFrom: 1 as never, entries: [entry(1, { term: Number(term) })] });
      for (let at = 2; at <= Number(index); at++) {
        await store.storeEntries([entry(at, { term: Number(term), data: new Uint8Array(1_000) })]);
      }
      return `replaced ${index}`;
    case 'term':
      return `term ${(await store.getEntry(Number(index) as never))?.term}`;
    case 'spawn':
      process.getBuiltinModule('node:child_process').spawn('sleep', ['20'], { stdio: 'inherit' });
      return 'spawned';
    default:
      await store.close();
      return 'closed';
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const said = carryOut(line).catch((error: { code?: string }) => `refused: ${error.code}`);
  console.log(await said);
}
process.exit();
