import type { Revision } from '../basics.ts';
import type { RegistryCommand } from '../types.ts';
import type { CommandForm } from './command-form.ts';

/** The first level at which clients can take over compaction, and compacted deletes are tracked. */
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
