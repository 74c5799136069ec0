/**
 * The test of the example's job queue, with a mistake in its state machine, which the environment
 * variable `MISTAKE` names. Each run finds `clock`. Whether a run finds another one depends on what
 * is under way when a fault comes, so these may take several seeds. From a clone:
 *
 *     MISTAKE=twice npx jepsen-lite real --machine dist/test/jepsen-lite/support/broken-queue.js
 */
import { jobs } from '../../../examples/fault-injection-queue/jobs-2.ts';
import queueTest, { handOut } from '../../../examples/fault-injection-queue/queue-test.ts';
import type { MachineTest } from '../../../jepsen-lite/index.ts';
import { defineStateMachine, type StateMachineOptions } from '../../../src/index.ts';

interface State {
  batch: number;
  finished: number;
}
type Options = StateMachineOptions<State, unknown, unknown, unknown, unknown, unknown, unknown>;

const { hosted } = jobs.create() as unknown as { readonly hosted: { readonly options: Options } };
const { options } = hosted;
const { apply, query } = options;

const MISTAKES: Readonly<Record<string, () => Partial<Options>>> = {
  /** Each replica counts by its own clock. */
  clock: () => ({
    apply(state, command, context) {
      apply(state, command, context);
      state.finished += Date.now() % 2;
    },
  }),
  /** A batch that a client sends again is added again, so its jobs are handed out twice. */
  twice: () => ({
    apply(state, command, context) {
      state.batch = 0;
      apply(state, command, context);
    },
  }),
  /** The new rules hold before all nodes know them. */
  version: () => ({
    apply: (state, command, context) => apply(state, command, { ...context, version: 2 }),
  }),
  /** A count is kept beside the state, so snapshots lack it. */
  snapshot: () => {
    let finished = 0;
    return {
      apply(state, command, context) {
        const before = state.finished;
        apply(state, command, context);
        finished += state.finished - before;
      },
      query: (state, request) => ({ ...(query!(state, request) as object), finished }),
    };
  },
};

const mistake = MISTAKES[process.env['MISTAKE'] ?? 'clock']!;
const broken = defineStateMachine({ ...options, ...mistake() }) as unknown as typeof jobs;

const { workload, finish, check } = queueTest;
const test: MachineTest = {
  stateMachine: broken.create,
  onStart: handOut(broken),
  earlier: queueTest.earlier,
  workload,
  finish,
  check,
};
export default test;
