/** Timers that a state machine beside the registry sets and cancels. */
import { defineStateMachine, StateMap } from '../../src/machine/index.ts';
import { timers } from '../checkers/timers.ts';
import { below } from './random-choice.ts';
import { STARTUP_ATTEMPTS, whenActive } from './machine-activation.ts';
import type { CreateWorkload, WorkloadContext } from './workload.ts';

interface Alarm {
  readonly timer: string;
  /** When the timer is due, in cluster time. */
  readonly dueMs: number;
  /** How often it has fired. */
  readonly times: number;
  readonly lateMs: number;
}

type Command =
  | { readonly type: 'set'; readonly name: string; readonly afterMs: number }
  | { readonly type: 'cancel' | 'fire'; readonly name: string };

const alarms = defineStateMachine({
  name: 'alarms',
  state: () => ({ all: new StateMap<string, Alarm>() }),
  apply({ all }, command: Command, { time, after, cancel }): boolean {
    const { name } = command;
    if (command.type === 'set') {
      const timer = after(command.afterMs, { type: 'fire', name });
      all.set(name, { timer, dueMs: time + command.afterMs, times: 0, lateMs: 0 });
      return true;
    }
    const alarm = all.get(name);
    if (alarm === undefined) return false;
    if (command.type === 'cancel') return cancel(alarm.timer);
    all.set(name, { ...alarm, times: alarm.times + 1, lateMs: time - alarm.dueMs });
    return true;
  },
  query: ({ all }, name: string) => {
    const { times = 0, lateMs = 0 } = all.get(name) ?? {};
    return { times, lateMs };
  },
});

const MAX_AFTER_MS = 400;
const MAX_PAUSE_MS = 100;
/**
 * The wait before the final reads: long enough for all timers to fire, even by the slowest node's
 * clock and with one more election.
 */
const LAST_PAUSE_MS = 5_000;
/** This many timers are read once more at the end. */
const READ_AGAIN = 60;

export const machineTimersWorkload: CreateWorkload = (first = 0) => {
  const names: string[] = [];
  const setNext = async (context: WorkloadContext): Promise<string | undefined> => {
    const name = `timer-${first + names.length}`;
    names.push(name);
    return (await set(context, name)) ? name : undefined;
  };
  return {
    name: 'machine-timers',
    promise: 'a timer of a state machine fires once, never early, and not once it was cancelled',
    checkers: [timers],
    machines: { alarms },
    setup: (context) => whenActive(context, { alarms }, STARTUP_ATTEMPTS),
    async run(context) {
      while (!context.stopped()) {
        const name = await setNext(context);
        await context.pause(context.random() * MAX_PAUSE_MS);
        if (name === undefined) continue;
        if (context.random() < 0.5) await cancelTimer(context, name);
        await read(context, 'read', name);
      }
    },
    async finish(context) {
      await whenActive(context, { alarms });
      await setNext(context);
      await context.pause(LAST_PAUSE_MS);
      for (const name of names.slice(-READ_AGAIN)) await read(context, 'last-read', name);
    },
  };
};

async function set(context: WorkloadContext, name: string): Promise<boolean> {
  const afterMs = 1 + below(context, MAX_AFTER_MS);
  const result = await context.invoke('set', { key: name, value: afterMs }, () =>
    context.machine(alarms).propose({ type: 'set', name, afterMs }),
  );
  return result !== undefined;
}

async function cancelTimer(context: WorkloadContext, name: string): Promise<void> {
  await context.invoke(
    'cancel',
    { key: name },
    () => context.machine(alarms).propose({ type: 'cancel', name }),
    ({ result }) => ({ output: result }),
  );
}

async function read(
  context: WorkloadContext,
  f: 'read' | 'last-read',
  name: string,
): Promise<void> {
  await context.invoke(
    f,
    { key: name },
    () => context.machine(alarms).query(name),
    (output) => ({ output }),
  );
}
