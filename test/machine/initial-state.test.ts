/** What `state` may return: nothing that would be missing in a snapshot. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defineStateMachine, SortedMap, StateMap } from '../../src/machine/index.ts';
import { copy, Replicas } from './support/replicas.ts';

class Counter {
  #count = 0;
  add(): number {
    return (this.#count += 1);
  }
}

class Users extends Map<string, number> {
  version = 1;
}

const notKept = new RegExp(
  '^defineStateMachine: state: it returned an object of the class \\w+, whose contents ' +
    'are not kept\\. Return an object',
);
const accessor =
  /^defineStateMachine: state: 'double' is a getter or setter, and not kept: compute it in `apply`/;
const nested = /^state\.users: .* is no plain object but StateMap\. Properties are JSON values, S/;

const rejected: Readonly<Record<string, readonly [() => object, RegExp]>> = {
  'a Map': [() => new Map(), notKept],
  'a Set': [() => new Set(), notKept],
  'a StateMap': [() => new StateMap(), notKept],
  'a SortedMap': [() => new SortedMap(), notKept],
  'a Map with a property': [() => new Users(), notKept],
  'an empty array': [() => [], notKept],
  bytes: [() => new Uint8Array(2), notKept],
  'private fields alone': [() => new Counter(), notKept],
  'a getter': [
    () => ({
      get double() {
        return 2;
      },
    }),
    accessor,
  ],
  'a setter': [
    () => ({
      set double(_: number) {
        throw new Error('not called');
      },
    }),
    accessor,
  ],
  'a StateMap in an object': [() => ({ users: { byId: new StateMap() } }), nested],
  'a StateMap in an array': [() => ({ users: [new StateMap()] }), nested],
};

test('[SM-45] a first state whose contents no snapshot would show is rejected', () => {
  for (const [what, [state, message]] of Object.entries(rejected)) {
    const definition = defineStateMachine({ state, apply: () => undefined });
    assert.throws(() => definition.create(), { code: 'invalid-argument', message }, what);
  }
});

const hidden = Symbol('hidden');

test('[SM-45] hidden properties of the state cannot change', async () => {
  const definition = defineStateMachine({
    state: () => Object.assign([1, 2], { [hidden]: 'a constant' }),
    apply(state, change: 'length' | 'hidden' | 'item') {
      if (change === 'length') state.length = 9;
      if (change === 'hidden') Object.assign(state, { [hidden]: 'another' });
      state[0]! += 1;
      return [state[hidden], state[0], state[1]];
    },
  });
  const calls = definition.use(new Replicas(definition.create(), definition.create()));
  await assert.rejects(calls.propose('length'), /read only property 'length'/);
  await assert.rejects(calls.propose('hidden'), /read only property 'Symbol\(hidden\)'/);
  assert.deepEqual((await calls.propose('item')).result, ['a constant', 2, 2]);
});

test('[SM-7] a frozen first state can be restored', async () => {
  const { create, use } = defineStateMachine({
    state: () => Object.freeze({ sum: 1 }) as { sum: number },
    apply: (state, by: number) => (state.sum += by),
  });
  const log = new Replicas(create());
  await use(log).propose(3);
  const restored = new Replicas(await copy(log.stateMachine, create()));
  assert.equal((await use(restored).propose(1)).result, 5);
});
