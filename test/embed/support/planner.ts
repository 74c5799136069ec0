import { defineStateMachine, ofType } from '../../../src/index.ts';
import type { ScheduleOptions, StateMachineDefinition } from '../../../src/index.ts';

type Planner = StateMachineDefinition<ScheduleOptions | null, void, undefined, unknown, never>;

/** Sets a schedule with the rule that it gets. */
export const planner: Planner = defineStateMachine({
  name: 'planner',
  command: ofType<ScheduleOptions | null>(),
  state: () => ({}),
  apply(_state, rule, { schedule }) {
    if (rule !== null) schedule('run', rule, null);
  },
});
