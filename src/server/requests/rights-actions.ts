/** Describes permission changes for the log. */
import { prefixEnd, unreachable } from '../../base/index.ts';
import {
  grantedQueues,
  ROOT,
  type Grant,
  type LoginMethod,
  type Rights,
  type RightsCommand,
  type Role,
  type User,
} from '../../registry/index.ts';
import { shownBytes } from './log-text.ts';

/**
 * Describes a permission change. `rights` is the state before the change, which still has the names
 * of removed users and roles.
 */
export function rightsAction(command: RightsCommand, rights: Rights): string {
  const { users, logins } = rights.records;
  const userOf = (id: number): string => named('user', id, users.get(id));
  switch (command.type) {
    case 'putRole':
      return roleAction(command.role);
    case 'dropRole':
      return `remove ${named('role', command.id, rights.role(command.id))}`;
    case 'putUser': {
      const methods = command.methods?.map(methodText).join(' or ') ?? '';
      return (
        userAction(command.user, rights) + (methods === '' ? '' : `, who logs in by ${methods}`)
      );
    }
    case 'dropUser':
      return `remove ${userOf(command.id)}`;
    case 'putLogin':
      return `let ${userOf(command.login.user)} log in by ${methodText(command.login.method)}`;
    case 'dropLogin': {
      const login = logins.get(command.id);
      const whose = login === undefined ? '' : ` of ${userOf(login.user)} by ${login.method.type}`;
      return `revoke credential ${command.id}${whose}`;
    }
    case 'setGuest':
      return accessAction(command.roles, rights);
    case 'putQuota': {
      const { prefix, maxKeys, maxBytes } = command.quota;
      const limitText = [
        maxKeys > 0 ? `${maxKeys} keys` : '',
        maxBytes > 0 ? `${maxBytes} bytes` : '',
      ];
      const limit = limitText.filter((one) => one !== '').join(' and ') || 'unlimited space';
      return `set the quota of the prefix ${shownBytes(prefix)} to ${limit}`;
    }
    default:
      return unreachable(command);
  }
}

function methodText(method: LoginMethod): string {
  return method.type === 'certificate' ? `certificate ${shownBytes(method.name)}` : method.type;
}

/**
 * Describes adding a role (id 0) or replacing one. A replacement may revoke permissions, hence
 * "only" in the text.
 */
function roleAction(role: Role): string {
  const name = named('role', 0, role);
  const all = allowed(role);
  if (role.id !== 0) return `let ${name} ${all === '' ? 'do nothing' : `only ${all}`}`;
  return all === '' ? `add ${name}` : `add ${name}, which may ${all}`;
}

function userAction(user: User, rights: Rights): string {
  const name = named('user', 0, user);
  const only = user.roles.length === 0 ? '' : 'only ';
  if (user.id !== 0) return `give ${name} ${only}${rolesOf(user.roles, rights)}`;
  return user.roles.length === 0
    ? `add ${name}`
    : `add ${name} with ${rolesOf(user.roles, rights)}`;
}

/** Describes a change of `guests`, the roles of unauthenticated clients. */
function accessAction(guests: readonly number[], rights: Rights): string {
  if (guests.includes(ROOT.id)) return 'disable authentication';
  if (guests.length === 0) return 'enable authentication';
  return `enable authentication, and give anonymous clients ${rolesOf(guests, rights)}`;
}

function named(what: string, id: number, record: Pick<Role | User, 'name'> | undefined): string {
  return record === undefined ? `${what} ${id}` : `${what} ${shownBytes(record.name)}`;
}

function rolesOf(ids: readonly number[], rights: Rights): string {
  if (ids.length === 0) return 'no role';
  return ids.map((id) => named('role', id, rights.role(id))).join(', ');
}

function allowed({ powers, grants }: Role): string {
  return [...grants.map(grantText), ...powers.map((power) => `use the permission ${power}`)].join(
    ', ',
  );
}

function grantText(grant: Grant): string {
  const queues = grantedQueues(grant);
  const names = queues ? rangeText('queues', queues) : rangeText(grant.kind, grant);
  return `${grant.verbs.join(' and ')} ${names}`;
}

function rangeText(kind: string, { start, end }: Pick<Grant, 'start' | 'end'>): string {
  const first = shownBytes(start);
  if (end === `${start}\0`) return `${kind.slice(0, -1)} ${first}`;
  if (end === prefixEnd(start))
    return start === '' ? `all ${kind}` : `${kind} that begin with ${first}`;
  return end === undefined ? `${kind} from ${first} on` : `${kind} ${first} to ${shownBytes(end)}`;
}
