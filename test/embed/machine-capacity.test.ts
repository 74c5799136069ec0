/** A state machine beside the registry that reaches the memory for the state. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  defineStateMachine,
  Holdfast,
  HoldfastError,
  MemoryLogStore,
  StateMap,
} from '../../src/index.ts';
import { until } from '../support/until.ts';
import { SETTINGS } from './support/cluster.ts';

const texts = defineStateMachine({
  name: 'texts',
  state: () => ({ texts: new StateMap<number, string>() }),
  apply(state, { id, text }: { readonly id: number; readonly text?: string }) {
    if (text === undefined) state.texts.delete(id);
    else state.texts.set(id, text);
    return state.texts.size;
  },
});

function isFull(error: unknown): boolean {
  return error instanceof HoldfastError && error.code === 'state-full';
}

test('[SM-113] a machine that fills the memory can be emptied, and then goes on', async () => {
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: { ...SETTINGS, maxStateBytes: 500_000 },
    machines: { texts },
  });
  const machine = node.machine(texts);
  const add = (id: number): Promise<unknown> => machine.propose({ id, text: 'x'.repeat(5000) });
  let count = 0;
  await until('the refusal', async () => {
    const rejection = await add(count++).then(
      () => undefined,
      (error: unknown) => error,
    );
    if (rejection !== undefined && !isFull(rejection)) throw rejection;
    return rejection !== undefined;
  });
  assert.ok(count > 10 && count < 100, `${count} texts`);
  for (let id = 0; id < count; id++) await machine.propose({ id });
  await until('room', () =>
    add(0).then(
      () => true,
      (error: unknown) => !isFull(error),
    ),
  );
});

test('[REG-121] a burst of deletes empties a full state, whatever its results take', async () => {
  await using node = await Holdfast.start({
    id: 'a',
    listen: '127.0.0.1:0',
    store: new MemoryLogStore(),
    settings: { ...SETTINGS, maxStateBytes: 500_000 },
  });
  const keys: string[] = [];
  await assert.rejects(async () => {
    while (keys.length < 200) {
      await node.registry.put(`k${keys.length}`, 'x'.repeat(5000));
      keys.push(`k${keys.length}`);
    }
  }, isFull);
  // These results use up the memory for results. Those of the deletes are as large as the state, so
  // the client has to retry some of the deletes.
  await assert.rejects(Promise.all(keys.map((key) => node.registry.persist(key))), isFull);
  const deleted = await Promise.all(keys.map((key) => node.registry.delete(key)));
  assert.equal(deleted.filter((record) => record !== undefined).length, keys.length);
});
