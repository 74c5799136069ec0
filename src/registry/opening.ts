/** Opens the session of an opening command; see docs/internals/decisions/opening-commands.md. */
import { checkMemoryGrowth } from './commands/growth-estimate.ts';
import { openSession } from './commands/sessions.ts';
import type { ExecutionContext } from './execution-context.ts';
import { registryError } from './limit-checks.ts';
import { checkLogin } from './login-checks.ts';
import type { SessionId } from './schema/basics.ts';
import type { Opening } from './schema/opening-types.ts';
import type { CommandHeader, RegistryError } from './schema/types.ts';
import type { RegistryState } from './state.ts';
import { GUEST } from './store/rights.ts';
import type { Session } from './store/session-table.ts';
import { checkOrder } from './write-order.ts';

/** Returns the session in which to execute the command. Only its first attempt opens one. */
export function sessionToActIn(
  context: ExecutionContext,
  header: CommandHeader,
  { ticket, request }: Opening,
): SessionId | RegistryError {
  const { state } = context;
  const { tickets } = state.store.sessions;
  if (header.session !== 0 || header.acknowledged !== 0) {
    return registryError('invalid-argument', 'a command that opens a session cannot name one');
  }
  const earlier = tickets.sessionOf(ticket);
  if (earlier !== undefined) return earlier;
  const verdict = tickets.classify(ticket, state.store.revision);
  if (verdict === 'spent') {
    const text = 'the session of an earlier attempt of this write has ended, or was rejected';
    return registryError('session-expired', `${text}: read before you repeat the write`);
  }
  const disorder = checkOrder(state, header);
  if (disorder !== undefined) return disorder;
  const kept = verdict === 'new' ? ticket : undefined;
  const opened =
    checkMemoryGrowth(state, { type: 'openSession', ...request }) ??
    openSession(context, request, undefined, kept);
  if (opened.type === 'error') {
    if (kept !== undefined) tickets.spend(kept);
    return opened;
  }
  if (kept !== undefined) return context.index as SessionId;
  // The client still gets the session, so that this costs it no more than an `openSession`.
  const text = 'the cluster no longer knows whether an earlier attempt of this write was applied';
  return registryError('sequence-too-old', `${text}: read before you repeat the write`);
}

/** Returns the session to report for the opening command that has just been applied, if any. */
export function sessionToReport(
  { store, rights }: RegistryState,
  { ticket }: Opening,
  login: number = GUEST,
): Session | undefined {
  const { sessions } = store;
  const session = sessions.get(sessions.tickets.sessionOf(ticket) ?? (store.index as SessionId));
  return checkLogin(rights, login, session) === undefined ? session : undefined;
}
