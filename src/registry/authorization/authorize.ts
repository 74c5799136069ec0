/** Authorization: rejects requests for which a login lacks permission. */
import { prefixEnd, unreachable } from '../../base/index.ts';
import type { ByteString } from '../schema/basics.ts';
import { FIRST_CLIENT_KEY } from '../schema/reserved-keys.ts';
import type { NameKind, RequiredPermission } from '../schema/rights-types.ts';
import type { RegistryError } from '../schema/types.ts';
import { LOG_IN, registryError, show } from '../limit-checks.ts';
import { GUEST, NODE, type Rights } from '../store/rights.ts';
import type { Requirement, Requirements } from './permissions.ts';

/** Rejects a login that has ended. Also rejects anonymous clients if no role is granted to them. */
export function checkLoggedIn(rights: Rights, login: number): RegistryError | undefined {
  if (rights.isOpen || login === NODE) return undefined;
  if (rights.userOf(login) === undefined) {
    return registryError('not-logged-in', 'this login has ended, or was taken away: log in again');
  }
  if (login !== GUEST || rights.records.guest.length > 0) return undefined;
  return registryError('not-logged-in', `only users may use this registry: ${LOG_IN}`);
}

/**
 * Returns an error for the first missing permission. The error depends only on the request and the
 * permissions, so it reveals nothing about the stored data.
 */
export function authorize(
  rights: Rights,
  login: number,
  requirements: Requirements,
): RegistryError | undefined {
  for (const requirement of requirements) {
    const missing = missingOf(rights, login, requirement);
    if (missing === undefined) continue;
    const rejection = checkLoggedIn(rights, login);
    if (rejection !== undefined) return rejection;
    const user = rights.userOf(login) ?? GUEST;
    const { may, remedy } = describe(rights, user, missing);
    if (user === GUEST) {
      return registryError('denied', `a client that has not logged in ${may}: ${LOG_IN}`, {
        reason: 'anonymous',
      });
    }
    const name = show(rights.records.users.get(user)?.name ?? '');
    return registryError('denied', `user ${name} ${may}: ${remedy}`);
  }
  return undefined;
}

function missingOf(
  rights: Rights,
  login: number,
  requirement: Requirement,
): RequiredPermission | undefined {
  if (requirement.type !== 'either') {
    return rights.may(login, requirement) ? undefined : requirement;
  }
  const { anyOf } = requirement;
  return anyOf.some((permission) => rights.may(login, permission)) ? undefined : anyOf[0];
}

/** The parts of a denial's message: what the user may not do, and how to get the permission. */
interface Missing {
  readonly may: string;
  readonly remedy: string;
}

function describe(rights: Rights, user: number, permission: RequiredPermission): Missing {
  switch (permission.type) {
    case 'names':
      return describeNames(rights, user, permission);
    case 'power':
      return { may: `lacks the right "${permission.power}"`, remedy: givenBy(permission.power) };
    case 'session': {
      const may = `may not use session ${permission.session}, which belongs to another user`;
      return { may, remedy: `that takes the right "operate", and ${givenBy('operate')}` };
    }
    case 'user':
      return { may: 'may not change another user', remedy: givenBy('admin') };
    default:
      return unreachable(permission);
  }
}

const ONE: Record<NameKind, string> = {
  keys: 'key',
  maps: 'map',
  tables: 'table',
  machines: 'machine',
  queues: 'queue',
};

function describeNames(
  rights: Rights,
  user: number,
  permission: Extract<RequiredPermission, { type: 'names' }>,
): Missing {
  const { kind, verb, start, end } = permission;
  if (end === `${start}\0`) {
    const remedy = givenBy(`${verb} ${kind === 'queues' ? start : prefixOf(start)}`, kind);
    return { may: `may not ${verb} ${ONE[kind]} ${show(start)}`, remedy };
  }
  const gap = rights.accessOf(user).gap(permission) ?? start;
  const first = gap === start ? '' : `, but only those before ${show(gap)}`;
  const may = `may not ${verb} all ${kind}${between(start, end)}${first}`;
  const prefix = start <= FIRST_CLIENT_KEY && end === undefined ? "''" : prefixOf(start);
  return { may, remedy: givenBy(`${verb} ${prefix}`, kind) };
}

function givenBy(right: string, kind: NameKind = 'keys'): string {
  const of = kind === 'keys' ? '' : ` --kind ${kind}`;
  return `an admin gives this right with \`holdfast role grant ROLE ${right}${of}\``;
}

/** Returns the first path segment of a name, which a denial suggests as the prefix to grant. */
function prefixOf(name: ByteString): string {
  return /^[\w.:-]+\//.exec(name)?.[0] ?? 'PREFIX';
}

function between(start: ByteString, end: ByteString | undefined): string {
  if (end === undefined) return start <= FIRST_CLIENT_KEY ? '' : ` from ${show(start)} on`;
  return end === prefixEnd(start)
    ? ` that begin with ${show(start)}`
    : ` from ${show(start)} to ${show(end)}`;
}
