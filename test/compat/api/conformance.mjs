/** The suite for log stores: it passes what is sound, and fails what is not. */
import { BackedLogStore, MemoryLogStore } from 'holdfast';
import { SqliteLogStore } from 'holdfast/adapters/sqlite';
import { testLogStore } from 'holdfast/conformance';
import { join } from 'node:path';
import { check, equal, finish, ok } from '../checks.mjs';

// For the processes that the suite starts.
export const createMine = (directory) => new SqliteLogStore({ path: join(directory, 'log.db') });

/** A store that forgets its metadata once it is closed. */
class Forgetful extends MemoryLogStore {
  getMetadata() {
    return { term: 0, votedFor: undefined };
  }
}

if (process.argv[1]?.endsWith('/conformance.mjs')) {
  const volatile = [];
  testLogStore({
    test: (name, run) => volatile.push([name, run]),
    create: () => new MemoryLogStore(),
    durable: false,
    long: false,
  });
  const durable = [];
  testLogStore({
    test: (name, run) => durable.push([name, run]),
    create: createMine,
    module: new URL(import.meta.url),
    exportName: 'createMine',
    durable: true,
    systemCalls: false,
    damage: undefined,
    freesSpaceWithinBytes: 512 * 2 ** 20,
  });
  await check('there are cases, and more of them for a durable store', async () => {
    ok(volatile.length > 20, `${volatile.length}`);
    ok(durable.length > volatile.length, `${durable.length}`);
  });
  for (const [name, run] of volatile) await check(`memory: ${name}`, run);
  // Left out: minutes of random work and of kills, which the release's own tests do.
  const quick = durable.filter(([name]) => !/random|100,000 entries|kill in any/i.test(name));
  for (const [name, run] of quick) await check(`sqlite: ${name}`, run);
  await check('a store that forgets is found out', async () => {
    const cases = [];
    testLogStore({
      test: (_, run) => cases.push(run),
      create: () => new Forgetful(),
      durable: false,
    });
    const results = [];
    for (const run of cases.slice(0, 40))
      results.push(
        await run().then(
          () => 'passed',
          () => 'failed',
        ),
      );
    ok(results.includes('failed'));
    equal(new Forgetful() instanceof BackedLogStore, true);
  });
  finish();
}
