/** The state of a job queue and the commands that change it: the first version of this code. */
import { defineStateMachine, ofType, StateMap } from 'holdfast';
import { z } from 'zod';

/** One attempt to do a job. The leader hands it to a worker. */
export interface Attempt {
  readonly id: string;
  readonly task: string;
  /** Counts from 1. */
  readonly attempt: number;
}

const MAX_ATTEMPTS = 3;

const Command = z.discriminatedUnion('type', [
  z.object({ type: z.literal('add'), batch: z.int(), tasks: z.array(z.string()) }),
  z.object({ type: z.literal('finished'), id: z.string() }),
  z.object({ type: z.literal('failed'), id: z.string(), attempt: z.int(), reason: z.string() }),
]);

export const jobs = defineStateMachine({
  command: Command,
  effect: ofType<Attempt>(),
  state: () => ({
    open: new StateMap<string, Attempt>(),
    /** The last batch that was added. */
    batch: 0,
    finished: 0,
    givenUp: 0,
  }),
  apply(state, command, { index, effect }) {
    if (command.type === 'add') {
      // Deduplicate: the client got no response, and sent the batch again.
      if (command.batch <= state.batch) return;
      state.batch = command.batch;
      for (const [i, task] of command.tasks.entries()) {
        const first = { id: `${index}-${i}`, task, attempt: 1 };
        state.open.set(first.id, first);
        effect(first);
      }
      return;
    }
    const job = state.open.get(command.id);
    if (command.type === 'finished') {
      if (state.open.delete(command.id)) state.finished += 1;
    } else if (job?.attempt === command.attempt) {
      if (job.attempt < MAX_ATTEMPTS) {
        const next = { ...job, attempt: job.attempt + 1 };
        state.open.set(job.id, next);
        effect(next);
      } else {
        state.open.delete(job.id);
        state.givenUp += 1;
      }
    }
  },
  query: ({ open, finished, givenUp }) => ({ open: open.size, finished, givenUp }),
});
