import { HoldfastError, invalid } from '../../base/index.ts';
import {
  findNamed,
  GUEST,
  isOwnName,
  NODE,
  ROOT,
  type ByteString,
  type Login,
  type RightsResponse,
  type Revision,
  type Role,
  type User,
} from '../../registry/schema/index.ts';
import type {
  AccessStatus,
  Identity,
  LoginDetails,
  QuotaDetails,
  RoleDetails,
  UserDetails,
} from '../api/access.ts';
import { string } from '../values/arguments.ts';
import { textOf } from '../values/records.ts';
import { roleDetails } from './right-values.ts';

type Result = Extract<RightsResponse, { type: 'rights' }>;

/**
 * The users, roles and logins that one query returned: all of them, or only those that concern the
 * client's own user.
 */
export class KnownRights {
  readonly #result: Result;

  constructor(result: Result) {
    this.#result = result;
  }

  /** The revision at which the rights last changed. */
  get at(): Revision {
    return this.#result.rights.at;
  }

  get identity(): Identity {
    const { login: id, user: userId, rights } = this.#result;
    const guestRoles = this.#detailsOf(rights.guest);
    if (userId === NODE) return { login: 'node', roles: [roleDetails(ROOT)], guestRoles };
    if (userId === GUEST) return { login: 'guest', roles: [], guestRoles };
    const user = rights.users.get(userId);
    const login = rights.logins.get(id);
    if (user === undefined || login === undefined) {
      const text = 'the credential expired or was revoked: connect with a new one';
      throw new HoldfastError('not-logged-in', text);
    }
    const { type, endsInMs } = this.#loginDetails(login);
    const ends = endsInMs === undefined ? {} : { endsInMs };
    const roles = this.#detailsOf(user.roles);
    return { user: textOf(user.name), login: type, ...ends, roles, guestRoles };
  }

  get status(): AccessStatus {
    const { guest } = this.#result.rights;
    const guestRoles = this.#detailsOf(guest).map(({ name }) => name);
    return { isOpen: guest.includes(ROOT.id), guestRoles };
  }

  get users(): readonly UserDetails[] {
    const { rights, sessions } = this.#result;
    const { users, logins } = rights;
    return Array.from(users.values(), ({ id, name, roles, maxSessions, writesPerSecond }, i) => ({
      name: textOf(name),
      sessions: sessions[i]!,
      ...(maxSessions === 0 ? {} : { maxSessions }),
      ...(writesPerSecond === 0 ? {} : { writesPerSecond }),
      roles: this.#detailsOf(roles).map((role) => role.name),
      logins: Array.from(logins.values())
        .filter((login) => login.user === id)
        .map((login) => this.#loginDetails(login)),
    }));
  }

  get roles(): readonly RoleDetails[] {
    return [ROOT, ...this.#result.rights.roles.values()].map(roleDetails);
  }

  get quotas(): readonly QuotaDetails[] {
    const { rights, taken } = this.#result;
    return Array.from(rights.quotas.values(), ({ prefix, maxKeys, maxBytes }, i) => ({
      prefix: textOf(prefix),
      ...taken[i]!,
      ...(maxKeys === 0 ? {} : { maxKeys }),
      ...(maxBytes === 0 ? {} : { maxBytes }),
    }));
  }

  /** @throws HoldfastError `not-found` if this name is unknown */
  user(name: string): User {
    const user = findNamed(this.#result.rights.users.values(), string(name, 'user'));
    if (user !== undefined) return user;
    throw new HoldfastError('not-found', `there is no user ${JSON.stringify(name)}`);
  }

  /** Whether `name` is the name of the user that this client is logged in as. */
  isOwn(name: string): boolean {
    return isOwnName(this.#result.rights, this.#result.user, string(name, 'user'));
  }

  /**
   * Checks that a new user or role name is not another Unicode form of an existing name. The
   * cluster itself only rejects exact duplicates.
   * @throws HoldfastError `invalid-argument` if the name exists in another form
   */
  checkNewName(what: 'user' | 'role', name: ByteString): void {
    const { users, roles } = this.#result.rights;
    const records: Iterable<Role | User> = (what === 'user' ? users : roles).values();
    const same = findNamed(records, textOf(name));
    if (same === undefined || same.name === name) return;
    const rule = `there is a ${what} ${JSON.stringify(textOf(same.name))} already`;
    throw invalid(
      `${rule}, in another Unicode form of the name: use that one, or choose another name`,
    );
  }

  /** @throws HoldfastError `not-found` if this name is unknown */
  role(name: string): Role {
    const role = findNamed([ROOT, ...this.#result.rights.roles.values()], string(name, 'role'));
    if (role !== undefined) return role;
    throw new HoldfastError('not-found', `there is no role ${JSON.stringify(name)}`);
  }

  /** Returns the id of the user's password login; 0 if there is none. */
  passwordOf({ id }: User): number {
    for (const login of this.#result.rights.logins.values()) {
      if (login.user === id && login.method.type === 'password') return login.id;
    }
    return 0;
  }

  /** Returns the cluster time that lies `ms` milliseconds after the rights were read. */
  timeIn(ms: number): number {
    return this.#result.time + ms;
  }

  #detailsOf(ids: readonly number[]): RoleDetails[] {
    const { roles } = this.#result.rights;
    return ids.flatMap((id) => {
      const role = id === ROOT.id ? ROOT : roles.get(id);
      return role === undefined ? [] : [roleDetails(role)];
    });
  }

  #loginDetails({ id, method, endsAt }: Login): LoginDetails {
    const named = method.type === 'certificate' ? { certificate: textOf(method.name) } : {};
    const ends = endsAt === 0 ? {} : { endsInMs: Math.max(0, endsAt - this.#result.time) };
    return { id, type: method.type, ...named, ...ends };
  }
}
