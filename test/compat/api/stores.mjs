/** Log stores, called as a node calls them, and what `holdfast` offers to those who write one. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import {
  BackedLogStore,
  BlockBackend,
  corruptDataError,
  decodeRecord,
  dumpLog,
  encodeRecord,
  FileLogStore,
  lockDirectory,
  logStoreOn,
  makeDirectory,
  MemoryLogStore,
  syncDirectory,
  dataDirectoryError,
  verifyBlock,
  verifyChunk,
  verifyRecord,
} from 'holdfast';
import { LevelLogStore } from 'holdfast/adapters/level';
import { SqliteLogStore } from 'holdfast/adapters/sqlite';
import { check, deepEqual, equal, finish, has, match, ok, refused, scratch } from '../checks.mjs';

const directory = scratch();
const entry = (index, text = `command ${index}`, term = 1) => ({
  index,
  term,
  time: index * 10,
  type: 'command',
  data: Buffer.from(text),
  recorded: undefined,
});
const membership = {
  clusterId: 'c',
  voters: ['a'],
  outgoing: [],
  learners: [],
  promotable: [],
  members: {
    a: {
      address: '127.0.0.1:24000',
      storeId: 's',
    },
  },
};

const flipped = (bytes) =>
  bytes.map((byte, index) => (index === bytes.length - 1 ? byte ^ 1 : byte));

/** As README's `BlockMedium`: bytes under keys, in memory, with nothing but what it names. */
class MapMedium {
  kind = 'mine';
  mostCleared = 4;
  records = new Map();
  blocks = new Map();
  chunks = new Map();
  open(identity) {
    if (!this.records.has('identity')) this.records.set('identity', identity.slice());
    return [];
  }
  getRecord(name) {
    return this.records.get(name);
  }
  scanBlocks(visit) {
    for (const [first, bytes] of [...this.blocks].toSorted(([x], [y]) => x - y))
      visit(first, bytes);
  }
  readBlock(first) {
    return this.blocks.get(first);
  }
  commit({ records, removed, added }) {
    for (const { name, bytes } of records) this.records.set(name, bytes.slice());
    for (const { from, through, keys } of removed) {
      for (const key of keys) {
        ok(key >= from && key <= through);
        this.blocks.delete(key);
      }
    }
    for (const { first, last, bytes } of added) {
      equal(verifyBlock(first, bytes), last);
      this.blocks.set(first, bytes.slice());
    }
  }
  snapshotIds() {
    return Array.from(new Set(Array.from(this.chunks.keys(), (key) => Number(key.split('.')[0]))));
  }
  putChunk(id, position, bytes) {
    this.chunks.set(`${id}.${position}`, bytes.slice());
  }
  readChunk(id, position) {
    return this.chunks.get(`${id}.${position}`);
  }
  deleteChunks(id) {
    const isOfSnapshot = (key) => key.startsWith(`${id}.`);
    for (const key of Array.from(this.chunks.keys()).filter(isOfSnapshot)) this.chunks.delete(key);
  }
  close() {}
  destroy() {
    for (const map of [this.records, this.blocks, this.chunks]) map.clear();
  }
}
const medium = new MapMedium();

/** With all that a medium may say of itself. */
class MarkedMedium extends MapMedium {
  kind = 'marked';
  detectsLostTail = false;
  copiesChunks = true;
  markPath = join(directory, 'mark');
}
const marked = new MarkedMedium();

/** What the store before it wrote is there, until it is destroyed. */
async function opensAgain(name, next, create) {
  const recovered = await next.open({ newStoreId: 'second' });
  deepEqual(
    [recovered.storeId, recovered.firstIndex, recovered.lastIndex, recovered.lastTime],
    ['first', 3, 5, 50],
  );
  deepEqual(
    recovered.termRuns.map(({ first, term }) => [first, term]),
    [
      [3, 1],
      [5, 2],
    ],
  );
  deepEqual(recovered.snapshot.membership.voters, ['a']);
  if (['sqlite', 'level', 'file'].includes(name))
    await refused('data-in-use', () => create().open({ newStoreId: 'x' }));
  await next[Symbol.asyncDispose]();
  await next.destroy();
  equal((await next.open({ newStoreId: 'third' })).storeId, 'third');
  await next.close();
}

for (const [name, create] of Object.entries({
  memory: () => new MemoryLogStore(),
  sqlite: () => new SqliteLogStore({ path: join(directory, 'log.db') }),
  level: () => new LevelLogStore({ path: join(directory, 'level') }),
  file: () => new FileLogStore({ path: join(directory, 'files') }),
  mine: () => new BackedLogStore(new BlockBackend(medium)),
  marked: () => new BackedLogStore(new BlockBackend(marked)),
})) {
  await check(`${name}: every call of a log store`, async () => {
    const store = create();
    equal(store.kind, name);
    const found = await store.open({ newStoreId: 'first' });
    has(
      found,
      'storeId metadata firstIndex lastIndex lastTime snapshot termRuns ' +
        'membershipEntries repaired',
    );
    deepEqual(
      [found.storeId, found.firstIndex, found.lastIndex, found.snapshot],
      ['first', 1, 0, undefined],
    );
    equal(store.hasData(), false);
    await store.storeMetadata({ term: 1, votedFor: 'a' });
    deepEqual({ ...store.getMetadata() }, { term: 1, votedFor: 'a' });
    equal(await store.storeEntries([1, 2, 3, 4, 5].map((index) => entry(index))), 5);
    await store.write({
      metadata: { term: 2, votedFor: undefined },
      truncateFrom: 5,
      entries: [entry(5, 'five', 2), entry(6, 'six', 2)],
    });
    equal(Buffer.from((await store.getEntry(5)).data).toString(), 'five');
    equal(await store.getEntry(9), undefined);
    deepEqual(
      (await store.slice(2, 4, 1_000_000)).map(({ index }) => index),
      [2, 3, 4],
    );
    equal((await store.slice(2, 4, 1)).length, 1);
    deepEqual(
      [(await store.lastEntry()).index, store.lastIndex(), store.firstIndex(), store.hasData()],
      [6, 6, 1, true],
    );
    const chunks = [Buffer.alloc(400_000, 1), Buffer.alloc(5, 2)];
    await store.saveSnapshot(
      { index: 3, term: 1, time: 30, membership },
      (async function* () {
        yield* chunks;
      })(),
    );
    const snapshot = await store.openSnapshot();
    deepEqual([snapshot.meta.index, snapshot.size], [3, 400_005]);
    deepEqual([...(await snapshot.read(399_999, 3))], [1, 2, 2]);
    await snapshot.close();
    await store.write({ compactThrough: 2 });
    equal(store.firstIndex(), 3);
    await store.deleteRange(6, 6);
    await refused('compacted', () => store.slice(1, 3, 10));
    await refused('invalid-argument', () => store.storeEntries([entry(9)]));
    const dump = await store.dump();
    deepEqual(
      [dump.storeId, dump.metadata.term, dump.snapshot.index, dump.entries.length],
      ['first', 2, 3, 3],
    );
    await refused('data-in-use', () => store.destroy());
    await store.close();
    await refused('closed', () => store.getEntry(3));
    await opensAgain(name, name === 'memory' ? store : create(), create);
  });
}

await check('records of entries', async () => {
  const bytes = encodeRecord(entry(7, 'seven'));
  const back = decodeRecord(bytes);
  deepEqual(
    [back.index, back.term, back.time, back.type, Buffer.from(back.data).toString()],
    [7, 1, 70, 'command', 'seven'],
  );
  const shifted = Buffer.concat([Buffer.alloc(3), bytes]);
  equal(decodeRecord(shifted, 3).index, 7);
  // The record of today, byte by byte: what is on disks.
  equal(
    Buffer.from(bytes).toString('hex'),
    '64f0556c2700000001000000000000001c40000000000000f03f0000000000805140736576656e',
  );
});

await check('damage is found by those who keep blocks', async () => {
  const store = new BackedLogStore(new BlockBackend(medium));
  await store.open({ newStoreId: 'x' });
  await store.storeEntries([entry(1), entry(2)]);
  await store.saveSnapshot(
    { index: 1, term: 1, time: 10, membership },
    (async function* () {
      yield Buffer.from('state');
    })(),
  );
  for (const [name, bytes] of medium.records) verifyRecord(name, bytes);
  const [[first, block]] = medium.blocks;
  equal(verifyBlock(first, block), 2);
  const [[place, chunk]] = medium.chunks;
  const [id, position] = place.split('.').map(Number);
  verifyChunk(id, position, chunk);
  await refused('corrupt-data', async () => verifyBlock(first, flipped(block)));
  await refused('corrupt-data', async () => verifyChunk(id, position, flipped(chunk)));
  await refused('corrupt-data', async () =>
    verifyRecord('metadata', flipped(medium.records.get('identity'))),
  );
  await store.close();
});

await check('a store on six methods, and its dump', async () => {
  const values = new Map();
  const store = logStoreOn({
    open: async () => {},
    keys: async () => [...values.keys()],
    get: async (key) => values.get(key),
    async write(changes) {
      for (const [key, value] of changes) {
        if (value === undefined) values.delete(key);
        else values.set(key, value);
      }
    },
    close: async () => {},
    destroy: async () => values.clear(),
  });
  await refused('data-directory', () => dumpLog(store));
  await store.open({ newStoreId: 'six' });
  await store.storeEntries([entry(1), entry(2)]);
  await store.close();
  const { storeId, entries } = await dumpLog(store);
  deepEqual([storeId, entries.length], ['six', 2]);
  await store.open({ newStoreId: 'unused', readOnly: true });
  await refused('invalid-argument', () => store.storeEntries([entry(3)]));
  await store.close();
});

await check('places and their errors', async () => {
  const deep = join(directory, 'x', 'y', 'z');
  makeDirectory(deep);
  syncDirectory(deep);
  deepEqual(readdirSync(deep), []);
  const lock = await lockDirectory(deep);
  await refused('data-in-use', () => lockDirectory(deep));
  await lock.release();
  await (await lockDirectory(deep)).release();
  const damage = corruptDataError('entry', 'what was found', 7);
  deepEqual([damage.code, damage.cause.record, damage.cause.index], ['corrupt-data', 'entry', 7]);
  match(damage.message, /what was found/);
  equal(dataDirectoryError(deep, new Error('why')).code, 'data-directory');
  await refused('invalid-argument', async () => new SqliteLogStore({ pth: 'x' }));
  await refused('invalid-argument', async () => new LevelLogStore({ pth: 'x' }));
  await refused('invalid-argument', async () => new FileLogStore({ pth: 'x' }));
});
finish();
