import type { Session } from './store/session-table.ts';
import { GUEST, NODE, type Rights } from './store/rights.ts';
import { refuseGuest } from './authorization/authorize.ts';
import { refuse } from './limit-checks.ts';
import type { ReadCommand } from './parse-command.ts';
import type { RegistryRefusal } from './schema/types.ts';

/** Refuses joined commands together, so that their client logs in again and repeats them. */
export function refuseJoined(rights: Rights, read: ReadCommand): ReadCommand {
  if ('code' in read || read.command?.type !== 'joined') return read;
  return refuseGuest(rights, read.header.login ?? GUEST) ?? read;
}

/**
 * Also refuses a login whose user did not open the acting session, which looks to others as if it
 * had ended. This comes before the kept answers, which have data. It is never kept itself: the
 * client logs in again, and repeats the command.
 */
export function refuseLogin(
  rights: Rights,
  login: number,
  session: Session | undefined,
): RegistryRefusal | undefined {
  const refusal = refuseGuest(rights, login);
  if (refusal !== undefined || session === undefined) return refusal;
  if (rights.isOpen || login === NODE || session.owner === rights.userOf(login)) return undefined;
  // Its client may have opened it before it had this login. It then opens another one by itself.
  const why = 'it was opened by another user, or before this client had logged in';
  return refuse('session-expired', `session ${session.id} is not open for this login: ${why}`, {
    session: session.id,
  });
}
