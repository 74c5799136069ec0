/** The conformance suite fails a store that keeps any of its numbers in too few bits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { messageOf } from '../../src/base/index.ts';
import { testLogStore } from '../../src/log-store/conformance/index.ts';
import { MemoryLogStore, type LogStore } from '../../src/log-store/index.ts';

type Narrow = (value: number) => number;

const TYPES: Readonly<Record<string, Narrow>> = {
  'a signed integer of 32 bits': (value) => value | 0,
  'an unsigned integer of 32 bits': (value) => value >>> 0,
  'a float of 32 bits': Math.fround,
  'an integer of 48 bits': (value) => value % 2 ** 48,
};

/** A method, and the path of a number in its result. */
const NUMBERS = [
  'open metadata.term',
  'open snapshot.index',
  'open snapshot.term',
  'open snapshot.time',
  'open firstIndex',
  'open lastIndex',
  'open lastTime',
  'open termRuns.0.first',
  'open termRuns.0.term',
  'open membershipEntries.0.index',
  'open membershipEntries.0.term',
  'open membershipEntries.0.time',
  'getMetadata term',
  'openSnapshot meta.index',
  'openSnapshot meta.term',
  'openSnapshot meta.time',
  'slice 0.index',
  'slice 0.term',
  'slice 0.time',
  'dump metadata.term',
  'dump snapshot.time',
  'dump entries.0.term',
];

/** Returns a view of `value` in which the number at `path` is narrowed. */
function narrowed(value: unknown, [name, ...rest]: readonly string[], narrow: Narrow): unknown {
  if (value instanceof Promise) return value.then((one) => narrowed(one, [name!, ...rest], narrow));
  if (typeof value === 'number') return narrow(value);
  if (typeof value !== 'object' || value === null) return value;
  return new Proxy(value, {
    get(target, key) {
      const member: unknown = Reflect.get(target, key);
      if (typeof member !== 'function')
        return key === name ? narrowed(member, rest, narrow) : member;
      if (key !== name) return member.bind(target);
      return (...given: unknown[]) => narrowed(member.apply(target, given), rest, narrow);
    },
  });
}

async function failureOf(create: () => LogStore): Promise<string> {
  const cases = new Map<string, () => Promise<void>>();
  testLogStore({ test: (name, run) => cases.set(name, run), create, durable: false });
  const run = cases.get('[LOG-9] terms, indexes and times are kept with all their bits')!;
  return run().then(() => 'it passes', messageOf);
}

for (const [type, narrow] of Object.entries(TYPES)) {
  test(`[LOG-22] the suite names the number that a store keeps as ${type}`, async () => {
    for (const [method, path] of NUMBERS.map((one) => one.split(' '))) {
      const parts = [method!, ...path!.split('.')];
      const failure = await failureOf(
        () => narrowed(new MemoryLogStore(), parts, narrow) as LogStore,
      );
      assert.ok(failure.startsWith(`\`${method}().${path}\` is `), `${method} ${path}: ${failure}`);
      assert.match(failure, / instead of \d{16}: a store must keep .* of up to 53 bits$/);
    }
  });
}

test('[LOG-22] a store that takes a compaction in 32 bits fails the suite', async () => {
  class NarrowCompaction extends MemoryLogStore {
    override write(batch: Parameters<LogStore['write']>[0]): Promise<void> {
      return super.write(
        narrowed(batch, ['compactThrough'], (value) => value >>> 0) as typeof batch,
      );
    }
  }
  assert.match(await failureOf(() => new NarrowCompaction()), /^`open\(\).firstIndex` is /);
});

test('[LOG-22] the same wrapper passes if it keeps every bit', async () => {
  const store = narrowed(new MemoryLogStore(), ['open', 'lastTime'], Number) as LogStore;
  assert.equal(await failureOf(() => store), 'it passes');
});
