/**
 * The second version of the job queue keeps the jobs that were given up, with the reason. Until all
 * nodes have this code, the check of `version` makes it behave like the first.
 */
import { defineStateMachine, ofType, StateMap } from 'holdfast';
import { z } from 'zod';
import type { Attempt } from './jobs-1.ts';

interface GivenUp {
  readonly task: string;
  readonly reason: string;
}

const MAX_ATTEMPTS = 3;

const Command = z.discriminatedUnion('type', [
  z.object({ type: z.literal('add'), batch: z.int(), tasks: z.array(z.string()) }),
  z.object({ type: z.literal('finished'), id: z.string() }),
  z.object({ type: z.literal('failed'), id: z.string(), attempt: z.int(), reason: z.string() }),
]);

export const jobs = defineStateMachine({
  version: 2,
  command: Command,
  effect: ofType<Attempt>(),
  state: () => ({
    open: new StateMap<string, Attempt>(),
    batch: 0,
    finished: 0,
    givenUp: 0,
    /** New in version 2. */
    failures: new StateMap<string, GivenUp>(),
  }),
  apply(state, command, { index, effect, version }) {
    const start = (attempt: Attempt): void => {
      state.open.set(attempt.id, attempt);
      effect(attempt);
    };
    if (command.type === 'add') {
      if (command.batch <= state.batch) return;
      state.batch = command.batch;
      for (const [i, task] of command.tasks.entries()) {
        start({ id: `${index}-${i}`, task, attempt: 1 });
      }
      return;
    }
    const job = state.open.get(command.id);
    if (command.type === 'finished') {
      if (state.open.delete(command.id)) state.finished += 1;
    } else if (job?.attempt === command.attempt) {
      if (job.attempt < MAX_ATTEMPTS) {
        start({ ...job, attempt: job.attempt + 1 });
      } else {
        state.open.delete(job.id);
        state.givenUp += 1;
        if (version >= 2) state.failures.set(job.id, { task: job.task, reason: command.reason });
      }
    }
  },
  query: ({ open, finished, givenUp, failures }) => {
    const [example] = failures.values();
    return { open: open.size, finished, givenUp, kept: failures.size, example };
  },
});
