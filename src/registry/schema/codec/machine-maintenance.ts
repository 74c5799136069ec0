import { levelFor, supports, type ByteReader, type ByteWriter } from '../../../base/index.ts';
import type { Revision } from '../basics.ts';
import type { EntryDigests, MachineMaintenanceCommand, SchedulePlan } from '../machine-types.ts';
import type { CommandForms } from './command-form.ts';
import { readCount } from './format.ts';

export const machineMaintenanceForms: CommandForms<MachineMaintenanceCommand> = {
  planSchedules: {
    number: 56,
    level: levelFor('schedules'),
    leaderOnly: true,
    write(writer, { plans }) {
      writer.varint(plans.length);
      for (const { key, revision, due, error } of plans) {
        writer.byteString(key).varint(revision).varint(due).byteString(error);
      }
    },
    read: (reader) => ({
      type: 'planSchedules',
      plans: Array.from({ length: readCount(reader, 4) }, () => readPlan(reader)),
    }),
  },
  checkMachines: {
    number: 57,
    level: levelFor('machineDigests'),
    leaderOnly: true,
    levelOf: ({ runtime }) => levelFor(runtime === undefined ? 'machineDigests' : 'netDigests'),
    write(writer, { machines, runtime }) {
      writeDigests(writer, machines);
      if (runtime !== undefined) writer.varint(runtime);
    },
    read: (reader, level) => ({
      type: 'checkMachines',
      machines: readDigests(reader),
      ...(supports(level, 'netDigests') && { runtime: reader.varint() }),
    }),
  },
  migrateMachine: {
    number: 59,
    level: levelFor('migrations'),
    leaderOnly: true,
    write(writer, { machine, version }) {
      writer.byteString(machine).varint(version);
    },
    read(reader) {
      const machine = reader.byteString();
      return { type: 'migrateMachine', machine, version: reader.varint() };
    },
  },
  acceptMachine: {
    number: 58,
    level: levelFor('machineDigests'),
    isLogged: true,
    bufferHint: ({ machine }) => machine.length,
    levelOf: ({ revision }) =>
      levelFor(
        revision === 'date'
          ? 'datedAccept'
          : revision === undefined
            ? 'machineDigests'
            : 'netDigests',
      ),
    write(writer, { machine, revision }) {
      writer.byteString(machine);
      if (revision !== undefined) writer.varint(revision === 'date' ? 0 : revision);
    },
    read(reader, level) {
      const command = { type: 'acceptMachine', machine: reader.byteString() } as const;
      if (reader.remaining === 0 || !supports(level, 'netDigests')) return command;
      const revision = reader.varint() || (supports(level, 'datedAccept') ? 'date' : 0);
      return { ...command, revision };
    },
  },
  resetMachineDate: {
    number: 55,
    level: levelFor('schedules'),
    isLogged: true,
    write(writer, { clientDate }) {
      writer.varint(clientDate);
    },
    read: (reader) => ({ type: 'resetMachineDate', clientDate: reader.varint() }),
  },
};

function readPlan(reader: ByteReader): SchedulePlan {
  const key = reader.byteString();
  const revision = reader.varint() as Revision;
  return { key, revision, due: reader.varint(), error: reader.byteString() };
}

/** Writes the digests of machines. The log indexes are delta-encoded. */
export function writeDigests(writer: ByteWriter, machines: readonly EntryDigests[]): void {
  writer.varint(machines.length);
  for (const { machine, indexes, digests } of machines) {
    writer.byteString(machine).varint(indexes.length);
    for (const [i, index] of indexes.entries()) {
      writer.varint(index - (indexes[i - 1] ?? 0)).u32(digests[i]! >>> 0);
    }
  }
}

export function readDigests(reader: ByteReader): readonly EntryDigests[] {
  return Array.from({ length: readCount(reader, 2) }, () => readOfMachine(reader));
}

function readOfMachine(reader: ByteReader): EntryDigests {
  const machine = reader.byteString();
  const indexes: number[] = [];
  const digests: number[] = [];
  for (let left = readCount(reader, 5); left > 0; left--) {
    indexes.push((indexes.at(-1) ?? 0) + reader.varint());
    digests.push(reader.u32() | 0);
  }
  return { machine, indexes, digests };
}
