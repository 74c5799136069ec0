/** Values that JSON alters: replicas restored from a snapshot must not see another state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defineStateMachine, ofType, StateMap } from '../../src/machine/index.ts';
import { copy, Replicas, snapshotOf } from './support/replicas.ts';

type Values = StateMap<string | number, unknown>;
interface Fields {
  readonly map: Values;
  one: unknown;
}

const shared = { in: 'two places' };
const symbol = Symbol('hidden');
let outside = 1;

/** Each step writes a value that JSON cannot represent, or represents differently. */
const steps: Readonly<Record<string, (state: Fields) => unknown>> = {
  'a key of -0': ({ map }) => map.set(-0, 'zero'),
  'the same key again': ({ map }) => map.set(0, 'still one entry'),
  'keys that are equal as text': ({ map }) => [map.set(1, 'number'), map.set('1', 'text')],
  'a key with half of a surrogate pair': ({ map }) => [map.set('\ud800', 1), map.set('\udc00', 2)],
  'a value of -0': (state) => [state.map.set('a', -0), state.map.set('b', [-0]), (state.one = -0)],
  'an undefined property': (state) => {
    state.map.set('c', { absent: undefined, list: [{ absent: undefined }] });
    state.one = { absent: undefined };
  },
  'a getter that uses what changes': ({ map }) =>
    map.set('d', {
      get now() {
        return outside;
      },
    }),
  'symbols and hidden properties': ({ map }) => {
    const value = { seen: 1, [symbol]: 2 };
    map.set('e', Object.defineProperty(value, 'hidden', { value: 3 }));
    map.set('f', Object.assign([1, 2], { more: 3 }));
  },
  'a list of a class': ({ map }) =>
    map.set('g', new (class List extends Array<number> {})(1, 2, 3)),
  'one object in two places': (state) => {
    state.map.set('h', [shared, shared]);
    state.map.set('i', shared);
    state.one = shared;
  },
  'an object without a prototype': ({ map }) =>
    map.set('j', Object.assign(Object.create({ inherited: 1, __proto__: null }), { own: 2 })),
  'a property named __proto__': ({ map }) => map.set('k', JSON.parse('{"__proto__":{"a":1}}')),
  undefined: (state) => (state.one = undefined),
};

/** Everything that a program can distinguish, in a form that JSON preserves. */
function seen(value: unknown): unknown {
  if (Object.is(value, -0)) return '-0';
  if (typeof value !== 'object' || value === null) return [typeof value, value ?? String(value)];
  const isList = Array.isArray(value);
  const prototype: unknown = Object.getPrototypeOf(value);
  const isPlain = prototype === (isList ? Array.prototype : Object.prototype);
  const parts = Reflect.ownKeys(value).map((key) => {
    return [String(key), seen((value as Record<PropertyKey, unknown>)[key])];
  });
  return [isList, isPlain, Object.isFrozen(value), parts];
}

const definition = defineStateMachine({
  state: (): Fields => ({ map: new StateMap(), one: 'first' }),
  command: ofType<string>(),
  apply(state, name): unknown {
    if (name !== 'look') return void steps[name]!(state);
    const { map, one } = state as Fields;
    const [pair, alone] = [map.get('h') as readonly unknown[] | undefined, map.get('i')];
    const isShared = [pair?.[0] === pair?.[1], pair?.[0] === alone, one === alone];
    const entries = [...map].map(([key, value]) => [seen(key), seen(value)]);
    return [entries, seen(one), alone !== undefined && isShared];
  },
});

/** Proposes a command to one replica alone. */
const look = async (machine: ReturnType<typeof definition.create>): Promise<unknown> =>
  (await definition.use(new Replicas(machine)).propose('look')).result;

test('[SM-7] no value or key differs on a restored replica', async () => {
  const log = new Replicas(definition.create());
  for (const name of Object.keys(steps)) {
    outside = 1;
    await definition.use(log).propose(name);
    const restored = await copy(log.stateMachine, definition.create());
    outside = 2;
    assert.deepEqual(await look(log.stateMachine), await look(restored), name);
    assert.equal(await snapshotOf(log.stateMachine), await snapshotOf(restored), name);
    assert.equal(log.stateMachine.snapshotBytes, restored.snapshotBytes, name);
  }
});

test('[SM-6] a change after an await is rejected where it is made', async () => {
  const rejections: unknown[] = [];
  const late = async (change: () => void): Promise<void> => {
    await Promise.resolve();
    try {
      change();
    } catch (error) {
      rejections.push(error);
    }
  };
  const careless = defineStateMachine({
    state: () => ({ count: 0, map: new StateMap<string, number>() }),
    command: ofType<number>(),
    apply(state, by) {
      void late(() => (state.count += by));
      void late(() => state.map.set('late', by));
      return state.count;
    },
    query: ({ count, map }) => [count, map.size],
  });
  const log = new Replicas(careless.create());
  const calls = careless.use(log);
  await calls.propose(7);
  await Promise.resolve();
  assert.equal(rejections.length, 2);
  for (const error of rejections) assert.match(String(error), /after an `await`/);
  // Neither a query nor the next command sees the late change.
  assert.deepEqual(await calls.query(), [0, 0]);
  assert.equal((await calls.propose(1)).result, 0);
});

test('[SM-1] a command is what it was when it was proposed', async () => {
  const list = defineStateMachine({
    command: ofType<{ id: number }>(),
    state: () => ({ ids: [] as readonly number[] }),
    apply(state, { id }) {
      state.ids = [...state.ids, id];
      return state.ids;
    },
  });
  const bytes = defineStateMachine({
    command: ofType<Uint8Array>(),
    codec: { encode: (value) => value, decode: (value) => value },
    state: () => ({}),
    apply: (_, value) => Buffer.from(value).toString(),
  });
  const command = { id: 1 };
  const buffer = Buffer.from('right');
  const proposed = list.use(new Replicas(list.create())).propose(command);
  const sent = bytes.use(new Replicas(bytes.create())).propose(buffer);
  command.id = 2;
  buffer.write('WRONG');
  assert.deepEqual((await proposed).result, [1]);
  assert.equal((await sent).result, 'right');
});

test('[SM-6] a first state may be an object of a class, also a sealed one', async () => {
  class Sums {
    sum = 0;
    readonly #step = 2;
    add(times: number): number {
      return (this.sum += times * this.#step);
    }
  }
  const own = defineStateMachine({
    state: () => new Sums(),
    command: ofType<number>(),
    apply: (state, times) => (state as Sums).add(times),
  });
  const sealed = defineStateMachine({
    state: () => Object.seal({ sum: 1 }),
    command: ofType<number>(),
    apply: (state, by) => (state.sum += by),
  });
  for (const { create, use } of [own, sealed]) {
    const log = new Replicas(create());
    await use(log).propose(3);
    const restored = new Replicas(await copy(log.stateMachine, create()));
    assert.equal((await use(restored).propose(1)).result, (await use(log).propose(1)).result);
  }
});
