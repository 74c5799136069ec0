/** A state machine whose commands become effects. Both threads of a node import it. */
import { defineStateMachine } from 'holdfast';

export const mails = defineStateMachine({
  name: 'mails',
  state: () => ({}),
  apply: (_state, to, { effect }) => effect(to),
});
