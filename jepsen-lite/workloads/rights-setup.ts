/** The users, roles and quota of the workload `rights`. */
import { createHash } from 'node:crypto';
import { prefixEnd } from '../../src/base/index.ts';
import {
  ROOT,
  type Grant,
  type LoginMethod,
  type RightsCommand,
  type RightsRecords,
  type Role,
  type User,
} from '../../src/registry/index.ts';
import { keysOf, loginTokenText, verifierOf } from '../../src/wire/index.ts';
import type { TokenLogin } from './workload.ts';

/** The ordinary users. Each has a role of the same name. */
export const USERS = ['ada', 'ben'] as const;
export const ADMIN = 'admin';
const PREFIX = 'rights/';
export const AREAS = ['rights/a/', 'rights/b/'] as const;
export const QUOTA = { prefix: 'rights/quota/', maxKeys: 3, maxBytes: 0 } as const;

/**
 * The guest role for a harness that connects anonymously. It allows everything except the
 * workload's keys.
 */
const HARNESS: Role = {
  ...ROOT,
  id: 0,
  name: 'harness',
  grants: [
    ...ROOT.grants.filter(({ kind }) => kind !== 'keys'),
    { kind: 'keys', verbs: ['read', 'write'], start: '', end: PREFIX },
    { kind: 'keys', verbs: ['read', 'write'], start: prefixEnd(PREFIX)!, end: undefined },
  ],
};

export type RightsChange = WithoutAt<RightsCommand>;
type WithoutAt<One> = One extends unknown ? Omit<One, 'at'> : never;

/** Each user's permissions, as texts such as `write rights/a/`. */
export type RightsByUser = Readonly<Record<string, readonly string[]>>;

/** Derives a user's secret from the name, so that a seed determines the whole log. */
function secretOf(name: string): Uint8Array {
  return createHash('sha256').update(name).digest();
}

export function tokenMethodOf(name: string): LoginMethod {
  return { type: 'token', ...verifierOf(keysOf(secretOf(name))) };
}

export function tokenOf(name: string, id: number): TokenLogin {
  return { id, token: loginTokenText(id, secretOf(name)) };
}

/**
 * Returns the next setup command: a missing role, user, login or quota, and finally closing access.
 * Undefined once access is closed.
 */
export function firstMissing(
  records: RightsRecords,
  isHarnessGuest: boolean,
): RightsChange | undefined {
  const limits = { maxSessions: 0, writesPerSecond: 0 };
  for (const name of [ADMIN, ...USERS]) {
    const role = name === ADMIN ? ROOT : roleOf(records, name);
    if (role === undefined) {
      const empty = { id: 0, name, powers: [], auditsReads: false, grants: [] };
      return { type: 'putRole', role: empty };
    }
    const user = userOf(records, name);
    if (user === undefined) {
      return { type: 'putUser', user: { id: 0, name, roles: [role.id], ...limits } };
    }
    if (loginOf(records, user) === undefined) {
      return {
        type: 'putLogin',
        login: { id: 0, user: user.id, endsAt: 0, method: tokenMethodOf(name) },
      };
    }
  }
  if (records.quotas.size === 0) return { type: 'putQuota', quota: QUOTA };
  const harness = roleOf(records, HARNESS.name);
  if (isHarnessGuest && harness === undefined) return { type: 'putRole', role: HARNESS };
  if (!records.guest.includes(ROOT.id)) return undefined;
  const roles = harness === undefined ? [] : [harness.id];
  return { type: 'setGuest', roles, secret: Uint8Array.of(1) };
}

/** The logins that do not expire, by user. */
export function loginsIn(records: RightsRecords): ReadonlyMap<string, TokenLogin> {
  return new Map(
    [ADMIN, ...USERS].map((name) => [
      name,
      tokenOf(name, loginOf(records, userOf(records, name)!)!),
    ]),
  );
}

function loginOf({ logins }: RightsRecords, user: User): number | undefined {
  return [...logins.values()].find((login) => login.user === user.id && login.endsAt === 0)?.id;
}

export function roleOf({ roles }: RightsRecords, name: string): Role | undefined {
  return [...roles.values()].find((role) => role.name === name);
}

export function userOf({ users }: RightsRecords, name: string): User | undefined {
  return [...users.values()].find((user) => user.name === name);
}

export function grantOn(start: string, verbs: Grant['verbs']): Grant {
  return { kind: 'keys', verbs, start, end: `${start.slice(0, -1)}0` };
}

/** Returns each user's permissions. Until access is closed, users may do everything. */
export function rightsIn(records: RightsRecords): RightsByUser {
  const isOpen = records.guest.includes(ROOT.id);
  const all = AREAS.flatMap((start) => textsOf(grantOn(start, ['read', 'write'])));
  return Object.fromEntries(
    USERS.map((name) => {
      if (isOpen) return [name, all];
      const roles = userOf(records, name)?.roles ?? [];
      const grants = roles.flatMap((id) => records.roles.get(id)?.grants ?? []);
      return [name, grants.flatMap(textsOf)];
    }),
  );
}

/**
 * Describes a grant as one text per verb. The permission to write includes the permission to lock.
 */
function textsOf({ verbs, start }: Grant): readonly string[] {
  const all = verbs.includes('write') ? new Set([...verbs, 'lock']) : verbs;
  return Array.from(all, (verb) => `${verb} ${start}`);
}
