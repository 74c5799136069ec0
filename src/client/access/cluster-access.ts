import { HoldfastError, optionNames, checkKnownOptions } from '../../base/index.ts';
import {
  GUEST,
  MAX_ASKED,
  type LoginMethod,
  type PastQuery,
  type Quota,
  type Revision,
  type RegistryQuery,
  type RightsCommand,
  type Role,
  type SessionId,
  type User,
} from '../../registry/schema/index.ts';
import type {
  AccessStatus,
  CloseAccessOptions,
  ClusterAccess,
  Identity,
  NewRoleOptions,
  NewToken,
  NewUserOptions,
  QuotaDetails,
  QuotaLimits,
  Permission,
  RoleDetails,
  SessionOwner,
  TokenOptions,
  UserDetails,
  UserLimits,
} from '../api/access.ts';
import type { CallOptions, Key } from '../api/common.ts';
import type { ReadOptions } from '../api/keys.ts';
import { resultOf, type QueryResult } from '../calls/results.ts';
import { throwAsUnknown } from '../link/errors.ts';
import type { RegistryCalls } from '../calls/registry-calls.ts';
import { passwordLogin, tokenLogin } from '../auth/new-login.ts';
import { newSecret } from '../time/environment.ts';
import type { CallDeadline } from '../time/call-deadline.ts';
import { consistencyOf, list, parseDuration, wholeNumber } from '../values/arguments.ts';
import { encodeKey, encodePrefix, textOf } from '../values/records.ts';
import { KnownRights } from './known-rights.ts';
import { type RoleRights, withoutRight, withRight } from './right-values.ts';

/**
 * A command that changes users or roles, without its field `at`. That field is added on sending:
 * the revision of the rights that the change is based on, by which the cluster detects a conflict.
 */
type Change = WithoutAt<RightsCommand>;
type WithoutAt<One> = One extends unknown ? Omit<One, 'at'> : never;

const SECRET_BYTES = 32;
const NO_SECRET = new Uint8Array(0);
const NO_LIMITS = { maxSessions: 0, writesPerSecond: 0 } as const;
const userLimits = optionNames<UserLimits>({ maxSessions: true, writesPerSecond: true });
const quotaLimits = optionNames<QuotaLimits>({ keys: true, bytes: true });

/**
 * Reads and changes rights. Each change is a read-modify-write of one record, and is retried if
 * another client changed the rights in between.
 */
export class ClientAccess implements ClusterAccess {
  readonly #calls: RegistryCalls;

  constructor(calls: RegistryCalls) {
    this.#calls = calls;
  }

  async whoami(options: ReadOptions = {}): Promise<Identity> {
    return (await this.#own(options)).identity;
  }

  async status(options: ReadOptions = {}): Promise<AccessStatus> {
    return (await this.#own(options)).status;
  }

  async enableAuth(options: CloseAccessOptions = {}): Promise<void> {
    const { guestRoles = [] } = options;
    const deadline = this.#calls.deadline(options, 'closeAccess');
    const secret = newSecret(this.#calls.environment, SECRET_BYTES);
    await this.#change(deadline, (rights) => {
      const roles = list(guestRoles, 'guestRoles').map((name) => rights.role(name).id);
      return { type: 'setGuest', roles, secret };
    });
  }

  async disableAuth(options?: CallOptions): Promise<void> {
    await this.#change(this.#calls.deadline(options, 'call'), (rights) => {
      return { type: 'setGuest', roles: [rights.role('root').id], secret: NO_SECRET };
    });
  }

  async users(options: ReadOptions = {}): Promise<readonly UserDetails[]> {
    return (await this.#all(options)).users;
  }

  async roles(options: ReadOptions = {}): Promise<readonly RoleDetails[]> {
    return (await this.#all(options)).roles;
  }

  async addUser(name: string, options: NewUserOptions = {}): Promise<void> {
    const { roles = [], password, certificate } = options;
    const deadline = this.#calls.deadline(options, 'addUser');
    const user = { id: 0, name: encodeKey(name, 'name'), ...NO_LIMITS, ...limitsOf(options) };
    const methods: LoginMethod[] = [];
    if (password !== undefined) methods.push(await passwordLogin(password));
    if (certificate !== undefined) methods.push(certificateMethod(certificate));
    const id = await this.#change(deadline, (rights) => {
      rights.checkNewName('user', user.name);
      return {
        type: 'putUser',
        user: { ...user, roles: list(roles, 'roles').map((role) => rights.role(role).id) },
      };
    });
    for (const method of methods) await this.#addLogin(deadline, id, method).catch(throwAsUnknown);
  }

  async ownersOf(
    sessions: readonly number[],
    options: ReadOptions = {},
  ): Promise<readonly SessionOwner[]> {
    const ids = list(sessions, 'sessions').map((id) => wholeNumber(id, 'session') as SessionId);
    return await this.#owners(ids, (some) => ({ sessions: some, revisions: [] }), options);
  }

  async authorsOf(
    revisions: readonly number[],
    options: ReadOptions = {},
  ): Promise<readonly SessionOwner[]> {
    const asked = list(revisions, 'revisions').map(
      (revision) => wholeNumber(revision, 'revision') as Revision,
    );
    return await this.#owners(asked, (some) => ({ sessions: [], revisions: some }), options);
  }

  async #owners<Id>(
    ids: readonly Id[],
    about: (some: readonly Id[]) => Omit<Extract<PastQuery, { type: 'owners' }>, 'type'>,
    options: ReadOptions,
  ): Promise<readonly SessionOwner[]> {
    const deadline = this.#calls.deadline(options, 'read');
    const found: SessionOwner[] = [];
    for (let from = 0; from < ids.length; from += MAX_ASKED) {
      const query = { type: 'owners', ...about(ids.slice(from, from + MAX_ASKED)) } as const;
      const result = await this.#ask(query, options, deadline);
      for (const { id, name } of resultOf(result, 'owners').owners) {
        found.push({ isGuest: id === GUEST, ...(name === '' ? {} : { user: textOf(name) }) });
      }
    }
    return found;
  }

  async limitUser(name: string, limits: UserLimits, options?: CallOptions): Promise<void> {
    checkKnownOptions('limits', limits, userLimits);
    const changed = limitsOf(limits);
    await this.#changeFor(options, (rights) => {
      return { type: 'putUser', user: { ...rights.user(name), ...changed } };
    });
  }

  async quotas(options: ReadOptions = {}): Promise<readonly QuotaDetails[]> {
    const deadline = this.#calls.deadline(options, 'read');
    try {
      return (await this.#read(true, options, deadline)).quotas;
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'denied') throw error;
      const { quotas } = await this.#read(false, options, deadline);
      // Rethrow for a client that forgot to log in: an empty list would suggest that no quotas
      // exist.
      if (quotas.length === 0 && error.fields?.reason === 'anonymous') throw error;
      return quotas;
    }
  }

  async setQuota(prefix: Key, limits: QuotaLimits, options?: CallOptions): Promise<void> {
    checkKnownOptions('limits', limits, quotaLimits);
    const maxKeys = wholeNumber(limits.keys ?? 0, 'keys');
    const maxBytes = wholeNumber(limits.bytes ?? 0, 'bytes');
    if (maxKeys + maxBytes === 0) {
      throw new HoldfastError('invalid-argument', 'a quota must limit keys, bytes or both');
    }
    await this.#putQuota({ prefix: encodePrefix(prefix), maxKeys, maxBytes }, options);
  }

  async removeQuota(prefix: Key, options?: CallOptions): Promise<void> {
    await this.#putQuota({ prefix: encodePrefix(prefix), maxKeys: 0, maxBytes: 0 }, options);
  }

  /**
   * Sends a quota without reading the rights first. A quota depends on no other record, so
   * concurrent changes cannot conflict with it.
   */
  async #putQuota(quota: Quota, options: CallOptions | undefined): Promise<void> {
    const at = 0 as RightsCommand['at'];
    await this.#send({ type: 'putQuota', quota, at }, this.#calls.deadline(options, 'call'));
  }

  removeUser(name: string, options?: CallOptions): Promise<void> {
    return this.#changeFor(options, (rights) => ({ type: 'dropUser', id: rights.user(name).id }));
  }

  async setPassword(user: string, password: string, options?: CallOptions): Promise<void> {
    const deadline = this.#calls.deadline(options, 'call');
    const method = await passwordLogin(password);
    const isOwn = await this.#isOwn(user, deadline);
    const change = (rights: KnownRights): Change => {
      const known = rights.user(user);
      const login = { id: rights.passwordOf(known), user: known.id, endsAt: 0, method };
      return { type: 'putLogin', login };
    };
    await this.#change(deadline, change, !isOwn);
  }

  grantRole(user: string, role: string, options?: CallOptions): Promise<void> {
    return this.#changeRoles(user, role, options, (roles, id) => [...new Set([...roles, id])]);
  }

  revokeRole(user: string, role: string, options?: CallOptions): Promise<void> {
    return this.#changeRoles(user, role, options, (roles, id) => {
      if (roles.includes(id)) return roles.filter((one) => one !== id);
      throw notFound(`user ${shown(user)} does not have the role ${shown(role)}`);
    });
  }

  async createToken(user: string, options: TokenOptions = {}): Promise<NewToken> {
    const deadline = this.#calls.deadline(options, 'createToken');
    const { expires } = options;
    const lastsMs = expires === undefined ? 0 : parseDuration(expires, 'expires');
    const isOwn = await this.#isOwn(user, deadline);
    const rights = await this.#read(!isOwn, {}, deadline);
    const made = tokenLogin(this.#calls.environment);
    const endsAt = lastsMs === 0 ? 0 : rights.timeIn(lastsMs);
    const id = await this.#addLogin(deadline, rights.user(user).id, made.method, endsAt);
    return { id, token: made.textFor(id) };
  }

  async addCertificate(user: string, certificate: string, options?: CallOptions): Promise<void> {
    const deadline = this.#calls.deadline(options, 'call');
    const method = certificateMethod(certificate);
    const rights = await this.#read(true, {}, deadline);
    await this.#addLogin(deadline, rights.user(user).id, method);
  }

  async removeLogin(id: number, options?: CallOptions): Promise<void> {
    const known = wholeNumber(id, 'id');
    const deadline = this.#calls.deadline(options, 'call');
    await this.#change(deadline, () => ({ type: 'dropLogin', id: known }), false);
  }

  async addRole(name: string, options: NewRoleOptions = {}): Promise<void> {
    const deadline = this.#calls.deadline(options, 'addRole');
    const { auditsReads = false } = options;
    const role = {
      id: 0,
      name: encodeKey(name, 'name'),
      powers: [],
      auditsReads,
      grants: [],
    };
    await this.#change(deadline, (rights) => {
      rights.checkNewName('role', role.name);
      return { type: 'putRole', role };
    });
  }

  removeRole(name: string, options?: CallOptions): Promise<void> {
    return this.#changeFor(options, (rights) => ({ type: 'dropRole', id: rights.role(name).id }));
  }

  grant(role: string, right: Permission, options?: CallOptions): Promise<void> {
    return this.#changeRights(role, options, (has) => withRight(has, right));
  }

  revoke(role: string, right: Permission, options?: CallOptions): Promise<void> {
    return this.#changeRights(role, options, (has) => {
      const left = withoutRight(has, right);
      if (left !== undefined) return left;
      throw notFound(
        `role ${shown(role)} does not have this permission for exactly this range` +
          ': see `holdfast role list`',
      );
    });
  }

  #changeRights(
    name: string,
    options: CallOptions | undefined,
    rightsOf: (has: Role) => RoleRights,
  ): Promise<void> {
    return this.#changeFor(options, (rights) => {
      const role = rights.role(name);
      return { type: 'putRole', role: { ...role, ...rightsOf(role) } };
    });
  }

  #changeRoles(
    name: string,
    role: string,
    options: CallOptions | undefined,
    rolesOf: (has: readonly number[], role: number) => readonly number[],
  ): Promise<void> {
    return this.#changeFor(options, (rights) => {
      const user: User = rights.user(name);
      const roles = rolesOf(user.roles, rights.role(role).id);
      return { type: 'putUser', user: { ...user, roles } };
    });
  }

  /**
   * Adds a login and returns its id. A new login replaces no record, so it cannot conflict with
   * concurrent changes, and the rights need not be read first.
   */
  async #addLogin(
    deadline: CallDeadline,
    user: number,
    method: LoginMethod,
    endsAt = 0,
  ): Promise<number> {
    const login = { id: 0, user, endsAt, method };
    return await this.#send({ type: 'putLogin', login, at: 0 as RightsCommand['at'] }, deadline);
  }

  async #changeFor(
    options: CallOptions | undefined,
    make: (rights: KnownRights) => Change,
  ): Promise<void> {
    await this.#change(this.#calls.deadline(options, 'call'), make);
  }

  /**
   * Reads the rights, sends the change that `make` builds from them, and starts over on a conflict.
   * Returns the id of the changed record. With `all` false, reads only the caller's own rights.
   */
  async #change(
    deadline: CallDeadline,
    make: (rights: KnownRights) => Change,
    all = true,
  ): Promise<number> {
    for (;;) {
      const rights = await this.#read(all, {}, deadline);
      try {
        return await this.#send({ ...make(rights), at: rights.at }, deadline);
      } catch (error) {
        if (!(error instanceof HoldfastError) || error.code !== 'rights-changed') throw error;
      }
    }
  }

  async #send(command: RightsCommand, deadline: CallDeadline): Promise<number> {
    // `propose` adds a sequence number. A retry is then deduplicated, instead of failing with
    // `rights-changed` because its own first attempt was applied.
    const { result } = await this.#calls.propose(command, undefined, deadline, false);
    return resultOf(result, 'rights').id;
  }

  /**
   * Whether the client is logged in as `user`. If so, it can change that user's credentials without
   * the right to read all users.
   */
  async #isOwn(user: string, deadline: CallDeadline): Promise<boolean> {
    return (await this.#read(false, {}, deadline)).isOwn(user);
  }

  #own(options: ReadOptions): Promise<KnownRights> {
    return this.#read(false, options, this.#calls.deadline(options, 'read'));
  }

  #all(options: ReadOptions): Promise<KnownRights> {
    return this.#read(true, options, this.#calls.deadline(options, 'read'));
  }

  #ask(
    query: Extract<RegistryQuery, { type: 'rights' | 'owners' }>,
    options: ReadOptions,
    deadline: CallDeadline,
  ): Promise<QueryResult> {
    return this.#calls.query(query, consistencyOf(options), deadline);
  }

  async #read(all: boolean, options: ReadOptions, deadline: CallDeadline): Promise<KnownRights> {
    const query = { type: 'rights', all } as const;
    const result = await this.#ask(query, options, deadline);
    return new KnownRights(resultOf(result, 'rights'));
  }
}

/** Validates the given limits, and omits the undefined ones. */
function limitsOf({ maxSessions: sessions, writesPerSecond: writes }: UserLimits): UserLimits {
  return {
    ...(sessions === undefined ? {} : { maxSessions: wholeNumber(sessions, 'maxSessions') }),
    ...(writes === undefined ? {} : { writesPerSecond: wholeNumber(writes, 'writesPerSecond') }),
  };
}

function certificateMethod(name: string): LoginMethod {
  return { type: 'certificate', name: encodeKey(name, 'certificate') };
}

function notFound(message: string): HoldfastError {
  return new HoldfastError('not-found', message);
}

function shown(name: string): string {
  return JSON.stringify(name);
}
