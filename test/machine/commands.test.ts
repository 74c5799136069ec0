/** Commands from the caller to the replicas, and what comes back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import {
  defineStateMachine,
  ofType,
  StateMap,
  type StandardSchema,
} from '../../src/machine/index.ts';
import { codecs, type HoldfastError } from '../../src/index.ts';
import { copy, Replicas, snapshotOf } from './support/replicas.ts';

test('[SM-1] the caller applies the schema once, and what it returns enters the log', async () => {
  let checks = 0;
  const add = z.object({
    by: z.coerce.number().refine(() => (checks += 1) > 0),
    tag: z.string().default('none'),
  });
  const strict = z.object({ by: z.literal(7) });
  const define = (command: StandardSchema<z.input<typeof add>, unknown>) =>
    defineStateMachine({
      command,
      state: () => ({ log: [] as unknown[] }),
      apply(state, added) {
        state.log = [...state.log, added];
        return added;
      },
    });
  const definition = define(add);
  // The second replica runs another version of the code, whose schema rejects the command.
  const log = new Replicas(definition.create(), define(strict).create());
  const { result } = await definition.use(log).propose({ by: '3' });
  assert.deepEqual(result, { by: 3, tag: 'none' });
  assert.equal(checks, 1);
  assert.equal(await snapshotOf(log.machines[1]!), await snapshotOf(log.machines[0]!));

  const error: HoldfastError = await definition
    .use(log)
    .propose({ by: 'x', tag: 1 as never })
    .then(
      () => assert.fail(),
      (thrown) => thrown,
    );
  assert.equal(error.code, 'invalid-value');
  assert.deepEqual(
    error.issues?.map(({ path }) => path),
    [['by'], ['tag']],
  );
  assert.match(error.message, /^the command: by: .*; tag: /);
  assert.equal(log.log.length, 1);
});

test('[SM-1] an asynchronous schema of another library works, too', async () => {
  const even: StandardSchema<number, { readonly half: number }> = {
    '~standard': {
      version: 1,
      vendor: 'a test',
      validate: async (value) =>
        typeof value === 'number' && value % 2 === 0
          ? { value: { half: value / 2 } }
          : { issues: [{ message: 'it is odd', path: [{ key: 'number' }] }] },
    },
  };
  const definition = defineStateMachine({
    command: even,
    state: () => ({}),
    apply: (_state, { half }) => half,
  });
  const calls = definition.use(new Replicas(definition.create()));
  assert.equal((await calls.propose(8)).result, 4);
  await assert.rejects(calls.propose(7), { message: 'the command: number: it is odd' });
});

test('[SM-2] a command that JSON cannot express is rejected before it is proposed', async () => {
  const definition = defineStateMachine({
    command: ofType<unknown>(),
    state: () => ({}),
    apply: (_state, command) => command,
  });
  const log = new Replicas(definition.create());
  const calls = definition.use(log);
  const circle: unknown[] = [];
  circle.push(circle);
  const rejected: readonly (readonly [unknown, RegExp])[] = [
    [{ at: new Date() }, /'at' is no plain object but Date/],
    [{ by: Number.NaN }, /'by' is NaN/],
    [{ by: 1n }, /'by' is a bigint/],
    [[1, undefined], /\[1\] is undefined/],
    [undefined, /it is undefined/],
    [new Map(), /it is no plain object but Map/],
    [Uint8Array.of(1), /it is no plain object but Uint8Array/],
    [circle, /contains itself/],
    [{ run: () => 1 }, /'run' is a function/],
  ];
  for (const [command, message] of rejected) {
    await assert.rejects(calls.propose(command), { code: 'invalid-value', message });
  }
  assert.equal(log.log.length, 0);
  // An optional property that is undefined is simply absent.
  const given = { a: undefined, text: 'ä\ud800', list: [null, 1.5, true] };
  const { result } = await calls.propose(given);
  assert.deepEqual(result, { text: 'ä\ud800', list: [null, 1.5, true] });
});

test('[SM-3] `propose` resolves to the result and the log index', async () => {
  const definition = defineStateMachine({
    state: () => ({ sum: 0 }),
    apply(state, { by }: { by: number }, { index }) {
      state.sum += by;
      return by === 0 ? undefined : { sum: state.sum, index };
    },
    query: ({ sum }, { times }: { times: number }) => (times === 0 ? undefined : sum * times),
  });
  const calls = definition.use(new Replicas(definition.create()));
  assert.deepEqual(await calls.propose({ by: 2 }), { result: { sum: 2, index: 10 }, index: 10 });
  assert.deepEqual(await calls.propose({ by: 0 }), { result: undefined, index: 12 });
  assert.equal(await calls.query({ times: 3 }), 6);
  assert.equal(await calls.query({ times: 0 }), undefined);
});

test('[SM-14] a codec decides how commands are kept in the log', async () => {
  const definition = defineStateMachine({
    codec: codecs.bytes,
    state: () => ({ sum: 0 }),
    apply(state, bytes) {
      for (const byte of bytes) state.sum += byte;
      return state.sum;
    },
  });
  const log = new Replicas(definition.create(), definition.create());
  const calls = definition.use(log);
  assert.equal((await calls.propose(Uint8Array.of(1, 2, 250))).result, 253);
  assert.deepEqual([...log.log[0]!.command.subarray(1)], [1, 2, 250]);
  await assert.rejects(calls.propose('text' as never), { code: 'invalid-value' });
});

test('[SM-13] apply always knows the active version', async () => {
  const definition = defineStateMachine({
    version: 3,
    state: () => ({}),
    apply: (_state, _command: null, { version }) => version,
  });
  const machine = definition.create();
  const log = new Replicas(machine);
  const calls = definition.use(log);
  assert.equal((await calls.propose(null)).result, 1);
  log.version = 3;
  assert.equal((await calls.propose(null)).result, 3);
  // The context has no version, as on a node that does not track versions.
  const result = machine.apply(log.log[0]!.command, { index: 1, term: 1, time: 1 });
  assert.equal(Buffer.from(result).toString(), '1 1');
  assert.equal((machine as { version?: number }).version, 3);
});

test('[SM-9] versions with other properties have equal snapshots until one is used', async () => {
  const old = defineStateMachine({
    state: () => ({ names: new StateMap<string, number>(), count: 0 }),
    apply(state, { name }: { name: string }) {
      state.names.set(name, state.count);
      state.count += 1;
    },
  });
  const recent = defineStateMachine({
    version: 2,
    state: () => ({
      aliases: new StateMap<string, string>(),
      count: 0,
      isPaused: false as boolean | undefined,
      names: new StateMap<string, number>(),
    }),
    apply(state, { name }: { name: string }, { version }) {
      state.names.set(name, state.count);
      state.count += 1;
      if (version < 2) return;
      state.aliases.set(name, name);
      state.isPaused = name === 'c' ? true : undefined;
    },
  });
  const log = new Replicas(old.create(), recent.create());
  const calls = old.use(log);
  await calls.propose({ name: 'a' });
  assert.equal(await snapshotOf(log.machines[1]!), await snapshotOf(log.machines[0]!));
  // All nodes have the new code now, one of them by a snapshot of the old one.
  log.machines[0] = await copy(log.machines[0]!, recent.create());
  log.version = 2;
  for (const name of ['b', 'c', 'b']) {
    await calls.propose({ name });
    const snapshot = await snapshotOf(log.machines[0]);
    assert.equal(await snapshotOf(log.machines[1]!), snapshot);
    // Older code preserves what it does not know, as after a downgrade.
    assert.equal(await snapshotOf(await copy(log.machines[0], old.create())), snapshot);
  }
});

const withState = (state: () => object) =>
  defineStateMachine({
    state,
    apply: (fields, value: number) => void Object.assign(fields, { other: value }),
  });

test('[SM-9] a property that has become another kind is rejected', async () => {
  const machine = withState(() => ({ items: 1, other: 0 })).create();
  const log = new Replicas(machine);
  await withState(() => ({}))
    .use(log)
    .propose(5);
  const other = withState(() => ({ other: new StateMap() })).create();
  const message = /state\.other is a value in the snapshot, .* the new type under another name/;
  await assert.rejects(copy(machine, other), { code: 'configuration-mismatch', message });
});

test('[SM-15] a definition that cannot work is rejected at once', () => {
  const good = { state: () => ({}), apply: () => undefined };
  const shared = { map: new StateMap() };
  const rejected: readonly (readonly [object, RegExp])[] = [
    [{ ...good, aply: 1 }, /did you mean 'apply'/],
    [{ ...good, apply: undefined }, /the functions state and apply/],
    [{ ...good, command: { by: 'number' } }, /command takes a schema/],
    [{ ...good, version: 0 }, /version 0: it must be a whole number from 1/],
    [{ ...good, state: () => 1 }, /it must return an object/],
    [{ ...good, state: async () => ({}) }, /state: it returned a promise: it must not be async/],
    [{ ...good, state: () => Promise.reject(new Error('unheard')) }, /must not be async/],
    [{ ...good, state: () => ({ at: new Date() }) }, /state\.at: it is no plain object but Date/],
    [{ ...good, state: () => shared }, /two calls returned the same object/],
    [{ ...good, state: () => ({ ...shared }) }, /the same map in the property 'map'/],
  ];
  for (const [options, message] of rejected) {
    assert.throws(() => defineStateMachine(options as typeof good).create(), message);
  }
  const definition = defineStateMachine(good);
  assert.throws(
    () => definition.use({ registry: {} } as never),
    /`use` needs a node with this definition/,
  );
});
