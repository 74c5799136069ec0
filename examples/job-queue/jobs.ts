/** The queue's state machine: the same code on nodes and clients. */
import { defineStateMachine, ofType, StateMap } from 'holdfast';

export interface Job {
  readonly id: string;
  readonly task: string;
  /** Counts from 1. */
  readonly attempt: number;
}

type Command =
  | { readonly type: 'add'; readonly task: string }
  | { readonly type: 'done' | 'start'; readonly job: Job }
  | { readonly type: 'failed'; readonly job: Job; readonly reason: string };

/**
 * In version 2 the queue also keeps why jobs were given up. Your program has only the newest
 * version. This one has both, since it upgrades its own nodes.
 */
export const jobsOf = (version: 1 | 2) =>
  defineStateMachine({
    name: 'jobs',
    version,
    command: ofType<Command>(),
    effect: ofType<Job>(),
    event: ofType<{ readonly task: string; readonly end: 'done' | 'given up' }>(),
    writes: ['jobs/'],
    state: () => ({
      open: new StateMap<string, Job>(),
      /** How many jobs were done or given up. */
      ended: 0,
      reasons: new StateMap<string, string>(),
    }),
    apply(state, command, { index, version: active, effect, after, emit, keys }) {
      // Programs without this code can read or watch how long the queue is.
      const count = (): void => keys.put('jobs/open', `${state.open.size}`);
      const start = (job: Job): void => {
        state.open.set(job.id, job);
        effect(job); // The leader does the work.
      };
      if (command.type === 'add') {
        start({ id: `${index}`, task: command.task, attempt: 1 });
        return count();
      }
      const { id, task, attempt } = command.job;
      // Deduplicate: after a change of leader the same report may arrive twice.
      if (state.open.get(id)?.attempt !== attempt) return;
      if (command.type === 'start') {
        start({ id, task, attempt: attempt + 1 });
      } else if (command.type === 'failed' && attempt < 3) {
        after(50 * 2 ** attempt, { type: 'start', job: command.job });
      } else {
        state.open.delete(id);
        state.ended += 1;
        count();
        emit({ task, end: command.type === 'done' ? 'done' : 'given up' });
        // Nodes with version 1 lack this rule, so it applies only once all nodes have version 2.
        if (command.type === 'failed' && active >= 2) state.reasons.set(task, command.reason);
      }
    },
    query: ({ open, ended, reasons }) => ({
      open: [...open.values()],
      ended,
      reasons: [...reasons],
    }),
  });
