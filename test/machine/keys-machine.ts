/** A machine whose commands are calls of `keys`, for tests of what it may do with them. */
import type {
  HostedMachine,
  MachineCommand,
  RegistryLimits,
  SessionId,
} from '../../src/registry/index.ts';
import { DefinedHostedMachine } from '../../src/machine/hosted-machine.ts';
import type { CommandKeys, StateMachineOptions } from '../../src/machine/index.ts';
import {
  decodeApplied,
  encodeCommand,
  encodeMessage,
  QueryKind,
} from '../../src/machine/messages.ts';
import { responseOf, resultOf, Rig } from '../registry/rig.ts';

export type Calls = readonly (readonly [method: keyof CommandKeys, ...args: readonly unknown[]])[];

type Definition = StateMachineOptions<
  { commands: number },
  Calls,
  Calls,
  readonly (string | null)[],
  null,
  number,
  never
>;

/** Returns what each call returned: the text of a record, or null. */
export const keysMachine: Definition = {
  writes: ['open/', 'jobs'],
  state: () => ({ commands: 0 }),
  apply(state, calls, { keys }) {
    state.commands++;
    return calls.map(([method, ...args]) => {
      const record = (keys[method] as (...args: readonly unknown[]) => unknown)(...args);
      return record === undefined ? null : (record as { text(): string }).text();
    });
  },
  query: ({ commands }) => commands,
};

function machines(): ReadonlyMap<string, HostedMachine> {
  return new Map([['m', new DefinedHostedMachine(keysMachine)]]);
}

export function rigWith(limits: Partial<RegistryLimits> = {}): Rig {
  const rig = new Rig(limits, machines);
  rig.raise();
  return rig;
}

export function commandTo(machine: string, calls: Calls): MachineCommand {
  return { type: 'machine', machine, needs: 1, body: encodeCommand(calls, undefined) };
}

export function responsesOf(rig: Rig, calls: Calls, session = 0 as SessionId): unknown {
  const result = rig.do(commandTo('m', calls), { session });
  return decodeApplied(resultOf(result, 'machine').payload).result;
}

/** The number of commands that the machine has executed. */
export function commandsOf(rig: Rig): unknown {
  const body = encodeMessage(QueryKind.own, null);
  const { payload } = responseOf(rig.ask({ type: 'machine', machine: 'm', body }), 'machine');
  return JSON.parse(Buffer.from(payload).toString());
}
