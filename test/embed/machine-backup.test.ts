/** Backups of a state machine that replaces the registry. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { test, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { restoreForReplica } from '../../src/embed/restore.ts';
import { backupStore, Holdfast, inspectBackup, MemoryLogStore } from '../../src/index.ts';
import { restoreBackup, saveBackup } from '../../src/index.ts';
import type { BackupSource, SnapshotContext } from '../../src/index.ts';
import { freeAddresses } from '../support/ports.ts';
import { until } from '../support/until.ts';
import { add, Counter, countOn, folderFor, ResumingCounter } from './support/sqlite-counter.ts';
import { startNode, StoreWithoutSnapshot } from './support/sqlite-counter.ts';

const log = (): void => undefined;
const fileFor = (t: TestContext): string => join(folderFor(t), 'backup.hfb');

async function restored(t: TestContext, file: BackupSource, stateMachine = new Counter()) {
  const [a = ''] = await freeAddresses(1);
  const [store, peers] = [new MemoryLogStore(), { a }];
  await restoreBackup({ file, store, id: 'a', peers });
  return await startNode(t, { store, peers, stateMachine });
}

async function backupOf(t: TestContext, count: number, stateMachine = new Counter()) {
  const [node, file] = [await startNode(t, { stateMachine }), fileFor(t)];
  await add(node, count);
  await saveBackup(node.backup(), file);
  await node.stop();
  return file;
}

test('[OWN-36] a backup holds one moment, and is restored over a later database', async (t) => {
  const stateMachine = new ResumingCounter();
  const node = await startNode(t, { stateMachine });
  await add(node, 10);
  const chunks: Uint8Array[] = [];
  for await (const chunk of node.backup()) {
    chunks.push(chunk);
    await add(node, 1);
  }
  await node.stop();
  const report = await inspectBackup(Readable.from(chunks));
  assert.deepEqual([report.node, report.clusterId], ['a', node.status().clusterId]);
  const packed = Readable.from([gzipSync(Buffer.concat(chunks))]);
  const next = await restored(t, packed, new ResumingCounter(stateMachine.db));
  await add(next, 1);
  assert.equal(await countOn(next), 11);
});

test('[OWN-36] a restored cluster has the machine version of its backup', async (t) => {
  const versions: number[] = [];
  class Versioned extends Counter {
    readonly version = 3;
    override restore(chunks: AsyncIterable<Uint8Array>, context?: SnapshotContext) {
      versions.push(context!.version);
      return super.restore(chunks, context);
    }
  }
  const file = await backupOf(t, 2, new Versioned());
  assert.equal(await countOn(await restored(t, file, new Versioned())), 2);
  assert.deepEqual(versions, [3]);
  await assert.rejects(restored(t, file), { code: 'wrong-version' });
});

test('[OWN-36] a backup that fails, is aborted or loses its node leaves no file', async (t) => {
  class Fragile extends Counter {
    override async *snapshot(): AsyncGenerator<Uint8Array> {
      yield this.query();
      if (this.count === 1) throw new Error('no more');
    }
  }
  const [node, file] = [await startNode(t, { stateMachine: new Fragile() }), fileFor(t)];
  await add(node, 1);
  await assert.rejects(saveBackup(node.backup(), file), { code: 'internal', message: /no more/ });
  await add(node, 1);
  const abort = new AbortController();
  const backup = node.backup({ signal: abort.signal });
  const onProgress = (): void => abort.abort();
  await assert.rejects(saveBackup(backup, file, { onProgress }), { code: 'aborted' });
  const stopping = node.backup()[Symbol.asyncIterator]();
  await stopping.next();
  await node.stop();
  await assert.rejects(stopping.next(), { code: 'stopped' });
  assert.equal(existsSync(file), false);
});

test('[OWN-36] a damaged backup, or one for replicas, changes no store', async (t) => {
  const [file, store] = [await backupOf(t, 5), new MemoryLogStore()];
  const target = { file, store, id: 'a', peers: { a: '127.0.0.1:7400' } };
  await assert.rejects(restoreForReplica(target), /holds a state machine of your own/);
  writeFileSync(file, readFileSync(file).subarray(0, -1));
  await assert.rejects(restoreBackup(target), { code: 'corrupt-data' });
  await store.open({ newStoreId: 'new' });
  assert.equal(store.hasData(), false);
});

for (const Store of [MemoryLogStore, StoreWithoutSnapshot]) {
  test(`[OWN-37] backupStore needs the machine of a ${Store.name}`, async (t) => {
    const [store, file] = [new Store(), fileFor(t)];
    const node = await startNode(t, { store, stateMachine: new Counter() });
    await add(node, 99);
    await assert.rejects(node.propose(Buffer.from('other')), { code: 'invalid-command' });
    await add(node, 1);
    await node.stop();
    await assert.rejects(backupStore({ store, file, log }), {
      code: 'configuration-mismatch',
      message: /the option `stateMachine`/,
    });
    assert.equal(existsSync(file), false);
    await backupStore({ store, file, log, stateMachine: new Counter() });
    assert.equal(await countOn(await restored(t, file)), 100);
  });

  test(`[OWN-37] backupStore takes no machine for a registry in a ${Store.name}`, async (t) => {
    const [store, file] = [new Store(), fileFor(t)];
    await using node = await Holdfast.start({ id: 'a', listen: '127.0.0.1:0', store, log });
    await node.registry.put('key', 'value');
    await node.saveSnapshot();
    await node.stop();
    await assert.rejects(backupStore({ store, file, log, stateMachine: new Counter() }), {
      code: 'configuration-mismatch',
      message: /holds a registry/,
    });
    await backupStore({ store, file, log });
    assert.equal((await inspectBackup(file)).keys, 1);
  });
}

test('[OWN-37] backupStore rejects a used machine, and options that it would ignore', async (t) => {
  const [store, file, used] = [new MemoryLogStore(), fileFor(t), new ResumingCounter()];
  const node = await startNode(t, { store, stateMachine: used });
  await add(node, 1);
  await until('it has counted', () => used.count === 1);
  await node.stop();
  for (const [options, message] of [
    [{ stateMachine: used }, /give a new one/],
    [{ stateMachine: new Counter(), machines: {} }, /give only one/],
    [{ stateMachine: {} }, /method is missing/],
    [{ statemachine: new Counter() }, /statemachine/],
  ] as const) {
    const backup = backupStore({ store, file, log, ...(options as object) });
    await assert.rejects(backup, { code: 'invalid-argument', message });
  }
});
