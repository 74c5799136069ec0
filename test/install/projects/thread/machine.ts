import { defineStateMachine, type CommandContext } from 'holdfast';

export const echo = defineStateMachine({
  name: 'echo',
  state: () => ({}),
  apply: (_state, text: string, { effect }: CommandContext<string>) => effect(text),
});
