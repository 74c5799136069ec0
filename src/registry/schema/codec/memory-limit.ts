import { levelFor, type ByteReader, type ByteWriter } from '../../../base/index.ts';
import type { MemoryLimit } from '../cluster-limits.ts';
import type { RegistryCommand } from '../types.ts';
import type { CommandForm } from './command-form.ts';

export const memoryLimitForm: CommandForm<Extract<RegistryCommand, { type: 'setMemoryLimit' }>> = {
  number: 45,
  level: levelFor('replicatedMemoryLimit'),
  leaderOnly: true,
  write: (writer, { limit }) => writeMemoryLimit(writer, limit),
  read: (reader) => ({ type: 'setMemoryLimit', limit: readMemoryLimit(reader) }),
};

export function writeMemoryLimit(writer: ByteWriter, limit: MemoryLimit | undefined): void {
  writer.boolean(limit !== undefined);
  if (limit !== undefined) writer.varint(limit.heapBytes).varint(limit.totalBytes);
}

export function readMemoryLimit(reader: ByteReader): MemoryLimit | undefined {
  return reader.boolean() ? { heapBytes: reader.varint(), totalBytes: reader.varint() } : undefined;
}
