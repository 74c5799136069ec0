/** A machine whose sum of fractions depends on the order of addition, which a restore reverses. */
import type { MachineTest } from '../../../../jepsen-lite/index.ts';
import { defineStateMachine, StateMap } from '../../../../src/index.ts';
import { testOf, type Add } from './calls.ts';

function define() {
  let parts: number[] = [];
  return defineStateMachine({
    state: () => ({ all: new StateMap<number, number>(), sum: 0 }),
    apply(state, { by }: Add) {
      if (parts.length !== state.all.size) parts = [...state.all.values()].toReversed();
      parts.push(by / 10);
      state.all.set(state.all.size, by / 10);
      state.sum = parts.reduce((sum, part) => sum + part, 0);
      return by;
    },
  });
}

const test: MachineTest = { ...testOf(define()), stateMachine: () => define().create() };
export default test;
