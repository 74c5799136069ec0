import type { Session } from './store/session-table.ts';
import { GUEST, NODE, type Rights } from './store/rights.ts';
import { checkLoggedIn } from './authorization/authorize.ts';
import { checkLimits } from './limit-checks.ts';
import type { ParsedCommand } from './parse-command.ts';
import type { RegistryError } from './schema/types.ts';

/** Refuses joined commands together, so that their client logs in again and repeats them. */
export function checkBatchLogin(rights: Rights, read: ParsedCommand): ParsedCommand {
  if ('code' in read || read.command?.type !== 'joined') return read;
  return checkLoggedIn(rights, read.header.login ?? GUEST) ?? read;
}

/**
 * Also refuses a login whose user did not open the acting session, which looks to others as if it
 * had ended. This comes before the kept answers, which have data. It is never kept itself: the
 * client logs in again, and repeats the command.
 */
export function checkLogin(
  rights: Rights,
  login: number,
  session: Session | undefined,
): RegistryError | undefined {
  const rejection = checkLoggedIn(rights, login);
  if (rejection !== undefined || session === undefined) return rejection;
  if (rights.isOpen || login === NODE || session.owner === rights.userOf(login)) return undefined;
  // Its client may have opened it before it had this login. It then opens another one by itself.
  const why = 'it was opened by another user, or before this client had logged in';
  return checkLimits(
    'session-expired',
    `session ${session.id} is not open for this login: ${why}`,
    {
      session: session.id,
    },
  );
}
