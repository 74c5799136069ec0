/** Ranges that are read in steps while commands are applied, and how many steps they take. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  decodeQueryResponse,
  encodeQuery,
  NODE,
  type KeyRecord,
  type RangeQuery,
  type RangeSelection,
  type QueryResponse,
  type Revision,
  type Steps,
} from '../../src/registry/index.ts';
import { ITEMS_PER_STEP } from '../../src/registry/steps.ts';
import { responseOf, Rig, textOf } from './rig.ts';

type Asked = Partial<Record<keyof RangeQuery | keyof RangeSelection, unknown>>;

function rangeOf({ start = 'k', end = 'l', limit = 0, revision = 0, ...rest }: Asked): RangeQuery {
  const mod = { minModRevision: 0, maxModRevision: 0 };
  const created = { minCreateRevision: 0, maxCreateRevision: 0 };
  const select = { countOnly: false, sortBy: 'key', descending: false, ...mod, ...created };
  const plain = { type: 'range', start, end, limit, revision, keysOnly: false };
  return { ...plain, select: { ...select, ...rest } } as RangeQuery;
}

const keyOf = (i: number): string => `k${String(i).padStart(6, '0')}`;

function filled(keys: number, valueOf: (i: number) => string = () => 'v'): Rig {
  const rig = new Rig();
  rig.raise();
  // Not in key order, since the order of revisions has to differ from it.
  for (let i = 0; i < keys; i++) rig.put(keyOf((i * 7919) % keys), valueOf(i));
  return rig;
}

function taken<T>(steps: Steps<T>, between = (): void => undefined): { value: T; steps: number } {
  for (let count = 1; ; count++) {
    const step = steps.next();
    if (step.done === true) return { value: step.value, steps: count };
    between();
  }
}

function ask(rig: Rig, asked: Asked, between?: () => void): QueryResponse & { steps: number } {
  const begun = rig.machine.queryInSteps(encodeQuery(rangeOf(asked)), NODE);
  const { value, steps } =
    begun instanceof Uint8Array ? { value: begun, steps: 1 } : taken(begun, between);
  return { ...decodeQueryResponse(value), steps };
}

function recordsOf(result: QueryResponse): KeyRecord[] {
  return responseOf(result, 'range').views.map(({ record }) => record!);
}

const shown = (records: readonly KeyRecord[]): string[] =>
  records.map((record) => `${record.key}=${textOf(record)}@${record.modRevision}`);

/** What a query has to return, given all records in key order. */
function expected(all: readonly KeyRecord[], { start, end, select }: RangeQuery): KeyRecord[] {
  const { sortBy, descending, minModRevision, minCreateRevision, maxCreateRevision } = select!;
  const field = (one: KeyRecord) =>
    sortBy === 'value' || sortBy === 'number' ? textOf(one)! : one[sortBy];
  const sign = descending ? -1 : 1;
  return all
    .filter(({ key }) => key >= start && key < end!)
    .filter((one) => one.modRevision >= minModRevision && one.createRevision >= minCreateRevision)
    .filter((one) => maxCreateRevision === 0 || one.createRevision <= maxCreateRevision)
    .toSorted((a, b) => sign * (Number(field(a) > field(b)) - Number(field(a) < field(b))));
}

const KEYS = 900;
const anyKey = fc.nat(KEYS).map(keyOf);
const anyBound = fc.oneof(fc.constant(0), fc.integer({ min: KEYS - 50, max: KEYS + 100 }));
const anyQuery = fc.record({
  start: fc.oneof(fc.constant('k'), fc.nat(200).map(keyOf)),
  end: fc.oneof(fc.constant('l'), fc.integer({ min: 200, max: KEYS }).map(keyOf)),
  limit: fc.constantFrom(0, 1, 5, 300),
  sortBy: fc.constantFrom('key', 'version', 'createRevision', 'modRevision', 'value'),
  descending: fc.boolean(),
  minModRevision: anyBound,
  minCreateRevision: fc.oneof(fc.constant(0), anyBound),
  maxCreateRevision: fc.oneof(fc.constant(0), anyBound),
});
const anyWrite = fc.tuple(anyKey, fc.constantFrom('put', 'put', 'delete', 'ttl'));
const anyWrites = fc.array(anyWrite, { minLength: 60, maxLength: 150 });

function write(rig: Rig, [key, kind]: readonly [string, string]): void {
  if (kind === 'delete') rig.delete(key);
  else rig.put(key, `${rig.index % 13}`, { ttlMs: kind === 'ttl' ? 40 : 0 });
  rig.time += 1;
}

test('[REG-125] a range is as of its first step, despite writes and compactions', async () => {
  const queries = fc.array(anyQuery, { minLength: 8, maxLength: 8 });
  const property = fc.property(anyWrites, anyWrites, queries, (before, later, all) => {
    const rig = filled(KEYS, (i) => `${i % 17}`);
    for (const one of before) write(rig, one);
    for (const [number, asked] of all.entries()) {
      const wanted = expected(recordsOf(ask(rig, {})), rangeOf(asked));
      const between = (): void => {
        write(rig, later[rig.index % later.length]!);
        if (number > 4) rig.do({ type: 'compact', revision: rig.machine.view.revision });
      };
      const found = ask(rig, asked, between);
      const limit = asked.limit || Infinity;
      assert.deepEqual(shown(recordsOf(found)), shown(wanted.slice(0, limit)));
      assert.equal(responseOf(found, 'range').more, wanted.length > limit);
    }
  });
  await fc.assert(property, { numRuns: 15 });
});

test('[REG-126] a listing counts what it has left as a scan does, beside writes', async () => {
  const property = fc.property(anyWrites, anyWrites, fc.boolean(), (before, later, descending) => {
    const rig = filled(KEYS);
    for (const one of before) write(rig, one);
    const { revision } = rig.machine.view;
    for (let at = 0; at < KEYS; at += 40) {
      const rest = descending ? { end: keyOf(KEYS - at) } : { start: keyOf(at) };
      const { length } = recordsOf(ask(rig, { ...rest, revision }));
      const { count } = responseOf(ask(rig, { ...rest, revision, countOnly: true }), 'count');
      assert.equal(count, length);
      for (const one of later.slice(at / 10, at / 10 + 12)) write(rig, one);
    }
  });
  await fc.assert(property, { numRuns: 8 });
});

const MANY = 80 * ITEMS_PER_STEP;
const PAGE = 2 * ITEMS_PER_STEP;

test('[REG-126] each page of a listing beside writes takes as few steps as the first', () => {
  const rig = filled(MANY);
  for (const descending of [false, true]) {
    const { revision } = rig.machine.view;
    for (let done = 0; done < MANY; done += PAGE) {
      const rest = descending ? { end: keyOf(MANY - done) } : { start: keyOf(done) };
      const page = ask(rig, { ...rest, revision, descending, limit: PAGE });
      const count = ask(rig, { ...rest, revision, countOnly: true });
      assert.equal(recordsOf(page).length, PAGE);
      assert.equal(responseOf(count, 'count').count, MANY - done);
      assert.ok(page.steps <= 6 && count.steps <= 4, `${page.steps} and ${count.steps} steps`);
      for (let i = 0; i < 100; i++) rig.put(`other${i}`, '');
    }
  }
});

test('[REG-126] the last keys, the newest keys and their count take one step', () => {
  const rig = filled(MANY);
  const { revision } = rig.machine.view;
  rig.delete(keyOf(1));
  const cheap: readonly Asked[] = [
    { descending: true, limit: 1 },
    { descending: true, limit: 1, revision },
    { descending: true, limit: 10, sortBy: 'modRevision' },
    { descending: true, limit: 10, sortBy: 'createRevision' },
    { minModRevision: revision - 10 },
    { minCreateRevision: revision - 10, sortBy: 'value' },
    { countOnly: true, revision },
  ];
  for (const asked of cheap) assert.equal(ask(rig, asked).steps, 1, JSON.stringify(asked));
  assert.ok(ask(rig, { sortBy: 'version', limit: 1 }).steps >= MANY / ITEMS_PER_STEP);
});

test('[REG-126] the oldest key of a prefix costs as much as that prefix', () => {
  const rig = filled(MANY);
  for (const name of ['b', 'a', 'c']) rig.put(`${keyOf(7)}/${name}`, '');
  const prefix = { start: `${keyOf(7)}/`, end: `${keyOf(7)}0` };
  for (const sortBy of ['createRevision', 'modRevision'] as const) {
    const found = ask(rig, { ...prefix, sortBy, limit: 1 });
    assert.deepEqual([recordsOf(found)[0]?.key, found.steps], [`${keyOf(7)}/b`, 1]);
  }
});

test('[REG-125] a sort of long values handles one in a step', () => {
  const rig = filled(50, (i) => `${'v'.repeat(100_001)}${99 - i}`);
  const found = ask(rig, { sortBy: 'value', limit: 3 });
  assert.deepEqual(
    recordsOf(found).map((record) => textOf(record)!.slice(-2)),
    ['50', '51', '52'],
  );
  assert.ok(found.steps > 50, `${found.steps} steps`);
  const { steps } = ask(rig, { sortBy: 'value', keysOnly: true });
  assert.ok(steps > 50 * Math.log2(50), `${steps} steps`);
});

test('[REG-127] a reader keeps its revision through compaction, until memory is short', () => {
  const rig = filled(100, () => 'a'.repeat(10_000));
  const limit = { heapBytes: 40_000_000, totalBytes: 40_000_000 };
  rig.do({ type: 'setMemoryLimit', limit });
  const reader = rig.machine.view.openReader([0 as Revision])!;
  const { records } = taken(reader.read(rangeOf({ sortBy: 'value' }))).value;
  const overwrite = (): void => {
    for (let i = 0; i < 100; i++) rig.put(keyOf(i), 'b'.repeat(10_000));
    rig.do({ type: 'compact', revision: rig.machine.view.revision });
  };
  for (let i = 0; i < 2; i++) overwrite();
  assert.equal(reader.isLost, false);
  assert.equal(records.filter((record) => textOf(record) === 'a'.repeat(10_000)).length, 100);
  for (let i = 0; i < 10; i++) overwrite();
  assert.equal(reader.isLost, true);
  assert.ok(rig.machine.memory.valueBytes < 6_000_000);
  assert.equal(rig.machine.view.openReader([1 as Revision])!.isLost, true);
});
