import { FIRST_LEVEL, levelFor, supports } from '../../../base/index.ts';
import type { Revision } from '../basics.ts';
import type { RegistryCommand } from '../types.ts';
import type { CommandForm } from './command-form.ts';

export const compactForm: CommandForm<Extract<RegistryCommand, { type: 'compact' }>> = {
  number: 11,
  levelOf: ({ takesOver }) => (takesOver === true ? levelFor('compactionTakeover') : FIRST_LEVEL),
  write(writer, { revision, takesOver }) {
    writer.varint(revision);
    if (takesOver === true) writer.boolean(true);
  },
  read(reader, level) {
    const command = { type: 'compact', revision: reader.varint() as Revision } as const;
    const takesOver =
      supports(level, 'compactionTakeover') && reader.remaining > 0 && reader.boolean();
    return takesOver ? { ...command, takesOver } : command;
  },
};
