import { limitFields } from '../../base/index.ts';
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { EndingSessions } from './ending-sessions.ts';
import { checkLabel, checkSessionTtl, registryError, show } from '../limit-checks.ts';
import { endSessions } from './session-cleanup.ts';
import { after, type Progress } from '../steps.ts';
import { GUEST, NODE } from '../store/rights.ts';
import { Session } from '../store/session-table.ts';
import { NO_LEASE } from '../schema/lease-id.ts';
import type { RegistryState } from '../state.ts';
import type { SessionRequest, Ticket } from '../schema/opening-types.ts';
import type { RegistryError, RegistryResult } from '../schema/types.ts';
import type { LeaseId, SessionId } from '../schema/basics.ts';

/**
 * Opens a session with a lease id that its client chose. Its TTL may be as long as a key's, since
 * leases exist to expire keys.
 */
export function openLease(
  context: ExecutionContext,
  command: CommandOf<'openLease'>,
): RegistryResult {
  const { lease } = command;
  if (lease === NO_LEASE) return registryError('invalid-argument', 'a lease id must not be 0');
  if (context.state.store.sessions.withLease(lease) !== undefined) {
    return registryError(
      'lease-taken',
      `lease ${lease} is in use by another session: choose another id`,
    );
  }
  return openSession(context, command, lease);
}

/** Opens a session, whose id is the command's log index. `lease` is a client-chosen lease id. */
export function openSession(
  context: ExecutionContext,
  command: SessionRequest,
  lease?: LeaseId,
  ticket?: Ticket,
): RegistryResult {
  const { state, index } = context;
  const { limits, store } = state;
  const { ttlMs, label, metadata, trapExits } = command;
  const mayBeLong = lease !== undefined && limits.maxTtlMs > limits.maxSessionTtlMs;
  const rejection =
    checkSessionTtl(ttlMs, limits, mayBeLong ? 'maxTtlMs' : 'maxSessionTtlMs') ??
    checkLabel('label', label, limits) ??
    checkLabel('metadata', metadata, limits);
  if (rejection !== undefined) return rejection;
  if (store.sessions.size >= limits.maxSessions) {
    return registryError(
      'overloaded',
      `${limits.maxSessions} sessions are open (maxSessions)`,
      limitFields('maxSessions', limits.maxSessions),
    );
  }
  const owner = state.rights.userOf(context.login ?? GUEST) ?? GUEST;
  const tooMany = checkOwner(state, owner);
  if (tooMany !== undefined) return tooMany;
  const id = index as SessionId;
  const copy = new Uint8Array(metadata.length);
  copy.set(metadata);
  const opened = { id, ttlMs, label, metadata: copy, openedAt: store.time, trapExits };
  const session = new Session({ ...opened, lease, owner, ticket });
  session.openedAfter = store.revision;
  store.sessions.add(session);
  return { type: 'session', revision: state.commit(), session: id, ttlMs };
}

/** Returns an error if the user has reached its session limit. */
function checkOwner({ rights, store }: RegistryState, owner: number): RegistryError | undefined {
  const user = rights.records.users.get(owner);
  if (user === undefined || user.maxSessions === 0) return undefined;
  const open = store.sessions.ownedBy(owner);
  if (open < user.maxSessions) return undefined;
  const text = `user ${show(user.name)} has ${open} sessions, and may have ${user.maxSessions}`;
  const remedy = 'close those that nobody needs, or have an admin raise the limit';
  const fields = limitFields('sessionsOfUser', user.maxSessions);
  return registryError('overloaded', `${text}: ${remedy} with \`holdfast user limit\``, fields);
}

export function closeSession(
  context: ExecutionContext,
  command: CommandOf<'closeSession'>,
): Progress {
  const session = context.state.store.sessions.get(command.session);
  if (session === undefined) return unknownSession(command.session);
  if (command.ifHeld !== undefined) {
    const { name, token } = command.ifHeld;
    // The message names no other holder, since a close needs no permission for the lock.
    if (context.state.store.locks.queue(name)?.heldWith(token)?.session !== command.session) {
      const text = `session ${command.session} no longer holds lock ${show(name)}`;
      return registryError('not-held', `${text} with token ${token}`);
    }
  }
  const endings = new EndingSessions(context);
  endings.add(session, 'closed');
  return after(endSessions(endings), () => ({ type: 'done', revision: context.state.commit() }));
}

/** Ends the sessions that the leader found expired, except those that have ended since. */
export function expireSessions(
  context: ExecutionContext,
  command: CommandOf<'expireSessions'>,
): Progress {
  const { state } = context;
  const endings = new EndingSessions(context);
  for (const id of [...command.sessions].toSorted((a, b) => a - b)) {
    const session = state.store.sessions.get(id);
    if (session !== undefined) endings.add(session, 'expired');
  }
  return after(endSessions(endings), () => ({ type: 'done', revision: state.commit() }));
}

/**
 * Assigns sessions without an owner to the login's user, ignoring the user's `maxSessions`. Skips
 * sessions that have ended or already belong to a user.
 */
export function claimSessions(
  context: ExecutionContext,
  command: CommandOf<'claimSessions'>,
): RegistryResult {
  const { state, login = GUEST } = context;
  const user = state.rights.userOf(login) ?? GUEST;
  // With authentication enabled, a user cannot claim a session just by having renewed it: the node
  // that accepted the renewal may not have known yet that authentication was enabled.
  const renewed = state.rights.isOpen || login === NODE ? command.renewed : [];
  const claimed = user === GUEST ? [] : [...command.opened, ...renewed];
  for (const id of claimed) state.store.sessions.claim(id, user);
  return { type: 'done', revision: state.commit() };
}

export function unknownSession(session: SessionId): RegistryResult {
  return registryError(
    'session-expired',
    `session ${session} is not open: it expired, was closed, or never was`,
    { session },
  );
}
