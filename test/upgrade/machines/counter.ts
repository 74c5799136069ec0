import { defineStateMachine, StateMap, type StateMachineDefinition } from 'holdfast';

export interface Add {
  readonly worker: number;
  readonly by: number;
}

export interface Counted {
  /** The amount added: ten times as much from version 2 on. */
  readonly added: number;
  /** The sum of this worker. */
  readonly sum: number;
}

/** The state machine as a program of this version defines it. */
export function counterOf(
  version: number,
): StateMachineDefinition<Add, Counted, number, number, never> {
  return defineStateMachine({
    name: 'counter',
    version,
    state: () => ({ sums: new StateMap<number, number>() }),
    apply({ sums }, { worker, by }: Add, context): Counted {
      // The code of version 1 knows nothing of another rule.
      const added = version >= 2 && context.version >= 2 ? 10 * by : by;
      const sum = (sums.get(worker) ?? 0) + added;
      sums.set(worker, sum);
      return { added, sum };
    },
    query: ({ sums }, worker: number) => sums.get(worker) ?? 0,
  });
}
