/** A state machine with a schedule, random values and work that fails. */
import type { HoldfastNode, StateMachineDefinition } from '../../../src/index.ts';
import type { Release } from './jobs.ts';

export interface ChoreCommand {
  readonly type: 'begin' | 'run' | 'break' | 'timer' | 'repair' | 'handled' | 'probe';
  /** Numbers the pairs of a timer and an effect that `break` leaves. */
  readonly round: number;
}

export interface ChoreState {
  /** The runs of the schedule, and the dates at which the first and the last were due. */
  readonly runs: number;
  readonly firstDue: number;
  readonly lastDue: number;
  /** Timers and effects of later rounds fail. */
  readonly repaired: number;
  /** How many timers have succeeded. */
  readonly fired: number;
  /** The last round whose effect has succeeded. */
  readonly handled: number;
  /** Changes with each command, so that replicas differ if their random values or dates do. */
  readonly drawn: string;
}

export type ChoresDefinition = StateMachineDefinition<
  ChoreCommand,
  string,
  undefined,
  ChoreState,
  number
>;

export const RUN_EVERY_MS = 1_000;
const RULE = { cron: '* * * * * *', timeZone: 'Europe/Berlin', missed: 'all' } as const;
const INITIAL = { runs: 0, firstDue: 0, lastDue: 0, repaired: 0, fired: 0, handled: 0, drawn: '' };

/** Edited code returns another result for `probe`, and keeps the same state. */
export function choresOf(release: Release, isEdited = false): ChoresDefinition {
  return release.defineStateMachine({
    name: 'chores',
    command: release.ofType<ChoreCommand>(),
    effect: release.ofType<number>(),
    state: () => ({ ...INITIAL }),
    apply(state, { type, round }, { at, caller, date, effect, random, schedule }) {
      state.drawn = `${date} ${caller.type} ${random()} ${random.uuid()}`;
      if (type === 'begin') schedule('runs', RULE, { type: 'run', round });
      if (type === 'repair') state.repaired = round;
      if (type === 'handled') state.handled = Math.max(state.handled, round);
      if (caller.type === 'schedule') {
        state.runs += 1;
        state.firstDue ||= caller.due;
        state.lastDue = caller.due;
      }
      if (type === 'break') {
        at(date, { type: 'timer', round });
        effect(round);
      }
      if (type === 'timer') {
        if (round > state.repaired) throw new Error(`the timer of round ${round} fails`);
        state.fired += 1;
      }
      return isEdited && type === 'probe' ? 'edited' : state.drawn;
    },
    query: (state, _request: undefined) => ({ ...state }),
  });
}

/** An effect becomes a dead letter at its first failure. */
export function handleChores(node: HoldfastNode, chores: ChoresDefinition): void {
  const machine = node.machine(chores);
  const handle = async (round: number): Promise<void> => {
    const { repaired } = await machine.query(undefined);
    if (round > repaired) throw new Error(`the effect of round ${round} fails`);
    await machine.propose({ type: 'handled', round });
  };
  void machine.effects(handle, { attempts: 1, onError: () => undefined });
}
