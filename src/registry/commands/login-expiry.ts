/** From level 4 on, a login ends at its end date, or when the token that created it ends. */
import { supports } from '../../base/index.ts';
import type { ExecutionContext } from '../execution-context.ts';
import { RIGHTS_KEY } from '../schema/reserved-keys.ts';
import type { Login } from '../schema/rights-types.ts';
import type { RegistryState } from '../state.ts';
import { endDateOf } from '../store/login-expiry-dates.ts';
import { GUEST } from '../store/rights.ts';

type Logins = ReadonlyMap<number, Login>;

/**
 * Adds the end date and the parent to a new login. A token that was created with another token has
 * that one as its parent, and never outlasts it.
 */
export function withTerms(
  { state, login: creator = GUEST }: ExecutionContext,
  login: Login,
): Login {
  if (!supports(state.level, 'loginTerms')) return login;
  const by = state.rights.records.logins.get(creator);
  const parent = login.method.type === 'token' && by?.method.type === 'token' ? by : undefined;
  const endDate = earlier(endDateOf(login, state.store.time, state.dates), parent?.endDate);
  return {
    ...login,
    endsAt: earlier(login.endsAt, parent?.endsAt),
    ...(endDate === 0 ? {} : { endDate }),
    ...(parent === undefined ? {} : { parent: parent.id }),
  };
}

/** Returns the earlier of two end times, where 0 means no end. */
function earlier(a = 0, b = 0): number {
  return a === 0 || b === 0 ? a + b : Math.min(a, b);
}

/**
 * Removes the logins whose parent is gone. One pass suffices, because parents precede their
 * children in the map.
 */
export function withoutOrphans(logins: Logins): Logins {
  const left = new Map(logins);
  for (const { id, parent } of logins.values()) {
    if (parent !== undefined && !left.has(parent)) left.delete(id);
  }
  return left;
}

/** The cluster time of the last permission change. No login was created later. */
export function rightsChangedAt({ store }: RegistryState): number {
  return store.find(RIGHTS_KEY)?.live?.time ?? 0;
}

/**
 * Converts logins from level 3, which lack an end date: each gets the latest date at which it could
 * end. All replicas compute the same dates.
 */
export function storeEndDates(state: RegistryState): void {
  const changedAt = rightsChangedAt(state);
  const logins = new Map(state.rights.records.logins);
  for (const login of logins.values()) {
    const endDate = endDateOf(login, changedAt, state.dates);
    if (endDate !== undefined) logins.set(login.id, { ...login, endDate });
  }
  state.rights = state.rights.with({ logins });
}
