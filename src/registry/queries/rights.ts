import type {
  LoginMethod,
  RightsResponse,
  RightsQuery,
  RightsRecords,
} from '../schema/rights-types.ts';
import { registryError } from '../limit-checks.ts';
import type { RegistryState } from '../state.ts';
import type { RegistryError } from '../schema/types.ts';

const NO_BYTES = new Uint8Array(0);

/** Returns the caller's identity and the permissions. Secrets and verifiers are never included. */
export function shownRights(
  { rights, store, clock, loginExpiry }: RegistryState,
  now: number,
  login: number,
  { all }: RightsQuery,
): RightsResponse | RegistryError {
  const user = rights.userOf(login);
  if (user === undefined)
    return registryError('not-logged-in', 'the credential expired or was revoked: log in again');
  const shown = all ? rights.records : ownPart(rights, login, user);
  // Estimate the current cluster time: clients add a token's lifetime to it, and a follower only
  // knows the time of its last log entry.
  const time = clock.present(now);
  const ends = new Map(loginExpiry.sorted.map((end) => [end.id, Math.max(1, end.time)]));
  const logins = Array.from(shown.logins, ([id, one]) => {
    return [id, { ...one, endsAt: ends.get(id) ?? 0, method: withoutSecrets(one.method) }] as const;
  });
  const records = { ...shown, secret: NO_BYTES, logins: new Map(logins) };
  const taken = Array.from(records.quotas.keys(), (prefix) => {
    const { keys, bytes } = store.quotas.get(prefix)!;
    return { keys, bytes };
  });
  const sessions = Array.from(records.users.keys(), (id) => store.sessions.ownedBy(id));
  const { revision } = store;
  return { type: 'rights', revision, time, login, user, rights: records, taken, sessions };
}

/** The user's own record, logins and quotas, and the roles of the user and of guests. */
function ownPart(rights: RegistryState['rights'], asking: number, user: number): RightsRecords {
  const { records } = rights;
  const { guest, roles, users, logins, quotas } = records;
  const own = new Set([...guest, ...(users.get(user)?.roles ?? [])]);
  return {
    ...records,
    roles: new Map([...roles].filter(([id]) => own.has(id))),
    users: new Map([...users].filter(([id]) => id === user)),
    logins: new Map([...logins].filter(([, login]) => login.user === user)),
    quotas: new Map([...quotas].filter(([prefix]) => rights.seesQuota(asking, prefix))),
  };
}

function withoutSecrets(method: LoginMethod): LoginMethod {
  if (method.type === 'certificate') return method;
  const verifier = { stored: NO_BYTES, server: NO_BYTES };
  return method.type === 'token'
    ? { ...method, ...verifier }
    : { ...method, ...verifier, salt: NO_BYTES };
}
