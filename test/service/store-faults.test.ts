/** A move between stores is killed, or runs out of space. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import fs, { cpSync, readdirSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { storeKindsIn } from '../../src/log-store/data-directory.ts';
import { FileLogStore } from '../../src/log-store/index.ts';
import { thirdOf } from '../support/thirds.ts';
import { Directory, TOUR } from './stores/directory.ts';

const MOVER = resolve('test/service/stores/mover.mjs');
const RUN = { encoding: 'utf8', timeout: 120_000 } as const;

function assertClean(data: string): void {
  assert.equal(storeKindsIn(data).length, 1);
  assert.doesNotMatch(readdirSync(data).join(), /(changing|former|unused)-store/);
}

for (const [at, to] of thirdOf([...TOUR.slice(0, 6).entries()])) {
  const from = TOUR.at(at - 1)!;

  test(`[SWAP-3] a move from ${from} to ${to} is killed at each step`, async (t) => {
    const shop = new Directory(t);
    await shop.write(from);
    const seen = new Set<string>();
    for (let step = 0; ; step++) {
      const killed = join(shop.root, String(step));
      cpSync(shop.data, killed, { recursive: true });
      const run = spawnSync(process.execPath, [MOVER, killed, to, String(step)], RUN);
      if (run.status === 0) break;
      assert.equal(run.signal, 'SIGKILL', run.stderr);
      seen.add(storeKindsIn(killed).toSorted().join());
      for (const named of [from, to, undefined]) {
        const data = `${killed}-${named}`;
        cpSync(killed, data, { recursive: true });
        const kind = await shop.kindFor(shop.process(named, data));
        if (named !== undefined) assert.equal(kind, named);
        assertClean(data);
      }
    }
    assert.deepEqual([...seen], [from, [from, to].toSorted().join(), to]);
    assert.doesNotMatch(shop.log(), /^(warn|error)/m);
  });

  test(`[SWAP-3] a move from ${from} to ${to} lacks space, at once or later`, async (t) => {
    const shop = new Directory(t);
    await shop.write(from, randomBytes(1_500_000).toString('hex'));
    shop.log();
    t.mock.method(fs, 'statfsSync', () => ({ blocks: 9_000, bsize: 1_000, bavail: 2_000 }));
    syncBuiltinESMExports();
    const kind = await shop.kindFor(shop.process(to)).finally(() => {
      t.mock.restoreAll();
      syncBuiltinESMExports();
    });
    assert.equal(kind, from);
    assert.match(shop.log(), /^error: .* needs 4.\d MB in ROOT.data, and 2.0 MB are free/);

    const limited = ['-c', 'ulimit -f 2000 && exec "$@"', '-', process.execPath];
    const { stdout, stderr } = spawnSync('bash', [...limited, MOVER, shop.data, to], RUN);
    assert.match(stdout, new RegExp(`^error the move .* failed.*\\nuses ${from}`), stdout + stderr);
    assertClean(shop.data);
    assert.equal(await shop.kindFor(shop.process(to)), to);
  });
}

test("[SWAP-3] a move from an instance's path is killed at each step", async (t) => {
  for (let step = 0; ; step++) {
    const shop = new Directory(t);
    const instance = new FileLogStore({ path: join(shop.root, 'own') });
    await shop.write(instance);
    const run = spawnSync(process.execPath, [MOVER, shop.data, 'level', String(step)], RUN);
    await shop.kindFor(shop.process(instance));
    assert.equal(await shop.kindFor(shop.process('level')), 'level');
    assertClean(shop.data);
    if (run.status === 0) return assert.ok(step > 5);
    assert.equal(run.signal, 'SIGKILL', run.stderr);
  }
});
