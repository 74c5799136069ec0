/** A state machine without a node, whose commands are functions of the test. */
import { SortedMap, StateMap, type CommandContext } from '../../../src/machine/index.ts';
import { DefinedGuest } from '../../../src/machine/hosted-machine.ts';
import { decodeApplied, encodeCommand } from '../../../src/machine/messages.ts';
import type { Guest, GuestCall } from '../../../src/registry/index.ts';

export interface StepState {
  readonly map: StateMap<string | number, unknown>;
  readonly sorted: SortedMap<(string | number)[], unknown>;
  value: unknown;
}

/** `text` is the command in the log. */
export type Step = (state: StepState, context: CommandContext<unknown>, text: string) => unknown;

export type StepGuest = DefinedGuest<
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
const indexes = new WeakMap<Guest, number>();

/** Its query counts the values of `map` that keep their identity between two reads. */
export function stepGuest(): StepGuest {
  return new DefinedGuest({
    state: (): StepState => ({ map: new StateMap(), sorted: new SortedMap(), value: null }),
    apply: (state, text, context) => present(state, context, text),
    query: ({ map }) =>
      Array.from(map.keys()).filter((key) => map.get(key) === map.get(key)).length,
  });
}

/** Commits the step, or rolls it back and throws. */
export function run(guest: Guest, step: Step, text = ''): unknown {
  present = step;
  const index = (indexes.get(guest) ?? 0) + 1;
  indexes.set(guest, index);
  try {
    const answer = guest.run(encodeCommand(text, undefined), {
      index,
      term: 1,
      time: 0,
      level: 4,
    } as GuestCall);
    guest.commit();
    return decodeApplied(answer).result;
  } finally {
    guest.takeBack();
  }
}

export function restored(snapshot: Iterable<Uint8Array>, guest: Guest = stepGuest()): Guest {
  const reader = guest.reader();
  for (const piece of snapshot) reader.push(piece);
  reader.finish()();
  return guest;
}
