/** What `copyLogStore` rejects, and what it leaves when it fails. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { SqliteLogStore } from '../../adapters/sqlite/index.ts';
import { backupStore, Holdfast } from '../../src/index.ts';
import {
  assertLog,
  bytesOf,
  chunksOf,
  entries,
  index,
  snapshotMeta,
  term,
} from '../../src/log-store/conformance/rig.ts';
import { copyLogStore, FileLogStore, MemoryLogStore } from '../../src/log-store/index.ts';
import type { LogStore, OpenOptions } from '../../src/log-store/index.ts';
import { systemEnvironment, NodeLogger } from '../../src/node/index.ts';
import { IdleStore, readStoredMember } from '../../src/replica/index.ts';

const directory = mkdtempSync(join(tmpdir(), 'holdfast-copy-'));
after(() => rmSync(directory, { recursive: true, force: true }));

test('[LOG-509] a store that does not exist is not copied, and none is left behind', async () => {
  const to = join(directory, 'to');
  const absent = [
    new SqliteLogStore({ path: join(directory, 'misspelt.db') }),
    new FileLogStore({ path: join(directory, 'misspelt') }),
  ];
  for (const from of absent) {
    await assert.rejects(copyLogStore(from, new FileLogStore({ path: to })), {
      code: 'data-directory',
      message:
        `there is no ${from.kind} store to copy from; check its path. ` +
        'An earlier copy may have deleted it',
    });
  }
  assert.equal(existsSync(to), false);
  const left = readdirSync(directory, { recursive: true });
  assert.deepEqual(
    left.filter((name) => name !== 'misspelt'),
    [],
  );
});

const INCOMPLETE = {
  code: 'corrupt-data',
  message: /is incomplete, .* interrupted: repeat that copy/,
};
const log = (): void => {};
const VOTE = { term: term(3), votedFor: undefined };

/** Like a user's own store, it knows only the first option of `open`. */
class OwnStore extends MemoryLogStore {
  override open({ newStoreId }: OpenOptions) {
    return super.open({ newStoreId });
  }
}

async function source(snapshotIndex?: number): Promise<LogStore> {
  const store = new MemoryLogStore();
  await store.open({ newStoreId: 'source' });
  await store.write({ metadata: VOTE, entries: entries(1, 9) });
  if (snapshotIndex) await store.saveSnapshot(snapshotMeta(snapshotIndex), chunksOf(bytesOf('s')));
  await store.close();
  return store;
}

async function assertCopy(store: LogStore, firstIndex: number): Promise<void> {
  const { storeId, metadata } = await store.open({ newStoreId: 'other' });
  assert.deepEqual([storeId, metadata], ['source', VOTE]);
  await assertLog(store, entries(firstIndex, 9));
  await store.close();
}

async function interruptCopy(to: LogStore): Promise<void> {
  const from = await source(4);
  from.slice = () => Promise.reject(new Error('unreadable'));
  await assert.rejects(copyLogStore(from, to), /unreadable/);
}

for (const Store of [MemoryLogStore, OwnStore]) {
  test(`[LOG-40] whatever opens an incomplete ${Store.name} rejects it`, async () => {
    const store = new Store();
    await interruptCopy(store);
    await assert.rejects(
      Holdfast.start({ id: 'a', listen: '127.0.0.1:1', store, log }),
      INCOMPLETE,
    );
    const environment = systemEnvironment(new NodeLogger({ log }));
    const idle = new IdleStore(store, environment);
    await assert.rejects(readStoredMember(idle, environment), INCOMPLETE);
    await idle.release();
    await assert.rejects(backupStore({ store, file: join(directory, 'never.hfb') }), INCOMPLETE);
    await assert.rejects(copyLogStore(store, new MemoryLogStore()), INCOMPLETE);
  });

  test(`[LOG-40] a copy into a ${Store.name} is repeated from a changed source`, async () => {
    for (const snapshotIndex of [undefined, 2, 4, 7]) {
      const [from, to] = [await source(snapshotIndex), new Store()];
      await interruptCopy(to);
      await copyLogStore(from, to);
      await copyLogStore(from, to);
      await assertCopy(to, (snapshotIndex ?? 0) + 1);
    }
  });
}

test('[LOG-41] a store that was only opened before gets the identity, or is rejected', async () => {
  const [to, stubborn] = [new MemoryLogStore(), new MemoryLogStore()];
  for (const store of [to, stubborn]) {
    await store.open({ newStoreId: 'its own' });
    await store.close();
  }
  await copyLogStore(await source(), to);
  await assertCopy(to, 1);
  stubborn.destroy = () => Promise.resolve();
  await assert.rejects(copyLogStore(await source(), stubborn), /kept its former id/);
});

test('[LOG-41] a store with other data is not overwritten', async () => {
  const to = await source();
  await assert.rejects(copyLogStore(await source(4), to), /has data already/);
  await assertCopy(to, 1);
});

test('[LOG-41] a copy fails, and stays incomplete, if the store loses a write', async () => {
  for (const method of ['write', 'storeMetadata'] as const) {
    const to = new MemoryLogStore();
    to[method] = () => Promise.resolve();
    await assert.rejects(copyLogStore(await source(4), to), /does not return the data/);
    await assert.rejects(copyLogStore(to, new MemoryLogStore()), INCOMPLETE);
  }
});

test('[LOG-40] a restore that release 0.4.0 left incomplete is rejected too', async () => {
  const store = new MemoryLogStore();
  await store.open({ newStoreId: 'restored' });
  const meta = snapshotMeta(0, 0);
  const membership = { ...meta.membership, clusterId: 'unfinished seed' };
  await store.saveSnapshot({ ...meta, membership }, chunksOf());
  await store.close();
  await assert.rejects(copyLogStore(store, new MemoryLogStore()), {
    code: 'corrupt-data',
    message: /is incomplete, .* interrupted: repeat that restore/,
  });
});

test('[LOG-40] a new store whose mark cannot be written does not keep the identity', async () => {
  const to = new OwnStore();
  to.storeMetadata = () => Promise.reject(new Error('the disk is full'));
  await assert.rejects(copyLogStore(await source(), to), /the disk is full/);
  assert.equal((await to.open({ newStoreId: 'another' })).storeId, 'another');
});

test('[LOG-40] a repeated copy first frees the former snapshot', async () => {
  const to = new MemoryLogStore();
  await interruptCopy(to);
  const [from, sizes] = [await source(4), [] as (number | undefined)[]];
  const openSnapshot = from.openSnapshot.bind(from);
  from.openSnapshot = async () => {
    const reader = await to.openSnapshot();
    sizes.push(reader?.size);
    await reader?.close();
    return await openSnapshot();
  };
  await copyLogStore(from, to);
  assert.deepEqual(sizes, [0]);
});

test('[LOG-41] a repeated copy says which store is the later one, if that is certain', async () => {
  const entry = { entries: entries(10, 10) };
  const laterTerm = { metadata: { ...VOTE, term: term(4) } };
  const replaced = { ...laterTerm, truncateFrom: index(8), entries: entries(8, 8, { term: 4 }) };
  const keepTarget = /the node last ran on the target \(memory\): keep that, not the source/;
  const uncertain = /find out whether the node last ran on the source .* or the target/;
  for (const [inSource, inTarget, message] of [
    [{}, entry, keepTarget],
    [{}, replaced, keepTarget],
    [entry, {}, /the target \(memory\) is an older copy/],
    // A node that starts on the stale source by mistake raises its term.
    [laterTerm, entry, uncertain],
    [laterTerm, {}, uncertain],
  ] as const) {
    const [from, to] = [await source(4), new MemoryLogStore()];
    await copyLogStore(from, to);
    for (const store of [from, to]) {
      await store.open({ newStoreId: 'other' });
      await store.write(store === from ? inSource : inTarget);
      await store.close();
    }
    await assert.rejects(copyLogStore(from, to), { code: 'data-directory', message });
  }
});

test('[LOG-41] a failed close does not hide why a copy failed', async () => {
  const from = await source(4);
  from.slice = () => Promise.reject(new Error('unreadable'));
  from.close = () => Promise.reject(new Error('no close'));
  await assert.rejects(copyLogStore(from, new MemoryLogStore()), /unreadable/);
});
