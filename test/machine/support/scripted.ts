/** A state machine whose commands say what it does, in the log of the registry without nodes. */
import { NEWEST_LEVEL } from '../../../src/base/index.ts';
import {
  encodeCommand,
  type HostedMachine,
  type MachineCommand,
  type SessionId,
} from '../../../src/registry/index.ts';
import { DefinedHostedMachine } from '../../../src/machine/hosted-machine.ts';
import { ofType, type ScheduleOptions } from '../../../src/machine/index.ts';
import {
  decodeApplied,
  encodeCommand as encodeBody,
  encodeMessage,
  QueryKind,
} from '../../../src/machine/messages.ts';
import { responseOf, resultOf, Rig } from '../../registry/rig.ts';

/** What a command does, in this order. */
export interface Script {
  /** Noted in the state with the cluster time. */
  readonly note?: string;
  readonly after?: readonly (readonly [ms: number, then: Script])[];
  /** Ids of timers. A number is the position of a timer among those that this command has set. */
  readonly cancel?: readonly (string | number)[];
  readonly at?: readonly [date: number, then: Script];
  readonly schedule?: readonly [name: string, when: string | ScheduleOptions, then: Script];
  readonly unschedule?: string;
  /** Notes the date and the caller in the state. */
  readonly notesCall?: boolean;
  readonly effect?: string;
  /** Fails unless the key `repaired` exists. */
  readonly isBroken?: boolean;
  readonly emit?: readonly (readonly [topic: string, event: unknown])[];
  readonly put?: readonly (readonly [key: string, value: string])[];
  readonly fails?: boolean;
}

export interface Done {
  readonly set: readonly string[];
  readonly cancelled: readonly boolean[];
}

function scriptedMachine(): HostedMachine {
  return new DefinedHostedMachine({
    writes: [''],
    event: ofType<unknown>(),
    effect: ofType<string>(),
    state: () => ({ notes: [] as readonly string[] }),
    apply(state, script: Script, context): Done {
      const { time, date, caller, after, cancel, emit, keys } = context;
      if (script.isBroken === true && !keys.get('repaired')) throw new Error('größer als erlaubt');
      if (script.notesCall) state.notes = [...state.notes, JSON.stringify({ date, ...caller })];
      if (script.schedule) context.schedule(...script.schedule);
      if (script.unschedule) context.unschedule(script.unschedule);
      if (script.effect) context.effect(script.effect);
      if (script.note !== undefined) state.notes = [...state.notes, `${time} ${script.note}`];
      const set = (script.after ?? []).map(([ms, then]) => after(ms, then));
      if (script.at) set.push(context.at(...script.at));
      const cancelled = (script.cancel ?? []).map((timer) =>
        cancel(typeof timer === 'number' ? set[timer]! : timer),
      );
      for (const [topic, event] of script.emit ?? []) emit(topic, event);
      for (const [key, value] of script.put ?? []) keys.put(key, value);
      if (script.fails === true) throw new Error('as it was told');
      return { set, cancelled };
    },
    query: ({ notes }) => notes,
  });
}

const bothMachines = (): ReadonlyMap<string, HostedMachine> =>
  new Map([
    ['m', scriptedMachine()],
    ['n', scriptedMachine()],
  ]);

/** Each replica has the machines `m` and `n`. */
export function scriptedRig(level: number = NEWEST_LEVEL): Rig {
  const rig = new Rig({}, bothMachines);
  rig.raise({ level });
  return rig;
}

export function commandOf(script: Script, machine = 'm'): MachineCommand {
  return { type: 'machine', machine, needs: 1, body: encodeBody(script, undefined) };
}

/** The command, encoded as part of a batch. */
export function partOf(script: Script): Uint8Array {
  const header = { session: 0 as SessionId, sequence: 0, acknowledged: 0, node: 'a' };
  return encodeCommand(header, commandOf(script));
}

export function run(rig: Rig, script: Script, machine = 'm'): Done {
  return doneIn(resultOf(rig.do(commandOf(script, machine)), 'machine').payload);
}

export function doneIn(payload: Uint8Array): Done {
  return decodeApplied<Done>(payload).result;
}

/** Notes in the state: each with the cluster time at which it was made. */
export function notesOf(rig: Rig, machine = 'm'): readonly string[] {
  const body = encodeMessage(QueryKind.own, undefined);
  const { payload } = responseOf(rig.ask({ type: 'machine', machine, body }), 'machine');
  return JSON.parse(Buffer.from(payload).toString());
}
