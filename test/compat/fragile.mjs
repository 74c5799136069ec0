/** A state machine with a command that stops every node, until its entry is skipped. */
import { defineStateMachine, HoldfastError } from 'holdfast';

export const fragile = defineStateMachine({
  name: 'fragile',
  state: () => ({ count: 0 }),
  apply(state, command) {
    if (command === 'break') throw new HoldfastError('internal', 'the state is broken');
    return (state.count += 1);
  },
  query: ({ count }) => count,
});

export const machines = { fragile };

/** Applies one command, and stops the node with another. Returns the token that skips that one. */
export async function breakNode(node) {
  const machine = node.machine(fragile);
  await machine.propose('count');
  machine.propose('break').catch(() => undefined);
  const { message } = await node.stopped;
  await node.stop();
  return /--skip-entry ([\w-]+)/.exec(message)[1];
}
