import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codecs, type ListOptions } from '../../src/client/index.ts';
import { harness, raisedHarness } from './support/harness.ts';

async function keysOf(records: AsyncIterable<{ readonly key: string }>): Promise<string> {
  let keys = '';
  for await (const { key } of records) keys += key;
  return keys;
}

test('[API-990] `prefix`, `end` and `after` bound a list in both directions', async () => {
  const { time, registry } = harness();
  const keys = ['a', 'b', 'b1', 'b2', 'b3', 'c'];
  for (const key of keys) await time.until(registry.put(key, ''));
  const bounds = ['', 'a', 'b', 'b15', 'b3', 'd'];
  const pairs = bounds.flatMap((end) => bounds.map((after) => ({ end, after })));
  for (const prefix of ['', 'b']) {
    for (const { end, after } of pairs) {
      const range = { prefix, ...(end && { end }) };
      const within = keys.filter((key) => key.startsWith(prefix) && (!end || key < end));
      assert.equal(await time.until(registry.count(range)), within.length);
      for (const descending of [false, true]) {
        const options = { ...range, ...(after && { after }), descending, limit: 2 };
        const wanted = descending
          ? within.filter((key) => !after || key < after).toReversed()
          : within.filter((key) => key > after);
        const { records, more } = await time.until(registry.list(options));
        const found = records.map(({ key }) => key);
        assert.deepEqual(
          [found, more],
          [wanted.slice(0, 2), wanted.length > 2],
          JSON.stringify(options),
        );
      }
    }
  }
});

test('[API-990] `records` pages backwards, also typed and at a past revision', async () => {
  const { time, registry } = harness();
  for (const key of 'abcdefg') await time.until(registry.put(key, new Uint8Array(400_000)));
  const { revision, records: all } = await time.until(
    registry.list({ descending: true, end: 'f' }),
  );
  assert.equal(all.map(({ key }) => key).join(''), 'edcba');
  await time.until(registry.delete('c'));
  await time.until(registry.put('h', ''));
  const backwards = (options: ListOptions): Promise<string> =>
    time.until(keysOf(registry.as(codecs.bytes).records({ ...options, descending: true })));
  assert.equal(await backwards({}), 'hgfedba');
  assert.equal(await backwards({ revision, limit: 5 }), 'gfedc');
  assert.equal(await backwards({ revision, end: 'f' }), 'edcba');
  const end = Buffer.from('f');
  const records = registry.records({ after: 'a', end });
  end.fill('z');
  assert.equal(await time.until(keysOf(records)), 'bde');
});

test('[API-1020] `start` is the lower bound in both directions', async () => {
  const { time, registry } = harness();
  for (const key of ['a', 'b', 'b1', 'b2', 'c']) await time.until(registry.put(key, ''));
  const keys = (options: ListOptions) => time.until(keysOf(registry.records(options)));
  assert.equal(await keys({ start: 'b', end: 'c', descending: true }), 'b2b1b');
  assert.equal(await keys({ start: 'b', after: 'b2', descending: true }), 'b1b');
  assert.equal(await keys({ start: 'b1', after: 'a' }), 'b1b2c');
  assert.equal(await keys({ start: 'b1', after: 'b1' }), 'b2c');
  assert.equal(await keys({ start: 'a', prefix: 'b' }), 'bb1b2');
  assert.equal(await keys({ start: 'c', end: 'b' }), '');
  assert.equal(await time.until(registry.count({ start: 'b1', prefix: 'b' })), 2);
  const start = Buffer.from('c');
  const records = registry.records({ start });
  start.fill('a');
  assert.equal(await time.until(keysOf(records)), 'c');
});

test('[API-1021] a page of keys or locks reports the revision that it read', async () => {
  const { run, registry } = raisedHarness();
  const { modRevision: revision } = await run(registry.put('a', '', { lock: true }));
  await run(registry.put('b', ''));
  assert.equal((await run(registry.list({ revision }))).revision, revision);
  assert.equal((await run(registry.locks({ revision }))).revision, revision);
  assert.equal((await run(registry.list())).revision, revision + 1);
});
