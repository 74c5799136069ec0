import type { Session } from './store/session-table.ts';
import { GUEST, NODE, type Rights } from './store/rights.ts';
import { checkLoggedIn } from './authorization/authorize.ts';
import { registryError } from './limit-checks.ts';
import type { ParsedCommand } from './parse-command.ts';
import type { RegistryError } from './schema/types.ts';

/** Rejects a whole batch for an invalid login, so that the client logs in again and retries it. */
export function checkBatchLogin(rights: Rights, read: ParsedCommand): ParsedCommand {
  if ('code' in read || read.command?.type !== 'joined') return read;
  return checkLoggedIn(rights, read.header.login ?? GUEST) ?? read;
}

/**
 * Rejects a login that has ended, or whose user does not own the acting session: to other users, a
 * session appears to have ended. This runs before the lookup of cached results, which would reveal
 * data. Its error is never cached, because the client logs in again and retries the command.
 */
export function checkLogin(
  rights: Rights,
  login: number,
  session: Session | undefined,
): RegistryError | undefined {
  const rejection = checkLoggedIn(rights, login);
  if (rejection !== undefined || session === undefined) return rejection;
  if (rights.isOpen || login === NODE || session.owner === rights.userOf(login)) return undefined;
  // The client may have opened the session before this login. `session-expired` makes it open a new
  // session automatically.
  const why = 'it was opened by another user, or before this client had logged in';
  return registryError(
    'session-expired',
    `session ${session.id} is not open for this login: ${why}`,
    {
      session: session.id,
    },
  );
}
