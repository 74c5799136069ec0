// For `holdfast serve --machines`. The packaged command is a bundle, and has to share its classes.
import { defineStateMachine } from 'holdfast';

const counter = defineStateMachine({
  name: 'counter',
  internal: (command) => command === 'internal',
  state: () => ({}),
  apply: (_state, command, { effect }) => effect(command),
});

export const machines = { counter };

export async function start(node) {
  const machine = node.machine(counter);
  const { code } = await machine.propose('internal').catch((error) => error);
  void machine.effects((text) => {
    console.log(text);
    process.kill(process.pid, 'SIGTERM');
  });
  await machine.propose(`an internal command gets ${code}`);
}
