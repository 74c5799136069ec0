/** Calls in the process that has the store, beside a simpler call that does as much. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { calls, exactly, fill, keysUnder, sides, text, VALUE, type Feature } from './feature.ts';

const CYRILLIC = 'абвгдежзийклмнопрстуфхцчшщъыьэюя';

const update: Feature = {
  name: 'update',
  baseline: '`increment`, both of one key',
  size: 10,
  unit: 'at once',
  async prepare(systems, size) {
    const { registry } = await systems.embedded();
    const addOne = (): Promise<unknown> =>
      registry.update('total', (record) => String(Number(record?.text() ?? 0) + 1));
    return sides(size, size, addOne, () => registry.increment('total'));
  },
};

const lockTurns: Feature = {
  name: 'lock-turns',
  baseline: 'one caller that locks and unlocks as often',
  size: 10,
  unit: 'callers',
  async prepare(systems, size) {
    const { registry } = await systems.embedded();
    const cycle = async (): Promise<void> => {
      await registry.lock('report');
      await registry.unlock('report');
    };
    return [() => calls(size, size, cycle), () => calls(size, 1, cycle)];
  },
};

const pastRead: Feature = {
  name: 'past-read',
  baseline: 'a get of the latest revision',
  size: 1_000,
  unit: 'later writes',
  async prepare(systems, size) {
    const { registry } = await systems.embedded();
    const revisions: number[] = [];
    await calls(size, 1_000, async (at) => {
      revisions[at] = (await registry.put('price', String(at))).modRevision;
    });
    const picks = Array.from({ length: 1_000 }, () => randomInt(size));
    const read = async (expected: number, revision = 0): Promise<void> =>
      assert.equal((await registry.get('price', { revision }))?.text(), String(expected));
    const past = (at: number): Promise<void> => read(picks[at]!, revisions[picks[at]!]);
    return sides(picks.length, 1, past, () => read(size - 1));
  },
};

const cyrillicKeys: Feature = {
  name: 'cyrillic-keys',
  baseline: 'gets of ASCII keys with as many bytes',
  size: 5,
  unit: 'letters',
  async prepare(systems, size) {
    const { registry } = await systems.embedded();
    const getterOf = async (word: () => string): Promise<(at: number) => Promise<void>> => {
      const keys = Array.from({ length: 100 }, () => `towns/${word()}`);
      await fill(registry, keys);
      return async (at) => assert.ok(await registry.get(keys[at % keys.length]!));
    };
    const cyrillic = await getterOf(() => text(size, CYRILLIC));
    return sides(5_000, 1, cyrillic, await getterOf(() => text(2 * size)));
  },
};

const mapEntries: Feature = {
  name: 'map-entries',
  baseline: "an array of a `Map`'s values",
  size: 1_000,
  unit: 'entries',
  async prepare(systems, size) {
    const map = await (await systems.embedded()).registry.map('flags');
    const keys = keysUnder('flag', size);
    await calls(size, 1_000, (at) => map.put(keys[at]!, { share: at }));
    const plain = new Map(map.entries().map((entry) => [entry.key, entry]));
    const ours = (): number => exactly(map.entries().length, size);
    return sides(200, 1, ours, () => exactly([...plain.values()].length, size));
  },
};

const table: Feature = {
  name: 'table',
  baseline: '`put` and `delete`',
  size: 200,
  unit: 'entries',
  async prepare(systems, size) {
    const { registry } = await systems.embedded();
    const workers = await registry.table('workers');
    const keys = keysUnder('worker', size);
    const forEach = (call: (key: string) => Promise<unknown>): Promise<number> =>
      calls(size, 100, (at) => call(keys[at]!));
    return [
      async () => {
        await forEach(async (key) => assert.ok((await workers.store(key, VALUE)).stored));
        return await forEach((key) => workers.erase(key));
      },
      async () => {
        await forEach((key) => registry.put(key, VALUE));
        return await forEach((key) => registry.delete(key));
      },
    ];
  },
};

const jobs: Feature = {
  name: 'jobs',
  baseline: 'three puts for each job',
  size: 100,
  unit: 'jobs',
  async prepare(systems, size) {
    const service = await systems.embedded();
    const queue = service.jobs.queue('mails');
    const keys = keysUnder('mail', size);
    let left = 0;
    let ran = Promise.withResolvers<number>();
    const count = (): void => {
      if (--left === 0) ran.resolve(size);
    };
    queue.work(count, { concurrency: 100 });
    const addAndRun = async (): Promise<number> => {
      left = size;
      ran = Promise.withResolvers();
      await calls(size, 100, (at) => queue.add({ to: keys[at], text: VALUE }));
      return await ran.promise;
    };
    const putThrice = (at: number): Promise<number> =>
      calls(3, 1, () => service.registry.put(keys[at]!, { text: VALUE }));
    return [addAndRun, () => calls(size, 100, putThrice)];
  },
};

export const EMBEDDED: readonly Feature[] = [
  update,
  lockTurns,
  pastRead,
  cyrillicKeys,
  mapEntries,
  table,
  jobs,
];
