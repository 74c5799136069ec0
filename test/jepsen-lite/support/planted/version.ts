/** A newer version whose new rule does not check which version is active. */
import type { MachineTest } from '../../../../jepsen-lite/index.ts';
import { defineStateMachine, StateMap } from '../../../../src/index.ts';
import { testOf, type Add } from './calls.ts';

const state = () => ({ jobs: new StateMap<string, number>() });
const earlier = defineStateMachine({
  state,
  apply({ jobs }, { id, by }: Add): string {
    jobs.set(id, by);
    return 'added';
  },
});
const newer = defineStateMachine({
  version: 2,
  state,
  apply({ jobs }, { id, by }: Add): string {
    if (by < 3) return 'too little';
    jobs.set(id, by);
    return 'added';
  },
});

const test: MachineTest = { ...testOf(newer), earlier: { stateMachine: earlier.create } };
export default test;
