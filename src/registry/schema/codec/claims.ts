import type { SessionId } from '../basics.ts';
import type { RegistryCommand } from '../types.ts';
import type { CommandForm } from './command-form.ts';
import { readNumbers, writeNumbers } from './format.ts';

/** The first level at which an anonymous client's session can pass to a user. */
export const CLAIMS_LEVEL = 4;

export const claimSessionsForm: CommandForm<Extract<RegistryCommand, { type: 'claimSessions' }>> = {
  number: 46,
  level: CLAIMS_LEVEL,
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
