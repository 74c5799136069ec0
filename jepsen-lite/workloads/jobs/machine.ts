/** The state machine of the workload `machine-jobs`. It keeps a record of each timer that fires. */
import { defineStateMachine, StateMap } from '../../../src/machine/index.ts';
import type { CommandContext, StateMachineDefinition } from '../../../src/machine/index.ts';
import { runName, topicOf, type Job, type Run, type Stamp } from '../../checkers/jobs/records.ts';

export const PREFIX = 'jobs/';
const LARGE_VALUE = 'x'.repeat(30_000);
/**
 * A `fragile` schedule runs every second. While the machine is broken, its runs throw at this
 * interval.
 */
const FRAGILE_EVERY_MS = 3_000;

export type Command =
  | { readonly type: 'add'; readonly job: Job }
  /** `dueTime` is the cluster time that a timer of `after` waits for. */
  | { readonly type: 'run'; readonly job: Job; readonly dueTime?: number }
  | { readonly type: 'cancel'; readonly id: string }
  | { readonly type: 'unschedule'; readonly name: string }
  /** Sets whether the machine is broken. While it is, jobs marked `fragile` throw. */
  | { readonly type: 'break'; readonly isBroken: boolean };

export interface Result extends Stamp {
  /** The id of a new timer, or whether there was something to cancel. */
  readonly value: string | boolean | null;
}

export interface Ledger {
  readonly runs: readonly Run[];
  /** The number of events that were emitted. */
  readonly events: number;
}

interface State {
  /**
   * The job runs, keyed by the number of their first event, so that a duplicate run does not
   * overwrite the first.
   */
  readonly runs: StateMap<number, Run>;
  events: number;
  isBroken: boolean;
}

type Context = CommandContext<Job, Command, number>;
export type JobsMachine = StateMachineDefinition<Command, Result, undefined, Ledger, Job, number>;

/**
 * Defines the `jobs` machine. Another `eventsPerCommand` simulates code that was edited without a
 * new version.
 */
export function defineJobs(eventsPerCommand: number): JobsMachine {
  return defineStateMachine({
    name: 'jobs',
    writes: [PREFIX],
    internal: ({ type }: Command) => type === 'run',
    state: (): State => ({ runs: new StateMap(), events: 0, isBroken: false }),
    apply(state, command: Command, context: Context): Result {
      const stamp = { number: state.events, date: context.date };
      for (let i = 0; i < eventsPerCommand; i++) {
        context.emit(topicOf(state.events), state.events);
        state.events += 1;
      }
      return { ...stamp, value: execute(state, command, context, stamp) };
    },
    query: ({ runs, events }): Ledger => ({ runs: [...runs.values()], events }),
  });
}

export const jobs: JobsMachine = defineJobs(3);

function execute(state: State, command: Command, context: Context, stamp: Stamp): Result['value'] {
  if (command.type === 'add') return add(command.job, context);
  if (command.type === 'cancel') return context.cancel(command.id);
  if (command.type === 'unschedule') return context.unschedule(command.name);
  if (command.type === 'break') state.isBroken = command.isBroken;
  else run(state, command, context, stamp);
  return null;
}

function add(job: Job, { after, at, schedule, effect, keys, time, date }: Context): string | null {
  const { type, name, delayMs, key } = job;
  const command = { type: 'run', job } as const;
  if (type === 'after') return after(delayMs, { ...command, dueTime: time + delayMs });
  if (type === 'at') return at(date + delayMs, command);
  if (type === 'effect') effect(job);
  else schedule(name, { cron: '* * * * * *', missed: job.missed ?? 'once' }, command);
  // A quota may reject this put after `apply` has returned. The job must then be rolled back too.
  if (key !== undefined) keys.put(key, name);
  return null;
}

function run(
  state: State,
  { job, dueTime }: Extract<Command, { type: 'run' }>,
  context: Context,
  stamp: Stamp,
): void {
  const { caller, keys, time, date } = context;
  const due = 'due' in caller ? caller.due : date;
  const isFragile = job.type !== 'schedule' || due % FRAGILE_EVERY_MS === 0;
  if (job.trouble === 'fragile' && isFragile && state.isBroken) throw new Error('out of order');
  if (job.key !== undefined) keys.put(job.key, job.trouble === 'large' ? LARGE_VALUE : job.name);
  if (job.trouble === 'chained') {
    // The job continues in another timer, which `maxMachineTimers` may reject.
    const { trouble: _trouble, ...rest } = job;
    context.after(0, { type: 'run', job: rest, dueTime: time });
    return;
  }
  const lateMs = dueTime === undefined ? date - due : time - dueTime;
  const name = job.type === 'schedule' ? runName(job.name, due) : job.name;
  state.runs.set(stamp.number, { ...stamp, name, due, lateMs });
}
