/** A machine whose small commands create large amounts of everything that a machine can create. */
import { DefinedHostedMachine } from '../../../src/machine/hosted-machine.ts';
import { StateMap, type StateMachineOptions } from '../../../src/machine/index.ts';
import { encodeCommand, encodeMessage } from '../../../src/machine/messages.ts';
import type { HostedMachine, MachineCommand } from '../../../src/registry/index.ts';

export const WAYS = [
  'text',
  'objects',
  'effect',
  'keys',
  'overwrite',
  'events',
  'timers',
  'later',
  'topics',
  'dates',
  'schedules',
  'throwers',
  'throw',
  'result',
  'parse',
  'store',
  'clear',
] as const;

export interface Hoard {
  readonly way: (typeof WAYS)[number];
  /** A name that no other command has, or the key to parse. */
  readonly name: string;
  readonly size: number;
  readonly data?: unknown;
}

type State = { all: StateMap<string, unknown> };
type Definition = StateMachineOptions<
  State,
  Hoard,
  Hoard,
  unknown,
  string,
  unknown,
  string,
  string
>;

/** A text that shares no memory with another. */
function filled(size: number): string {
  return Buffer.alloc(size, 'x').toString('latin1');
}

const small = (name: string): Hoard => ({ way: 'text', name, size: 0 });

const hoarder: Definition = {
  writes: ['k'],
  state: () => ({ all: new StateMap() }),
  apply({ all }, { way, name, size, data }, context) {
    const { keys, effect, emit, after, at, schedule, date } = context;
    const names = (): string[] => Array.from({ length: size / 400 }, (_, i) => `k/${name}/${i}`);
    if (way === 'text') all.set(name, filled(size));
    else if (way === 'objects')
      all.set(
        name,
        Array.from({ length: size / 64 }, () => ({})),
      );
    else if (way === 'effect') effect(filled(size));
    else if (way === 'keys') for (const key of names()) keys.put(key, '');
    else if (way === 'overwrite') for (let i = 0; i < size / 400; i++) keys.put(`k/${i}`, '');
    else if (way === 'events') emit(name, filled(size));
    else if (way === 'timers') for (const key of names()) after('1h', { way, name: key, size: 0 });
    else if (way === 'later') after(1, { way: 'text', name, size });
    else if (way === 'topics')
      for (let i = 0; i < size / 400; i++) emit(`${name}/${i % 2}`, filled(400));
    else if (way === 'dates') for (const key of names()) at(date + 1e6, small(key));
    else if (way === 'schedules') for (const key of names()) schedule(key, '@daily', small(key));
    else if (way === 'throwers') after(1, { way: 'throw', name, size, data: filled(size) });
    else if (way === 'throw') throw new Error(filled(size));
    else if (way === 'result') return filled(size);
    else if (way === 'parse') all.set('parsed', structuredClone(keys.get(name)?.json() ?? null));
    else if (way === 'store') all.set('stored', data ?? null);
    else all.clear();
    return null;
  },
  query: ({ all }, name) => all.get(name),
};

export function machines(): ReadonlyMap<string, HostedMachine> {
  return new Map([['m', new DefinedHostedMachine(hoarder)]]);
}

export function hoard(command: Hoard): MachineCommand {
  return { type: 'machine', machine: 'm', needs: 1, body: encodeCommand(command, undefined) };
}

/** One of the commands of `CommandKind` that are not the user's. */
export function upkeep(kind: number, value: unknown): MachineCommand {
  return { type: 'machine', machine: 'm', needs: 1, body: encodeMessage(kind, value) };
}
