/** Plain calls of keys, transactions, watches and maps do what they say, through every handle. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { branches, codecs, compare, op } from '../../src/index.ts';
import type { Registry } from '../../src/index.ts';
import { HANDLES, type Cleanup, type Handle } from './support/handles.ts';

/** Four such values fill a response. */
const LARGE = 'x'.repeat(250_000);
const NAMES = Array.from('abcdefghij');

function rejection(message: RegExp, code = 'invalid-argument'): object {
  return { code, message };
}

function times<T>(count: number, call: (i: number) => Promise<T>): Promise<T[]> {
  return Promise.all(Array.from({ length: count }, (_, i) => call(i)));
}

function lastLetters(records: readonly { readonly key: string }[]): string {
  return records.map(({ key }) => key.at(-1)).join('');
}

async function fill(registry: Registry, prefix: string): Promise<void> {
  for (const name of NAMES) await registry.put(prefix + name, LARGE);
}

/** Fails instead of waiting for ever. */
async function first<T>(items: AsyncIterable<T> & { close(): Promise<void> }): Promise<T> {
  const timer = setTimeout(() => void items.close(), 5_000);
  try {
    for await (const item of items) return item;
    return assert.fail('no event arrived');
  } finally {
    clearTimeout(timer);
  }
}

const RULES: Record<string, (handle: Handle) => Promise<void>> = {
  async '[API-1030] a transaction with a dropped builder writes nothing'({ registry }) {
    const put = op.put('dropped', '');
    const loop = registry.txn();
    void loop.then(put);
    await assert.rejects(loop.commit(), rejection(/result of then\(\)/));
    const unguarded = registry.txn();
    void unguarded.if(compare.exists('dropped'));
    await assert.rejects(unguarded.then(put).commit(), rejection(/result of if\(\)/));
    const inner = branches().then(put);
    const outer = registry.txn().then(op.txn(inner));
    void inner.else(put);
    await assert.rejects(outer.commit(), rejection(/result of else\(\)/));
    assert.equal(await registry.get('dropped'), undefined);
  },

  async '[API-1030] builders can be used again'({ registry }) {
    const guarded = registry.txn().if(compare.absent('closed'));
    await Promise.all([1, 2].map((by) => guarded.then(op.increment('used', by)).commit()));
    const inner = branches().if(compare.absent('closed'));
    const nested = ['used', 'other'].map((key) => op.txn(inner.then(op.increment(key))));
    await guarded.then(...nested).commit();
    assert.equal((await registry.get('used'))?.text(), '4');
  },

  async '[API-1034] numbers compare as numbers, and text as text'({ registry }) {
    const value = compare.value('balance');
    const conditions = [value.greaterThan(39), value.lessThan(-2.5), value.greaterThan('39')];
    const verdicts = (): Promise<boolean[]> =>
      Promise.all(conditions.map(async (one) => (await registry.txn().if(one).commit()).succeeded));
    assert.deepEqual(await verdicts(), [false, false, false]);
    await registry.increment('balance', 9);
    assert.deepEqual(await verdicts(), [false, false, true]);
    await registry.put('balance', 100);
    assert.deepEqual(await verdicts(), [true, false, false]);
    await registry.put('balance', -10);
    assert.deepEqual(await verdicts(), [false, true, false]);
    await registry.put('balance', 99.5);
    for (const keys of ['balance', { prefix: 'bal' }]) {
      const txn = registry.txn().if(compare.value(keys).greaterThan(39)).else(op.delete('balance'));
      await assert.rejects(txn.commit(), rejection(/no whole number/));
    }
    assert.equal((await registry.txn().if(value.equals(99.5)).commit()).succeeded, true);
  },

  async '[API-1035] numbers sort as numbers, before other values'({ registry }) {
    const values = ['b', '100', '-3', '1.5', '9', '-20', '009', '1e-7'];
    await times(values.length, (i) => registry.put(`sorted/${i}`, values[i]!));
    const options = { prefix: 'sorted/', sortBy: 'value' } as const;
    assert.equal(lastLetters((await registry.list(options)).records), '52734610');
    const top = op.list({ ...options, descending: true, limit: 4 });
    const outcome = await registry.txn().then(top).commit();
    assert.equal(outcome.succeeded && lastLetters(outcome.results[0].records), '0146');
  },

  async '[API-1031] a watch and a subscription report the next write'({ registry }) {
    const map = await registry.map<string>('orders');
    for (let round = 0; round < 10; round++) {
      await registry.put('order', 'new');
      const watch = registry.watch({ key: 'order' });
      await registry.put('order', 'paid');
      assert.equal((await first(watch)).record.text(), 'paid');
      await map.put('before', 'new');
      const subscription = map.subscribe();
      await map.put('after', 'paid');
      assert.equal((await first(subscription)).key, 'after');
    }
    const closed = registry.watch({ key: 'order' });
    await Promise.all([registry.put('order', 'sent'), closed.close()]);
  },

  async '[API-1032] a list of keys is whole'({ registry }) {
    const prefix = 'whole/';
    await fill(registry, prefix);
    for (const [options, keys, more] of [
      [{}, 'abcdefghij', false],
      [{ descending: true }, 'jihgfedcba', false],
      [{ minModRevision: 1, after: 'whole/a' }, 'bcdefghij', false],
      [{ limit: 9 }, 'abcdefghi', true],
      [{ limit: 4, sortBy: 'version' }, 'abcd', true],
    ] as const) {
      const page = await registry.list({ prefix, ...options });
      assert.deepEqual([lastLetters(page.records), page.more], [keys, more]);
    }
    assert.equal((await registry.as(codecs.text).list({ prefix })).records.length, 10);
    for (const limit of [{}, { limit: 9 }]) {
      const sorted = registry.list({ prefix, sortBy: 'version', ...limit });
      await assert.rejects(sorted, rejection(/`limit`/, 'too-large'));
    }
    const { revisions, next } = await registry.changes({ prefix });
    assert.deepEqual([revisions.length, next], [10, undefined]);
  },

  async '[API-1039] an update does not take its record for the value'({ registry }) {
    await registry.put('cart', { count: 41 });
    const mistakes = [
      (cart: unknown) => Object.assign(Object(cart), { count: 42 }),
      (cart: unknown) => ({ count: (Object(cart).count ?? 0) + 1 }),
    ];
    for (const change of mistakes)
      await assert.rejects(registry.update('cart', change), rejection(/used as its value/));
    await registry.update('cart', (record) => ({ count: Object(record!.json()).count + 1 }));
    assert.deepEqual((await registry.update('cart', (record) => record))!.json(), { count: 42 });
  },

  async '[API-1039] no argument is dropped in silence'({ registry }) {
    const loose = Object(registry);
    assert.throws(() => loose.txn(op.put('dropped', '1')), rejection(/txn\(\)\.then/));
    for (const call of ['lock', 'acquire'])
      await assert.rejects(loose[call]('dropped', {}, assert.fail), rejection(/withLock/));
  },

  async '[API-1032] lists of locks and jobs are whole'({ registry, jobs }) {
    await using session = await registry.openSession({ ttl: '1m' });
    const prefix = 'l'.repeat(3_000);
    await times(400, (i) => registry.lock(`${prefix}${i}`, { session, timeout: '30s' }));
    const revision = await registry.revision();
    for (const options of [{}, { revision }, { limit: 399 }, { revision, limit: 399 }]) {
      const { locks, more } = await registry.locks({ prefix, ...options });
      const expected = 'limit' in options ? [399, true] : [400, false];
      assert.deepEqual([new Set(locks.map(({ name }) => name)).size, more], expected);
    }
    await times(150, (i) => jobs.queue('mails').add(i));
    assert.equal((await jobs.list({ queue: 'mails' })).length, 150);
  },

  async '[API-1033] a slow loop outlasts the history of its revision'({ registry }) {
    await fill(registry, 'slow/');
    const [map, table] = [await registry.map<string>('slow'), await registry.table('slow')];
    for (const name of NAMES) await Promise.all([map.put(name, LARGE), table.store(name, LARGE)]);
    const keys = registry.records({ prefix: 'slow/' });
    const loops = [keys, registry.rawMap('slow').records(), table.entries()];
    const compacted = sleep(2_500).then(async () => {
      await registry.delete('slow/j');
      return await registry.compact((await registry.put('slow/k', '')).modRevision);
    });
    const read = async (records: (typeof loops)[number]): Promise<string> => {
      const seen = [];
      for await (const record of records) seen.push(await compacted.then(() => record));
      return lastLetters(seen);
    };
    for (const seen of await Promise.all(loops.map(read))) assert.equal(seen, 'abcdefghij');
  },

  async '[API-1036] a record is not mistaken for its value'({ registry }) {
    await registry.put('counter', 1);
    const update = registry.update('counter', (n) => (n as unknown as number) + 1);
    await assert.rejects(update, rejection(/record\.text\(\)/));
    const appended = await registry.update('counter', (n) => `${n as unknown as string}0`);
    assert.equal(appended.text(), '10');
    const typed = await registry.as(codecs.text).get('counter');
    assert.throws(() => (typed as unknown as number) + 1, rejection(/record\.data/));
  },

  async '[API-1037] an undefined key or prefix selects nothing'({ registry }) {
    const missing = undefined as never;
    const table = await registry.table('selected');
    const calls = [
      () => registry.watch({ key: missing }),
      () => registry.watch({ prefix: missing }),
      () => registry.as(codecs.text).watch({ key: missing }),
      () => registry.list({ prefix: missing }),
      () => registry.records({ prefix: missing })[Symbol.asyncIterator]().next(),
      () => registry.count({ prefix: missing }),
      () => registry.locks({ prefix: missing }),
      () => registry.changes({ prefix: missing }),
      () => registry.deletePrefix(missing),
      () => table.toList({ prefix: missing }),
      () => op.list({ prefix: missing }),
      () => op.count({ prefix: missing }),
      () => compare.exists({ prefix: missing }),
    ];
    for (const call of calls) {
      await assert.rejects(async () => await call(), /(key|prefix) is undefined/, String(call));
    }
  },

  async '[MAP-22] an invalid value of a map is not absent'({ registry }) {
    await (await registry.map('flags')).detach();
    await registry.rawMap('flags').put('share', '"half"');
    const flags = await registry.map('flags', { schema: z.number() });
    assert.throws(() => flags.get('share'), rejection(/'share'.*number/, 'invalid-value'));
    assert.deepEqual([flags.has('share'), flags.get('other')], [true, undefined]);
    await flags.put('share', 0.5);
    assert.equal(flags.get('share'), 0.5);
  },

  async '[API-1038] a time that is no date says so in its name'({ registry }) {
    await using session = await registry.openSession();
    await registry.lock('timed', { session });
    const record = await registry.put('timed', '', { ttl: '1h', session });
    const [entry] = await registry.lockQueue('timed');
    const details = await registry.session(session.id);
    const [change] = (await registry.changes({ limit: 1 })).revisions;
    const names = [record, entry, details, change].flatMap((one) => Object.keys(one!));
    const unclear = names.filter((name) => /^(time|since)$|At$/.test(name));
    assert.deepEqual(unclear, []);
    const timeline = await registry.timeline();
    const minutes = [
      record.clusterTime,
      entry!.sinceClusterTime,
      details!.sinceClusterTime,
      change!.clusterTime,
      record.untilClusterTime!,
    ].map((time) => Math.round(Math.abs(timeline.dateOf(time).getTime() - Date.now()) / 60_000));
    assert.deepEqual(minutes, [0, 0, 0, 0, 60]);
  },
};

for (const [kind, open] of Object.entries(HANDLES)) {
  describe(`through ${kind}`, () => {
    const cleanup: Cleanup = [];
    let handle: Handle;
    before(async () => {
      handle = await open(cleanup);
    });
    after(async () => {
      for (const step of cleanup.toReversed()) await step();
    });
    for (const [name, check] of Object.entries(RULES)) test(name, () => check(handle));
  });
}
