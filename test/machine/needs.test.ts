/** Clients whose definition is newer than the active version. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect, Holdfast, MemoryLogStore } from '../../src/index.ts';
import { defineStateMachine } from '../../src/machine/index.ts';
import { SETTINGS } from '../embed/support/cluster.ts';

interface Command {
  readonly by: number;
  readonly twice?: boolean;
}

/** From version 2 on, a command can count twice. */
const counterOf = (version: number) =>
  defineStateMachine({
    name: 'counter',
    version,
    needs: ({ twice }: Command) => (twice === undefined ? 1 : 2),
    state: () => ({ count: 0 }),
    apply(state, { by, twice = false }: Command) {
      if (twice && version === 1) throw new Error('this code cannot read the command');
      state.count += twice ? 2 * by : by;
      return state.count;
    },
  });
const [older, newer] = [counterOf(1), counterOf(2)];
const OPTIONS = { id: 'a', listen: '127.0.0.1:0', settings: SETTINGS };
const TOO_EARLY = { code: 'wrong-version', message: /needs version 2.*, but version 1 is active/ };

test('[SM-115] a command is rejected until the version that it needs is active', async () => {
  const store = new MemoryLogStore();
  {
    await using node = await Holdfast.start({ ...OPTIONS, machines: { counter: older }, store });
    await using client = await connect({ endpoints: [node.address] });
    for (const caller of [node, client]) {
      await assert.rejects(caller.machine(newer).propose({ by: 1, twice: true }), TOO_EARLY);
      await caller.machine(newer).propose({ by: 1 });
    }
  }
  const machines = { counter: newer };
  await using node = await Holdfast.start({ ...OPTIONS, machines, store: new MemoryLogStore() });
  const { result } = await node.machine(newer).propose({ by: 1, twice: true });
  assert.equal(result, 2);
});

test('[SM-115] so it is in a cluster with one state machine of its own', async () => {
  const store = new MemoryLogStore();
  await using node = await Holdfast.start({ ...OPTIONS, stateMachine: older.create(), store });
  const message = /needs version 2.*, and 1 is active/;
  await assert.rejects(newer.use(node).propose({ by: 1, twice: true }), { ...TOO_EARLY, message });
  assert.equal((await newer.use(node).propose({ by: 1 })).result, 1);
});

test('[SM-115] `needs` returns a version that the definition knows', async () => {
  const wrong = defineStateMachine({ needs: () => 2, state: () => ({}), apply: () => 0 });
  const host = { propose: () => assert.fail(), query: () => assert.fail() };
  await assert.rejects(wrong.use(host).propose({}), {
    code: 'invalid-argument',
    message: /`needs` returned 2: it must be a whole number from 1 to the definition's .* is 1/,
  });
});
