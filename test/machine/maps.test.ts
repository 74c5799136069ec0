/** What `StateMap` and `SortedMap` have in common, and invalid keys of a `SortedMap`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defineStateMachine, ofType, SortedMap, StateMap } from '../../src/machine/index.ts';
import { copy, Replicas, snapshotOf } from './support/replicas.ts';

type Price = [price: number, id: number];

test('[SM-43] every method of a SortedMap rejects what is no key', () => {
  const map = new SortedMap<string | Price, number>();
  const rule = 'a key of a SortedMap is text, a finite number or a list of both, not';
  const rejected: readonly (readonly [unknown, string])[] = [
    [Number.NaN, 'NaN'],
    [undefined, 'undefined'],
    [null, 'null'],
    [{ price: 1 }, 'object'],
    [[101, Number.NaN], 'NaN'],
    [[101, [7]], 'object'],
    [Array(2), 'undefined'],
  ];
  for (const [key, given] of rejected) {
    const one = key as Price;
    const error = { name: 'TypeError', message: `${rule} ${given}` };
    for (const method of ['get', 'has', 'delete'] as const) {
      assert.throws(() => map[method](one), error);
    }
    assert.throws(() => map.set(one, 1), error);
    if (key === undefined) continue;
    for (const bound of ['from', 'to', 'prefix']) {
      assert.throws(() => map.range({ [bound]: one }), error);
    }
  }
  assert.throws(() => map.range({ prefix: 7 as never }), /prefix takes text or the first parts/);
  assert.throws(() => map.range({ form: 'a' } as never), /did you mean 'from'/);
  assert.throws(() => map.set([101, 7], Number.NaN), /the value of \[101,7\] in a SortedMap/);
  assert.equal(map.size, 0);
});

test('[SM-43] a program that changes its tuple changes no key of a SortedMap', () => {
  const map = new SortedMap<number[], string>();
  const key = [-0, 2, 3];
  map.set(key, 'a');
  key[0] = 9;
  map.first()![0][0] = 8;
  for (const [given] of map) given.length = 0;
  assert.deepEqual([...map], [[[0, 2, 3], 'a']]);
  assert.ok(map.delete([0, 2, 3]));
});

/** Two kinds of maps, which have entries from the beginning. */
const stock = defineStateMachine({
  state: () => {
    const [parts, prices] = [new StateMap<string, number>(), new SortedMap<Price, number>()];
    for (const id of [1, 2]) {
      parts.set(`part ${id}`, id);
      prices.set([100, id], id);
    }
    return { parts, prices };
  },
  command: ofType<{ from: number; count: number; removes?: boolean }>(),
  apply({ parts, prices }, { from, count, removes = false }) {
    for (let id = from; id < from + count; id++) {
      if (removes) parts.delete(`part ${id}`);
      else parts.set(`part ${id}`, id);
      if (removes) prices.delete([100, id]);
      else prices.set([100, id], id);
    }
    return [[...parts], [...prices]];
  },
});

test('[SM-7] entries of a first state that were removed stay away from a copy', async () => {
  for (const count of [1, 2]) {
    const log = new Replicas(stock.create());
    const { result } = await stock.use(log).propose({ from: 1, count, removes: true });
    assert.deepEqual(
      result.map(({ length }) => length),
      [2 - count, 2 - count],
    );
    const restored = new Replicas(await copy(log.stateMachine, stock.create()));
    const looked = await stock.use(restored).propose({ from: 0, count: 0 });
    assert.deepEqual(looked.result, result);
    assert.equal(await snapshotOf(restored.stateMachine), await snapshotOf(log.stateMachine));
  }
});

test('[SM-7] a snapshot of a SortedMap shows its cut while commands go on', async () => {
  const log = new Replicas(stock.create());
  const calls = stock.use(log);
  await calls.propose({ from: 1, count: 20_000 });
  const expected = await snapshotOf(log.stateMachine);
  const parts: Uint8Array[] = [];
  for await (const chunk of log.stateMachine.snapshot()) {
    parts.push(chunk);
    const from = parts.length * 700;
    await calls.propose({ from, count: 300, removes: true });
    await calls.propose({ from: from + 20_000, count: 200 });
  }
  assert.ok(parts.length > 5, `${parts.length} chunks`);
  assert.equal(Buffer.concat(parts).toString(), expected);
});

const before = defineStateMachine({
  state: () => ({ count: 0 }),
  command: ofType<number>(),
  apply: (state, by) => (state.count += by),
});
const after = defineStateMachine({
  state: () => ({ count: 0, queue: new SortedMap<number, string>() }),
  command: ofType<number>(),
  apply(state, by) {
    if (by > 1) state.queue.set(by, 'later');
    return (state.count += by);
  },
});
const other = defineStateMachine({
  state: () => ({ count: 0, queue: new StateMap<number, string>() }),
  command: ofType<number>(),
  apply: () => undefined,
});

test('[SM-44] code without SortedMap can read a snapshot until one has entries', async () => {
  const [old, newer] = [new Replicas(before.create()), new Replicas(after.create())];
  await before.use(old).propose(1);
  await after.use(newer).propose(1);
  const snapshot = await snapshotOf(newer.stateMachine);
  assert.equal(snapshot, await snapshotOf(old.stateMachine));
  assert.match(snapshot, /^\["holdfast state machine",1\]\n/);
  await after.use(newer).propose(2);
  // Release 0.2.0 rejects a snapshot that begins like this.
  assert.match(await snapshotOf(newer.stateMachine), /^\["holdfast state machine",2\]\n/);
});

test('[SM-9] older code keeps a SortedMap that it does not know', async () => {
  const newer = new Replicas(after.create());
  await after.use(newer).propose(2);
  const kept = await copy(newer.stateMachine, before.create());
  assert.equal(await snapshotOf(kept), await snapshotOf(newer.stateMachine));
  await assert.rejects(copy(newer.stateMachine, other.create()), {
    code: 'configuration-mismatch',
    message: /^state\.queue is a SortedMap in the snapshot, and something else in this code/,
  });
});
