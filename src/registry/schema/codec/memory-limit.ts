import type { ByteReader, ByteWriter } from '../../../base/index.ts';
import type { MemoryLimit } from '../cluster-limits.ts';
import type { RegistryCommand } from '../types.ts';
import type { CommandForm } from './command-form.ts';

/** The first level whose log sets how much memory the state may take. */
export const MEMORY_LIMIT_LEVEL = 4;

export const memoryLimitForm: CommandForm<Extract<RegistryCommand, { type: 'setMemoryLimit' }>> = {
  number: 45,
  level: MEMORY_LIMIT_LEVEL,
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
