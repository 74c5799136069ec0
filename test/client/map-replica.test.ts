/** The local copy of a map, with changes from a slow watch and from the process's own calls. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type { MapChange } from '../../src/client/maps/map-changes.ts';
import { MapReplica } from '../../src/client/maps/map-replica.ts';

function change(key: string, revision: number, value: number | undefined): MapChange<number> {
  return value === undefined
    ? { type: 'remove', key, revision, entry: { key, revision } }
    : { type: 'put', key, revision, entry: { key, value, revision } };
}

interface Written {
  readonly key: string;
  /** Undefined to remove the key. */
  readonly value: number | undefined;
  /** Whether this process made the change, so that it gets the result at once. */
  readonly own: boolean;
  /** Number of events of the watch that arrive afterwards. */
  readonly arriving: number;
  /** Whether the map is then loaded again, at some revision up to the latest. */
  readonly relisted: number | undefined;
}

const log: fc.Arbitrary<Written[]> = fc.array(
  fc.record({
    key: fc.constantFrom('a', 'b', 'c'),
    value: fc.option(fc.nat({ max: 9 }), { nil: undefined }),
    own: fc.boolean(),
    arriving: fc.nat({ max: 3 }),
    relisted: fc.option(fc.nat({ max: 3 }), { nil: undefined, freq: 8 }),
  }),
  { maxLength: 40, size: 'max' },
);

/** Returns the expected map after the first `revision` changes. */
function asOf(changes: readonly Written[], revision: number): Map<string, MapChange<number>> {
  const map = new Map<string, MapChange<number>>();
  for (const [i, { key, value }] of changes.slice(0, revision).entries()) {
    if (value === undefined) map.delete(key);
    else map.set(key, change(key, i + 1, value));
  }
  return map;
}

test("[MAP-20] an entry is never older than the process's own change or the watch", async () => {
  await fc.assert(
    fc.property(log, (changes) => {
      const replica = new MapReplica<number>(() => assert.fail('nothing is invalid'));
      let watched = 0;
      const own = new Map<string, number>();
      for (const [i, { key, value, own: isOwn, arriving, relisted }] of changes.entries()) {
        const revision = i + 1;
        if (isOwn) {
          replica.applyAhead(change(key, revision, value));
          own.set(key, revision);
        }
        for (let n = 0; n < arriving && watched < revision; n++) {
          const event = changes[watched++]!;
          replica.applyWatched(change(event.key, watched, event.value), true);
        }
        if (relisted !== undefined) {
          watched = Math.max(watched, revision - relisted);
          replica.replace([...asOf(changes, watched).values()], watched);
        }
        for (const one of ['a', 'b', 'c']) {
          const expected = asOf(changes, Math.max(watched, own.get(one) ?? 0)).get(one);
          const found = expected?.type === 'put' ? expected.entry.value : undefined;
          assert.equal(replica.get(one), found, `${one} at ${revision}, watched ${watched}`);
          assert.equal(replica.has(one), found !== undefined);
        }
        assert.equal(replica.size, replica.keys().length);
        assert.equal(replica.entries().length, replica.size);
      }
    }),
    { numRuns: 300 },
  );
});

test('[MAP-21] the number of remembered removals of absent keys is limited', () => {
  const replica = new MapReplica<number>(() => undefined);
  for (let i = 1; i <= 5_000; i++) replica.applyAhead(change(`k${i}`, i, undefined));
  replica.applyWatched(change('k1', 1, 7), true);
  assert.equal(replica.get('k1'), 7, 'forgotten, as the oldest');
  replica.applyWatched(change('k5000', 2, 7), true);
  assert.equal(replica.get('k5000'), undefined, 'remembered');
});

function bad(revision: number): MapChange<number> {
  const entry = { key: 'k', revision, issues: [{ path: [], message: 'no number' }] };
  return { type: 'invalid', key: 'k', revision, entry };
}

test('[MAP-22] an invalid value throws and is not listed, and it is reported once', async () => {
  const received: string[] = [];
  const replica = new MapReplica<number>(({ key, revision }) =>
    received.push(`${key}@${revision}`),
  );
  replica.replace([change('k', 1, 1)], 1);
  replica.applyWatched(bad(2), true);
  assert.throws(() => replica.get('k'), { code: 'invalid-value' });
  assert.deepEqual([replica.size, replica.keys()], [0, []]);
  replica.replace([bad(2)], 5);
  replica.applyWatched(bad(6), true);
  replica.applyAhead(bad(6));
  await Promise.resolve();
  assert.deepEqual(received, ['k@2', 'k@6']);
  assert.equal(replica.invalid().length, 1);
  replica.applyWatched(change('k', 7, 3), true);
  assert.deepEqual([replica.get('k'), replica.invalid()], [3, []]);
});

test('[MAP-20] lists follow each change, and their callers may reorder them', () => {
  const replica = new MapReplica<number>(() => undefined);
  const pairs = () => replica.entries().map(({ key, value }) => `${key}=${value}`);
  replica.replace([change('a', 1, 1), change('b', 2, 2)], 2);
  replica.keys().reverse();
  replica.entries().reverse();
  assert.deepEqual(pairs(), ['a=1', 'b=2']);
  replica.applyWatched(change('a', 3, 3), true);
  assert.deepEqual(pairs(), ['a=3', 'b=2']);
  replica.applyAhead(change('b', 4, undefined));
  assert.deepEqual(pairs(), ['a=3']);
  replica.replace([], 5);
  assert.deepEqual(pairs(), []);
});
