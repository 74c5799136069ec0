import type { Revision } from '../basics.ts';
import type { RegistryCommand } from '../types.ts';
import type { CommandForm } from './command-form.ts';

/** The level from which on clients can take compaction over, and compacted deletes are noted. */
export const TAKEOVER_LEVEL = 4;

export const compactForm: CommandForm<Extract<RegistryCommand, { type: 'compact' }>> = {
  number: 11,
  levelOf: ({ takesOver }) => (takesOver === true ? TAKEOVER_LEVEL : 1),
  write(writer, { revision, takesOver }) {
    writer.varint(revision);
    if (takesOver === true) writer.boolean(true);
  },
  read(reader, level) {
    const command = { type: 'compact', revision: reader.varint() as Revision } as const;
    const takesOver = level >= TAKEOVER_LEVEL && reader.remaining > 0 && reader.boolean();
    return takesOver ? { ...command, takesOver } : command;
  },
};
