/** A data directory that was copied and put back later, with real stores and connections. */
import assert from 'node:assert/strict';
import { cp, mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { LevelLogStore } from '../../adapters/level/index.ts';
import { SqliteLogStore } from '../../adapters/sqlite/index.ts';
import { Holdfast, type HoldfastNode, type LogStore } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { failure } from './support/failure.ts';

let directory = '';
before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'holdfast-older-'));
});
after(() => rm(directory, { recursive: true }));

const STORES: Readonly<Record<string, (path: string) => LogStore>> = {
  sqlite: (path) => new SqliteLogStore({ path: join(path, 'log.db') }),
  level: (path) => new LevelLogStore({ path }),
};

for (const [kind, createStore] of Object.entries(STORES)) {
  const dataOf = (id: string): string => join(directory, `${kind}-${id}`);
  test(`[NODE-400] an older copy of a member's directory is rejected: ${kind}`, async () => {
    const addresses = await freeAddresses(3);
    const peers = { a: addresses[0]!, b: addresses[1]!, c: addresses[2]! };
    const running = new Set<HoldfastNode>();
    const start = async (id: keyof typeof peers): Promise<HoldfastNode> => {
      await mkdir(dataOf(id), { recursive: true });
      const store = createStore(dataOf(id));
      const node = await Holdfast.start({ id, listen: peers[id], peers, store });
      running.add(node);
      return node;
    };
    try {
      const [a, b, c] = await Promise.all([start('a'), start('b'), start('c')]);
      await a.registry.put('early', 'v');
      await c.stop();
      await cp(dataOf('c'), dataOf('backup'), { recursive: true });
      const present = await start('c');
      await b.stop();
      // Only a and c acknowledge this one.
      await a.registry.put('precious', 'v', { timeout: '1m' });
      await present.stop();
      await rm(dataOf('c'), { recursive: true });
      await rename(dataOf('backup'), dataOf('c'));

      const older = await start('c');
      const why = await older.stopped;
      assert.equal(why?.code, 'corrupt-data');
      assert.match(why.message, /an older copy.*Empty its data directory/);
      await older.stop();
      const again = await failure(start('c'));
      assert.match(again.message, /an older copy/, 'the directory itself says so now');

      await rm(dataOf('c'), { recursive: true });
      await Promise.all([start('b'), start('c')]);
      const found = await a.registry.get('precious', { timeout: '1m' });
      assert.equal(found?.text(), 'v');
    } finally {
      await Promise.all([...running].map((node) => node.stop()));
    }
  });
}
