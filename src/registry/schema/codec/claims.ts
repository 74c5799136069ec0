import { levelFor } from '../../../base/index.ts';
import type { SessionId } from '../basics.ts';
import type { RegistryCommand } from '../types.ts';
import type { CommandForm } from './command-form.ts';
import { readNumbers, writeNumbers } from './format.ts';

export const claimSessionsForm: CommandForm<Extract<RegistryCommand, { type: 'claimSessions' }>> = {
  number: 46,
  level: levelFor('sessionClaims'),
  leaderOnly: true,
  bufferHint: ({ opened, renewed }) => (opened.length + renewed.length) * 8,
  write(writer, { opened, renewed }) {
    writeNumbers(writer, opened);
    writeNumbers(writer, renewed);
  },
  read(reader) {
    const opened = readNumbers(reader) as SessionId[];
    return { type: 'claimSessions', opened, renewed: readNumbers(reader) as SessionId[] };
  },
};
