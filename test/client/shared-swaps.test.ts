/** Updates of one key that wait, and are stored together. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { test } from 'node:test';
import type { HoldfastError, RegistryRecord } from '../../src/client/index.ts';
import { raisedHarness } from './support/harness.ts';

const addOne = (record?: RegistryRecord): number => Number(record?.text() ?? 0) + 1;
const many = <T>(length: number, call: (at: number) => T) =>
  Array.from({ length }, (_, at) => call(at));
const endOf = (call: Promise<RegistryRecord | undefined>) =>
  call.then(
    (record) => record?.text(),
    ({ code, outcome, message }: HoldfastError) => (code ? `${code}, ${outcome}` : message),
  );

function altering(record?: RegistryRecord): never {
  record!.value.fill(57);
  throw new Error('sold out');
}

async function counter() {
  const harness = raisedHarness();
  const first = await harness.run(harness.registry.put('n', '0'));
  const ends = (calls: Promise<RegistryRecord | undefined>[]) =>
    harness.run(Promise.all(calls.map(endOf)));
  return { ...harness, first, ends };
}

test('[API-1040] a burst is one change, and only its last record has that revision', async () => {
  const { registry, run, first } = await counter();
  const records = await run(Promise.all(many(500, () => registry.update('n', addOne))));
  assert.deepEqual(
    records.map((record) => record.text()),
    many(500, (at) => `${at + 1}`),
  );
  const stored = (await run(registry.get('n')))!;
  assert.deepEqual([stored.text(), stored.version], ['500', 2]);
  assert.equal(records.at(-1)!.modRevision, stored.modRevision);
  assert.ok(records.slice(0, -1).every(({ modRevision }) => modRevision === first.modRevision));
});

test('[API-1040] an update that throws, or changes nothing, affects no other', async () => {
  const { registry, ends } = await counter();
  const changes = [addOne, altering, () => undefined, () => '\ud800', addOne];
  assert.deepEqual(await ends(changes.map((change) => registry.update('n', change))), [
    '1',
    'sold out',
    '1',
    'invalid-argument, not-applied',
    '2',
  ]);
});

test('[API-1040] a value that the cluster rejects fails only its own update', async () => {
  const { registry, ends } = await counter();
  const changes = [addOne, addOne, () => new Uint8Array(2 ** 21)];
  assert.deepEqual(await ends(changes.map((change) => registry.update('n', change))), [
    '1',
    '2',
    'too-large, not-applied',
  ]);
});

test('[API-1040] after a conflict all run again, also one that has thrown', async () => {
  const { registry, another, ends } = await counter();
  let attempts = 0;
  const overtaken = async (record?: RegistryRecord) => {
    if (attempts++ === 0) await another().put('n', '10');
    return addOne(record);
  };
  const needsTen = (record?: RegistryRecord) => {
    assert.ok(addOne(record) > 10, 'too little');
    return addOne(record);
  };
  const calls = [overtaken, needsTen, addOne].map((change) => registry.update('n', change));
  assert.deepEqual(await ends(calls), ['11', '12', '13']);
});

test('[API-1040] a slow function delays no earlier update, and runs once', async () => {
  const { registry, time, ends } = await counter();
  const slow = Promise.withResolvers<void>();
  let attempts = 0;
  const first = registry.update('n', addOne);
  const second = registry.update('n', async (record) => {
    attempts++;
    await slow.promise;
    return addOne(record);
  });
  assert.deepEqual(await ends([first]), ['1']);
  await time.advance(1_000);
  slow.resolve();
  assert.deepEqual([await ends([second]), attempts], [['2'], 1]);
});

test('[API-1040] all share an unknown outcome, and none is repeated', async () => {
  const { registry, cluster, run, ends } = await counter();
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
  const results = await ends(many(3, () => registry.update('n', addOne)));
  assert.deepEqual(
    results,
    many(3, () => 'timeout, unknown'),
  );
  cluster.fateOf = () => ({ type: 'served' });
  for (const respond of cluster.held.splice(0)) respond();
  assert.match((await run(registry.get('n')))!.text(), /^[03]$/);
});

test('[API-1040] an abort during the swap leaves the outcome of each unknown', async () => {
  const { registry, cluster, time, ends } = await counter();
  const stop = new AbortController();
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
  time.setTimer(1_000, () => stop.abort());
  const calls = many(3, () => registry.update('n', addOne, { signal: stop.signal }));
  assert.deepEqual(
    await ends(calls),
    many(3, () => 'aborted, unknown'),
  );
});

test("[API-1040] an update in another session does not write with the holder's", async () => {
  const { registry, run, ends } = await counter();
  const { session } = await run(registry.acquire('n'));
  const calls = [registry.update('n', addOne, { session }), registry.update('n', addOne)];
  assert.deepEqual(await ends(calls), ['1', 'locked, not-applied']);
});

test('[API-1040] each function runs in the async context of its caller', async () => {
  const { registry, ends } = await counter();
  const tenant = new AsyncLocalStorage<string>();
  const call = () => registry.update('n', () => tenant.getStore());
  const names = ['a', 'b', 'c'];
  assert.deepEqual(await ends(names.map((name) => tenant.run(name, call))), names);
});

test('[API-1040] of several saves with one revision, only the first succeeds', async () => {
  const { registry, time, run, ends } = await counter();
  for (const functionMs of [0, 100]) {
    const { modRevision } = (await run(registry.get('n')))!;
    const save = (text: string) => async (record?: RegistryRecord) => {
      if (text !== 'a') await new Promise<void>((resolve) => time.setTimer(functionMs, resolve));
      if (record!.modRevision !== modRevision) throw new Error('conflict');
      return text;
    };
    const calls = ['a', 'b', 'c'].map((text) => registry.update('n', save(text)));
    assert.deepEqual(await ends(calls), ['a', 'conflict', 'conflict']);
  }
});

test('[API-1040] a function that reads its key from the registry loses no update', async () => {
  const { registry, ends } = await counter();
  const reads = [
    () => registry.get('n'),
    async () => (await registry.list({ prefix: 'n' })).records[0],
  ];
  const calls = many(6, (at) => registry.update('n', async () => addOne(await reads[at % 2]!())));
  assert.deepEqual(await ends(calls), ['1', '2', '3', '4', '5', '6']);
});

test('[API-1040] updates with their own signals share a swap, and abort alone', async () => {
  const { registry, cluster, time, ends } = await counter();
  const stops = many(3, () => new AbortController());
  cluster.fateOf = ({ type }) => ({ type: type === 'propose' ? 'held' : 'served' });
  const calls = stops.map(({ signal }) => endOf(registry.update('n', addOne, { signal })));
  await time.advance(100);
  for (const stop of stops.slice(0, 2)) stop.abort();
  assert.deepEqual(
    await Promise.all(calls.slice(0, 2)),
    many(2, () => 'aborted, unknown'),
  );
  cluster.fateOf = () => ({ type: 'served' });
  for (const respond of cluster.held.splice(0)) respond();
  await time.advance(100);
  assert.deepEqual([await calls[2], await ends([registry.get('n')])], ['3', ['3']]);
});

test('[API-1040] updates that have little time left still share a swap', async () => {
  const { registry, cluster, time, first, run, ends } = await counter();
  cluster.fateOf = ({ type }) => ({ type: type === 'query' ? 'held' : 'served' });
  const update = () => registry.update('n', addOne, { timeout: '1s' });
  const late = many(3, update);
  await time.advance(700);
  const fresh = update();
  cluster.fateOf = () => ({ type: 'served' });
  for (const respond of cluster.held.splice(0)) respond();
  assert.deepEqual(await ends([...late, fresh]), ['1', '2', '3', '4']);
  assert.equal((await run(registry.get('n')))?.version, first.version + 2);
});
