import { levelFor, type ByteReader, type ByteWriter } from '../../../base/index.ts';
import type {
  DropMachineCommand,
  MachineCommand,
  MachineQuery,
  MachineReply,
  MachineRequest,
  SetMachinesCommand,
} from '../machine-types.ts';
import type { ByteString, Revision } from '../basics.ts';
import type { CommandForms } from './command-form.ts';
import { readCount } from './format.ts';

/** These numbers go on the wire and into snapshots: add new ones, never change one. */
export const MachineResultTag = { machine: 13 } as const;
/** The type number of a machine's query, and of the response to it. */
export const MachineQueryTag = { machine: 40 } as const;

export const machineForms: CommandForms<MachineCommand | SetMachinesCommand | DropMachineCommand> =
  {
    machine: {
      number: 41,
      level: levelFor('hostedMachines'),
      mayJoin: true,
      bufferHint: lengthOf,
      write: writeMachineCommand,
      read: readMachineCommand,
    },
    setMachines: {
      number: 42,
      level: levelFor('hostedMachines'),
      leaderOnly: true,
      write(writer, { versions, mayGrow }) {
        writer.varint(versions.size);
        for (const [name, version] of versions) writer.byteString(name).varint(version);
        writer.boolean(mayGrow);
      },
      read(reader) {
        const versions = new Map<ByteString, number>();
        for (let left = readCount(reader, 2); left > 0; left--) {
          versions.set(reader.byteString(), reader.varint());
        }
        return { type: 'setMachines', versions, mayGrow: reader.boolean() };
      },
    },
    dropMachine: {
      number: 44,
      level: levelFor('hostedMachines'),
      isLogged: true,
      bufferHint: ({ machine }) => machine.length,
      write(writer, { machine }) {
        writer.byteString(machine);
      },
      read: (reader) => ({ type: 'dropMachine', machine: reader.byteString() }),
    },
  };

export function writeMachineCommand(writer: ByteWriter, command: MachineCommand): void {
  writer.byteString(command.machine).varint(command.needs).bytes(command.body);
}

export function readMachineCommand(reader: ByteReader): MachineCommand {
  const machine = reader.byteString();
  const needs = reader.varint();
  return { type: 'machine', machine, needs, body: reader.bytes() };
}

function lengthOf({ machine, body }: MachineRequest): number {
  return machine.length + body.length;
}

export function writeMachineQuery(writer: ByteWriter, { machine, body }: MachineQuery): void {
  writer.byteString(machine).bytes(body);
}

export function readMachineQuery(reader: ByteReader): MachineQuery {
  const machine = reader.byteString();
  return { type: 'machine', machine, body: reader.bytes() };
}

/** Writes a machine's reply to a command or query, after its type tag. */
export function writeMachineReply(writer: ByteWriter, { revision, payload }: MachineReply): void {
  writer.varint(revision).bytes(payload);
}

/** Reads a machine's reply, after its type tag and revision. */
export function readMachineReply(reader: ByteReader, revision: Revision): MachineReply {
  return { type: 'machine', revision, payload: reader.bytes() };
}
