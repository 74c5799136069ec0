/** `SortedMap` against a sorted array, with rolled-back commands, snapshots and copies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { unreachable } from '../../src/base/index.ts';
import {
  defineStateMachine,
  ofType,
  SortedMap,
  type SortedKey,
  type SortedRange,
} from '../../src/machine/index.ts';
import { copy, Replicas, snapshotOf } from './support/replicas.ts';
import { SortedArray } from './support/sorted-array.ts';

type Step =
  | { readonly type: 'set'; readonly key: SortedKey; readonly value: number }
  | { readonly type: 'delete' | 'get'; readonly key: SortedKey }
  | { readonly type: 'range' | 'sweep'; readonly range: SortedRange<SortedKey> }
  | { readonly type: 'ends' | 'clear' };

interface Steps {
  readonly steps: readonly Step[];
  readonly fails: boolean;
}

type MapLike = Pick<SortedArray, 'size' | 'set' | 'get' | 'delete' | 'clear' | 'first' | 'last'> & {
  range(range: SortedRange<SortedKey>): Iterable<readonly [SortedKey, number]>;
};

/** Returns what the program that takes these steps sees. */
function carryOut(map: MapLike, steps: readonly Step[]): unknown[] {
  return steps.map((step) => {
    switch (step.type) {
      case 'set':
        map.set(step.key, step.value);
        return map.size;
      case 'delete':
        return map.delete(step.key);
      case 'get':
        return map.get(step.key) ?? null;
      case 'range':
        return [...map.range(step.range)];
      case 'sweep':
        return sweep(map, step.range);
      case 'ends':
        return [map.first() ?? null, map.last() ?? null];
      case 'clear':
        map.clear();
        return null;
      default:
        return unreachable(step);
    }
  });
}

/** Removes and adds entries on both sides of the present one. */
function sweep(map: MapLike, range: SortedRange<SortedKey>): SortedKey[] {
  const visited: SortedKey[] = [];
  for (const [key, value] of map.range(range)) {
    visited.push(key);
    if (visited.length === 60) break;
    if (value % 3 === 0) map.delete(key);
    if (typeof key !== 'number') continue;
    map.delete(key + 2);
    if (value % 3 === 1) map.set(key + 1.5, 0);
    if (value % 3 === 2) map.set(key - 1.5, 0);
  }
  return visited;
}

const part = fc.oneof(fc.nat(12), fc.constantFrom('', 'a', 'ab', 'b', 'a\uffff', '\uffff'));
const key: fc.Arbitrary<SortedKey> = fc.oneof(
  fc.integer({ min: -20, max: 400 }),
  part,
  fc.array(part, { maxLength: 3 }),
);
const optional = (arbitrary: fc.Arbitrary<SortedKey>) =>
  fc.option(arbitrary, { nil: undefined, freq: 2 });
const range = fc.record({
  from: optional(key),
  to: optional(key),
  prefix: optional(key.filter((one) => typeof one !== 'number')),
  reverse: fc.boolean(),
}) as fc.Arbitrary<SortedRange<SortedKey>>;

const keyOf = (number: number, isPair: boolean): SortedKey => {
  return isPair ? [number % 7, number] : number;
};
/** Many entries at once, so that there are several pages. */
const run = fc
  .tuple(fc.nat(400), fc.nat(400), fc.boolean(), fc.constantFrom('set', 'delete'))
  .map(([from, count, isPair, type]): Step[] =>
    Array.from({ length: count }, (_, i) => {
      // Neither ascending nor descending.
      const one = keyOf(from + ((i * 7) % count), isPair);
      return type === 'set' ? { type, key: one, value: i } : { type: 'delete', key: one };
    }),
  );
const single: fc.Arbitrary<Step> = fc.oneof(
  { weight: 6, arbitrary: fc.record({ type: fc.constant('set'), key, value: fc.nat(9) }) },
  { weight: 6, arbitrary: fc.record({ type: fc.constantFrom('delete', 'get'), key }) },
  { weight: 6, arbitrary: fc.record({ type: fc.constantFrom('range', 'sweep'), range }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constantFrom('ends', 'clear') }) },
);
const singles = fc.array(single, { maxLength: 10 });
const commands = fc.array(
  fc.record({
    steps: fc.oneof(
      run,
      fc.tuple(run, singles).map((steps) => steps.flat()),
    ),
    fails: fc.boolean(),
  }),
  { maxLength: 20 },
);

const define = () =>
  defineStateMachine({
    state: () => ({ map: new SortedMap<SortedKey, number>() }),
    command: ofType<Steps>(),
    apply({ map }, { steps, fails }): unknown {
      const seen = carryOut(map, steps);
      if (fails) throw new Error('this command fails');
      return [seen, [...map]];
    },
  });

test('[SM-42] a SortedMap is like a sorted array, after failures and on a copy', async () => {
  const definition = define();
  const property = fc.property(commands, fc.nat(19), async (given, copiedAt) => {
    const log = new Replicas(definition.create());
    let model = new SortedArray();
    for (const [i, command] of given.entries()) {
      if (i === copiedAt) log.machines.push(await copy(log.machines[0]!, definition.create()));
      const proposed = definition.use(log).propose(command);
      if (command.fails) {
        await assert.rejects(proposed, /this command fails/);
        continue;
      }
      model = model.copy();
      const seen = carryOut(model, command.steps);
      const expected: unknown = JSON.parse(JSON.stringify([seen, model.pairs]));
      assert.deepEqual((await proposed).result, expected);
    }
    const [first, ...others] = await Promise.all(log.machines.map(snapshotOf));
    for (const other of others) assert.equal(other, first);
    for (const { snapshotBytes } of log.machines) {
      assert.equal(snapshotBytes, log.machines[0]!.snapshotBytes);
    }
  });
  await fc.assert(property, { numRuns: 40 });
});

test('[SM-42] each range of a SortedMap has the entries of a sorted array', () => {
  const parts = [-1, 2.5, '', 'a', 'a\uffff', 'ab', '\uffff'];
  const keys: SortedKey[] = [...parts, [], ...parts.map((one) => [one]), ['a', 1], ['a', '\uffff']];
  const [map, model] = [new SortedMap<SortedKey, number>(), new SortedArray()];
  for (const [i, one] of keys.entries()) {
    map.set(one, i);
    model.set(one, i);
  }
  for (const from of [undefined, ...keys]) {
    for (const other of keys) {
      for (const reverse of [false, true]) {
        const ranges: SortedRange<SortedKey>[] = [{ from, to: other, reverse }];
        if (typeof other !== 'number') ranges.push({ from, prefix: other, reverse });
        for (const one of ranges) {
          assert.deepEqual([...map.range(one)], [...model.range(one)], JSON.stringify(one));
        }
      }
    }
  }
});
