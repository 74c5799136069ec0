/** A state machine with timers, effects, events and keys, defined with any release's functions. */
import type * as holdfast from '../../../src/index.ts';

export type Release = typeof holdfast;

export interface JobCommand {
  readonly type: 'add' | 'fire' | 'throw';
  readonly worker: string;
}

export interface Counts {
  readonly added: number;
  readonly fired: number;
}

/** Each effect's handler writes a key with this prefix and the effect's text. */
export const HANDLED = 'handled/';
const TIMER_MS = 300;

/** `add` returns the number of the job, and sets a timer. The timer leaves an effect. */
export function jobsOf({
  defineStateMachine,
  ofType,
  StateMap,
}: Release): holdfast.StateMachineDefinition<JobCommand, number, string, Counts, string, number> {
  return defineStateMachine({
    name: 'jobs',
    command: ofType<JobCommand>(),
    effect: ofType<string>(),
    event: ofType<number>(),
    writes: ['work/'],
    state: () => ({ counts: new StateMap<string, Counts>() }),
    apply({ counts }, { type, worker }, { after, effect, emit, keys }) {
      const { added, fired } = counts.get(worker) ?? { added: 0, fired: 0 };
      if (type === 'fire') {
        counts.set(worker, { added, fired: fired + 1 });
        effect(`${worker}/${fired + 1}`);
        return fired + 1;
      }
      counts.set(worker, { added: added + 1, fired });
      after(TIMER_MS, { type: 'fire', worker });
      keys.put(`work/${worker}`, String(added + 1));
      emit(worker, added + 1);
      if (type === 'throw') throw new Error('this command is rolled back');
      return added + 1;
    },
    query: ({ counts }, worker: string) => counts.get(worker) ?? { added: 0, fired: 0 },
  });
}

export function handleJobs(node: holdfast.HoldfastNode, jobs: ReturnType<typeof jobsOf>): void {
  void node.machine(jobs).effects(async (job) => {
    await node.registry.put(`${HANDLED}${job}`, '');
  });
}
