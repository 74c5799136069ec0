import { KIB, limitFields, MIB, supports, unreachable } from '../../base/index.ts';
import type { ExecutionContext, CommandOf } from '../execution-context.ts';
import { NO_SESSION } from '../schema/basics.ts';
import type { RegistryLimits } from '../schema/cluster-limits.ts';
import { RIGHTS_KEY } from '../schema/reserved-keys.ts';
import type {
  Grant,
  Login,
  LoginMethod,
  RightsCommand,
  RightsRecords,
  Role,
  User,
} from '../schema/rights-types.ts';
import type { RegistryError, RegistryResult } from '../schema/types.ts';
import { checkKey, checkName, registryError, show } from '../limit-checks.ts';
import { after, type Progress } from '../steps.ts';
import { GUEST, type Rights, ROOT } from '../store/rights.ts';
import { withoutOrphans, withTerms } from './login-expiry.ts';
import { countKeys } from './quotas.ts';

/**
 * The maximum number of roles. Roles, a role's grants and users are all bounded, because each
 * change copies a whole list, and a snapshot begins with all of them.
 */
const MAX_ROLES = 1_000;
const MAX_GRANTS = 100;
const MAX_USERS = 10_000;
/** The maximum logins per user. It is needed because users can create logins without an admin. */
const MAX_LOGINS = 100;
/** The maximum logins in one `putUser` command: a password, a certificate and a token. */
const MAX_LOGIN_METHODS = 3;
const MAX_QUOTAS = 1_000;
/**
 * From level 4 on, all permissions together may take `MAX_BYTES`, or `MEMORY_SHARE` of the heap
 * limit if that is less, but always `MIN_BYTES`. They have their own reserve, so that admins can
 * log in to a full cluster.
 */
const MAX_BYTES = 4 * MIB;
const MEMORY_SHARE = 0.01;
const MIN_BYTES = 64 * KIB;
/** The length of the hashes that verify a password or token proof. */
const HASH_BYTES = 32;
const MAX_SALT_BYTES = 64;
/**
 * The maximum scrypt cost (N * r * p) of a password hash: 256 MiB, or eight times the usual time.
 * It is bounded because nodes compute the hash when a browser logs in.
 */
const MAX_HASH_WORK = 2 ** 21;
const ROOT_IS_FIXED = 'the role "root" is built in, and never changes';

/**
 * The permission records that a command replaces, and the id of the affected role, user or login.
 */
interface Change {
  readonly id: number;
  readonly records: Partial<RightsRecords>;
}

/**
 * Changes users, roles, logins or quotas. Each change also writes a record with a digest of all
 * permissions. Replicas are compared by that record, and it gives the change a revision.
 */
export function changeRights(context: ExecutionContext, command: RightsCommand): Progress {
  const { state } = context;
  const { store, rights } = state;
  if (command.at !== 0 && command.at !== rights.at) {
    const why = `they were last changed at revision ${rights.at}, not at ${command.at}`;
    return registryError('rights-changed', `somebody else has changed the rights: ${why}`);
  }
  const change = changeOf(context, command);
  if ('code' in change) return change;
  const isOldQuota =
    command.type !== 'putQuota' || store.quotas.get(command.quota.prefix) !== undefined;
  const lastId = Math.max(rights.records.lastId, change.id);
  const changed = rights.with({ lastId, ...change.records, at: store.nextRevision });
  const tooLarge = checkSize(context, changed);
  if (tooLarge !== undefined) return tooLarge;
  if (!changed.canChange) {
    const remedy =
      '`holdfast user add NAME --role root` adds an admin with a login that has no end';
    return registryError('invalid-argument', `nobody could change rights any more: ${remedy}`);
  }
  state.rights = changed;
  state.loginExpiry.update(store.time);
  const stored = changed.digest;
  store.put({ key: RIGHTS_KEY, stored, session: NO_SESSION, expiresAt: undefined, node: '' });
  const result: RegistryResult = { type: 'rights', revision: state.commit(), id: change.id };
  if (isOldQuota) return result;
  return after(countKeys(store, command.quota.prefix), () => result);
}

/**
 * Returns an error if the permissions would exceed their size limit. A change that does not enlarge
 * them is always allowed.
 */
function checkSize({ state }: ExecutionContext, changed: Rights): RegistryError | undefined {
  const share = MEMORY_SHARE * (state.budget.limit?.heapBytes ?? Infinity);
  const max = Math.floor(Math.max(MIN_BYTES, Math.min(MAX_BYTES, share)));
  const { bytes } = changed;
  if (!supports(state.level, 'permissionsSizeLimit') || bytes <= Math.max(max, state.rights.bytes))
    return undefined;
  const rule = `the limit is ${max}; remove those that are not needed`;
  return registryError('too-large', `users, roles, logins and quotas of ${bytes} bytes: ${rule}`);
}

function changeOf(context: ExecutionContext, command: RightsCommand): Change | RegistryError {
  const { records } = context.state.rights;
  switch (command.type) {
    case 'putRole':
      return putRole(context, command);
    case 'putUser':
      return putUserWithLogins(context, command);
    case 'putLogin':
      return putLogin(context, records, command.login);
    case 'dropRole':
      return dropRole(records, command.id);
    case 'dropUser':
      return dropUser(records, command.id);
    case 'dropLogin':
      return dropLogin(records, command.id);
    case 'setGuest':
      return setGuest(context, command);
    case 'putQuota':
      return putQuota(context, command);
    default:
      return unreachable(command);
  }
}

function putRole(
  { state, index }: ExecutionContext,
  { role }: CommandOf<'putRole'>,
): Change | RegistryError {
  const { records } = state.rights;
  const { roles } = records;
  if (role.id === ROOT.id) return registryError('invalid-argument', ROOT_IS_FIXED);
  if (role.id !== 0 && !roles.has(role.id)) return unknown('role', role.id);
  const rejection =
    checkName('role', role.name) ??
    checkFree('role', role, [ROOT, ...roles.values()]) ??
    checkCount(role.id === 0 ? roles.size + 1 : 0, MAX_ROLES, 'roles') ??
    checkCount(role.grants.length, MAX_GRANTS, 'grants in one role') ??
    firstOf(role.grants, (grant) => checkGrant(grant, state.limits));
  if (rejection !== undefined) return rejection;
  const id = role.id === 0 ? newId(records, index) : role.id;
  return { id, records: { roles: new Map(roles).set(id, { ...role, id }) } };
}

function putUser(
  { state, index }: ExecutionContext,
  { user }: CommandOf<'putUser'>,
): Change | RegistryError {
  const { records } = state.rights;
  const { users } = records;
  if (user.id !== 0 && !users.has(user.id)) return unknown('user', user.id);
  const rejection =
    checkName('user', user.name) ??
    (supports(state.level, 'colonsInUserNames') ? undefined : checkColon(user)) ??
    checkFree('user', user, users.values()) ??
    checkCount(user.id === 0 ? users.size + 1 : 0, MAX_USERS, 'users') ??
    checkRoles(state.rights, user.roles);
  if (rejection !== undefined) return rejection;
  const id = user.id === 0 ? newId(records, index) : user.id;
  return { id, records: { users: new Map(users).set(id, { ...user, id }) } };
}

function putUserWithLogins(
  context: ExecutionContext,
  command: CommandOf<'putUser'>,
): Change | RegistryError {
  const { methods = [] } = command;
  const user =
    checkCount(methods.length, MAX_LOGIN_METHODS, 'logins of a new user') ??
    putUser(context, command);
  if ('code' in user) return user;
  const before = context.state.rights.records;
  let records = { ...user.records, lastId: Math.max(before.lastId, user.id) };
  for (const method of methods) {
    const login = putLogin(
      context,
      { ...before, ...records },
      { id: 0, user: user.id, endsAt: 0, method },
    );
    if ('code' in login) return login;
    records = { ...records, ...login.records, lastId: login.id };
  }
  return { id: user.id, records };
}

function checkColon({ name }: User): RegistryError | undefined {
  if (!name.includes(':')) return undefined;
  return registryError('invalid-argument', `a user's name has no colon, unlike ${show(name)}`);
}

/**
 * Adds or replaces a login. A replacement gets a new id, so clients that used the old password must
 * log in again.
 */
function putLogin(
  context: ExecutionContext,
  records: RightsRecords,
  given: Login,
): Change | RegistryError {
  const login = withTerms(context, given);
  const { logins, users } = records;
  if (!users.has(login.user)) return unknown('user', login.user);
  const { method } = login;
  const fault = checkLoginMethod(method);
  if (fault !== undefined) return fault;
  if (login.id !== 0 && logins.get(login.id)?.user !== login.user) {
    return unknown(`login of user ${login.user}`, login.id);
  }
  if (method.type === 'certificate') {
    const same = [...logins.values()].find(
      (one) => one.method.type === 'certificate' && one.method.name === method.name,
    );
    if (same !== undefined && same.id !== login.id) {
      const whose = `the name ${show(method.name)} in certificates`;
      const user = show(users.get(same.user)!.name);
      return registryError('invalid-argument', `${whose} stands for user ${user} already`);
    }
  }
  const changed = new Map(logins);
  changed.delete(login.id);
  const own = [...changed.values()].filter(({ user }) => user === login.user);
  const first = own.length < MAX_LOGINS ? undefined : firstToEnd(own, login);
  if (first !== undefined) changed.delete(first.id);
  const rejection = first
    ? undefined
    : checkCount(own.length + 1, MAX_LOGINS, 'logins of one user');
  if (rejection !== undefined) return rejection;
  const id = newId(records, context.index);
  const left = withoutOrphans(changed.set(id, { ...login, id }));
  if (left.has(id)) return { id, records: { logins: left } };
  return registryError(
    'invalid-argument',
    'a token cannot replace a login with which it would end',
  );
}

/**
 * Picks the login that ends first, to evict it when a user has too many: browsers and scripts
 * create a login of a few hours on each use. It must end no later than the new login, and have no
 * child logins.
 */
function firstToEnd(logins: readonly Login[], added: Login): Login | undefined {
  const parents = new Set([...logins, added].map(({ parent }) => parent));
  const ending = logins.filter(
    ({ id, endsAt }) => endsAt > 0 && endsAt <= added.endsAt && !parents.has(id),
  );
  return ending.toSorted((a, b) => a.endsAt - b.endsAt)[0];
}

function checkLoginMethod(method: LoginMethod): RegistryError | undefined {
  if (method.type === 'certificate') return undefined;
  if (method.stored.length !== HASH_BYTES || method.server.length !== HASH_BYTES) {
    return registryError(
      'invalid-argument',
      `a ${method.type} is checked by hashes of ${HASH_BYTES} bytes`,
    );
  }
  if (method.type === 'token') return undefined;
  const { salt, log2N, blockSize, parallelism } = method;
  const work = 2 ** log2N * blockSize * parallelism;
  const isUsable = log2N > 0 && work > 0 && work <= MAX_HASH_WORK;
  if (isUsable && salt.length <= MAX_SALT_BYTES) return undefined;
  return registryError(
    'invalid-argument',
    'this hash of a password has no cost, or takes too much',
  );
}

function dropRole({ roles, users, guest }: RightsRecords, id: number): Change | RegistryError {
  if (id === ROOT.id) return registryError('invalid-argument', ROOT_IS_FIXED);
  if (!roles.has(id)) return unknown('role', id);
  const left = new Map(roles);
  left.delete(id);
  const others = (ids: readonly number[]): readonly number[] => ids.filter((one) => one !== id);
  const changed = Array.from(users, ([user, record]): [number, User] => {
    const hasIt = record.roles.includes(id);
    return [user, hasIt ? { ...record, roles: others(record.roles) } : record];
  });
  return { id, records: { roles: left, users: new Map(changed), guest: others(guest) } };
}

function dropUser({ users, logins }: RightsRecords, id: number): Change | RegistryError {
  if (!users.has(id)) return unknown('user', id);
  const left = new Map(users);
  left.delete(id);
  const others = [...logins].filter(([, { user }]) => user !== id);
  return { id, records: { users: left, logins: withoutOrphans(new Map(others)) } };
}

function dropLogin({ logins }: RightsRecords, id: number): Change | RegistryError {
  if (!logins.has(id)) return unknown('login', id);
  const left = new Map(logins);
  left.delete(id);
  return { id, records: { logins: withoutOrphans(left) } };
}

function setGuest(
  { state }: ExecutionContext,
  command: CommandOf<'setGuest'>,
): Change | RegistryError {
  const { roles: guest, secret } = command;
  const rejection = checkRoles(state.rights, guest);
  if (rejection !== undefined) return rejection;
  const isFirst = state.rights.records.secret.length === 0;
  return { id: GUEST, records: isFirst ? { guest, secret } : { guest } };
}

function putQuota(
  { state }: ExecutionContext,
  { quota }: CommandOf<'putQuota'>,
): Change | RegistryError {
  const { quotas } = state.rights.records;
  const { prefix, maxKeys, maxBytes } = quota;
  const changed = new Map(quotas);
  if (maxKeys === 0 && maxBytes === 0) {
    if (changed.delete(prefix)) return { id: 0, records: { quotas: changed } };
    return registryError('not-found', `there is no quota for keys that begin with ${show(prefix)}`);
  }
  const rejection =
    (prefix === '' ? undefined : checkKey(prefix, state)) ??
    checkCount(changed.set(prefix, quota).size, MAX_QUOTAS, 'quotas');
  return rejection ?? { id: 0, records: { quotas: changed } };
}

/** An id that no record has had before, not even in the cluster that this one was restored from. */
function newId({ lastId }: RightsRecords, index: number): number {
  return Math.max(index, lastId + 1);
}

function checkCount(count: number, max: number, what: string): RegistryError | undefined {
  if (count <= max) return undefined;
  return registryError('overloaded', `there may be ${max} ${what}: remove those that nobody needs`);
}

function checkFree(
  what: 'role' | 'user',
  { id, name }: Role | User,
  all: Iterable<Role | User>,
): RegistryError | undefined {
  for (const other of all) {
    if (other.name === name && other.id !== id) {
      return registryError('invalid-argument', `there is a ${what} ${show(name)} already`);
    }
  }
  return undefined;
}

function checkRoles(rights: Rights, ids: readonly number[]): RegistryError | undefined {
  const missing = ids.find((id) => rights.role(id) === undefined);
  return missing === undefined ? undefined : unknown('role', missing);
}

function checkGrant(
  { verbs, start, end }: Grant,
  limits: RegistryLimits,
): RegistryError | undefined {
  if (verbs.length === 0) return registryError('invalid-argument', 'a grant allows nothing');
  if (end !== undefined && end <= start) {
    return registryError(
      'invalid-argument',
      `a grant from ${show(start)} to ${show(end)} has no names`,
    );
  }
  const bounds = end === undefined ? [start] : [start, end];
  // Subtract 1: the range of a single key ends at that key plus a zero byte.
  const longest = Math.max(...bounds.map((bound) => bound.length)) - 1;
  if (longest <= limits.maxKeyBytes) return undefined;
  return registryError(
    'too-large',
    `a grant of names above ${limits.maxKeyBytes} bytes (maxKeyBytes)`,
    limitFields('maxKeyBytes', limits.maxKeyBytes),
  );
}

function firstOf<T, Found>(
  all: readonly T[],
  find: (one: T) => Found | undefined,
): Found | undefined {
  for (const one of all) {
    const found = find(one);
    if (found !== undefined) return found;
  }
  return undefined;
}

function unknown(what: string, id: number): RegistryError {
  return registryError('not-found', `there is no ${what} with the id ${id}`);
}
