/** `StateMap` against a `Map`, with rolled-back commands, snapshots and restored copies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { unreachable } from '../../src/base/index.ts';
import { defineStateMachine, StateMap } from '../../src/machine/index.ts';
import { copy, Replicas, snapshotOf } from './support/replicas.ts';

type Step =
  | { readonly type: 'set'; readonly key: number; readonly value: number }
  | { readonly type: 'delete' | 'deleteFrom' | 'clearAt'; readonly key: number }
  | { readonly type: 'clear' };

interface Steps {
  readonly steps: readonly Step[];
  readonly fails: boolean;
}

/** The part of a map that the steps use. */
interface MapLike {
  readonly size: number;
  set(key: string, value: number): unknown;
  delete(key: string): boolean;
  clear(): void;
  keys(): IterableIterator<string>;
  entries(): IterableIterator<[string, number]>;
}

function carryOut(map: MapLike, steps: readonly Step[]): void {
  for (const step of steps) {
    switch (step.type) {
      case 'set':
        map.set(`k${step.key}`, step.value);
        break;
      case 'delete':
        map.delete(`k${step.key}`);
        break;
      case 'deleteFrom':
        // Removes and adds entries while the map is iterated.
        for (const key of map.keys()) {
          if (Number(key.slice(1)) >= step.key) map.delete(key);
          if (key === `k${step.key}` && map.size < 900) map.set(`k${step.key + 1000}`, 1);
        }
        break;
      case 'clearAt': {
        const visited: string[] = [];
        for (const key of map.keys()) {
          visited.push(key);
          if (visited.length !== 1 + (step.key % 3)) continue;
          map.clear();
          map.set('new', 1);
          map.set('newer', 2);
        }
        map.set(`k${visited.length}`, visited.length);
        break;
      }
      case 'clear':
        map.clear();
        break;
      default:
        unreachable(step);
    }
  }
}

const define = () =>
  defineStateMachine({
    state: () => ({ map: new StateMap<string, number>() }),
    apply({ map }, { steps, fails }: Steps) {
      carryOut(map, steps);
      if (fails) throw new Error('this command fails');
      return [...map.entries()];
    },
  });

const key = fc.nat(900);
/** Many entries at once, so that there are several pages. */
const run = fc
  .tuple(key, fc.nat(400))
  .map(([from, count]): Step[] =>
    Array.from({ length: count }, (_, i) => ({ type: 'set', key: from + i, value: i })),
  );
const gap = fc
  .tuple(key, fc.nat(400))
  .map(([from, count]): Step[] =>
    Array.from({ length: count }, (_, i) => ({ type: 'delete', key: from + i })),
  );
const single = fc.oneof(
  { weight: 8, arbitrary: fc.record({ type: fc.constant('set' as const), key, value: fc.nat(9) }) },
  { weight: 8, arbitrary: fc.record({ type: fc.constant('delete' as const), key }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('deleteFrom' as const), key }) },
  { weight: 2, arbitrary: fc.record({ type: fc.constant('clearAt' as const), key }) },
  { weight: 1, arbitrary: fc.constant({ type: 'clear' } as const) },
);
const commands = fc.array(
  fc.record({
    steps: fc.oneof(run, gap, fc.array(single, { maxLength: 10 })),
    fails: fc.boolean(),
  }),
  { maxLength: 25 },
);

test('[SM-5] a StateMap is like a Map, after failed commands and on a restored copy', async () => {
  const definition = define();
  const property = fc.property(commands, fc.nat(24), async (given, copiedAt) => {
    const log = new Replicas(definition.create());
    let model = new Map<string, number>();
    for (const [i, command] of given.entries()) {
      if (i === copiedAt) log.machines.push(await copy(log.machines[0]!, definition.create()));
      const proposed = definition.use(log).propose(command);
      if (command.fails) {
        await assert.rejects(proposed, /this command fails/);
        continue;
      }
      model = new Map(model);
      carryOut(model, command.steps);
      assert.deepEqual((await proposed).result, [...model]);
    }
    const [first, ...others] = await Promise.all(log.machines.map(snapshotOf));
    for (const other of others) assert.equal(other, first);
  });
  await fc.assert(property, { numRuns: 60 });
});
