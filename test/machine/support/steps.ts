/** A state machine without a node, whose commands are functions of the test. */
import { SortedMap, StateMap, type CommandContext } from '../../../src/machine/index.ts';
import { DefinedHostedMachine } from '../../../src/machine/hosted-machine.ts';
import { decodeApplied, encodeCommand } from '../../../src/machine/messages.ts';
import type { HostedMachine, MachineCall } from '../../../src/registry/index.ts';

export interface StepState {
  readonly map: StateMap<string | number, unknown>;
  readonly sorted: SortedMap<(string | number)[], unknown>;
  value: unknown;
}

/** `text` is the command in the log. */
export type Step = (state: StepState, context: CommandContext<unknown>, text: string) => unknown;

export type StepMachine = DefinedHostedMachine<
  StepState,
  string,
  string,
  unknown,
  undefined,
  unknown,
  unknown,
  never
>;

let present: Step;
const indexes = new WeakMap<HostedMachine, number>();

/** Its query counts the values of `map` that keep their identity between two reads. */
export function stepMachine(): StepMachine {
  return new DefinedHostedMachine({
    state: (): StepState => ({ map: new StateMap(), sorted: new SortedMap(), value: null }),
    apply: (state, text, context) => present(state, context, text),
    query: ({ map }) =>
      Array.from(map.keys()).filter((key) => map.get(key) === map.get(key)).length,
  });
}

/** Commits the step, or rolls it back and throws. */
export function run(hosted: HostedMachine, step: Step, text = ''): unknown {
  present = step;
  const index = (indexes.get(hosted) ?? 0) + 1;
  indexes.set(hosted, index);
  try {
    const result = hosted.run(encodeCommand(text, undefined), {
      index,
      term: 1,
      time: 0,
      level: 4,
    } as MachineCall);
    hosted.commit();
    return decodeApplied(result).result;
  } finally {
    hosted.rollBack();
  }
}

export function restored(
  snapshot: Iterable<Uint8Array>,
  hosted: HostedMachine = stepMachine(),
): HostedMachine {
  const reader = hosted.reader();
  for (const piece of snapshot) reader.push(piece);
  reader.finish()();
  return hosted;
}
