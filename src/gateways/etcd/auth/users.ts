/** The user methods of etcd's Auth service. */
import { byteStringToUtf8, supports, utf8ToByteString } from '../../../base/index.ts';
import {
  isOwnName,
  NameIndex,
  COMMON_NAME_PREFIX,
  ROOT,
  type LoginMethod,
  type RightsRecords,
  type User,
} from '../../../registry/schema/index.ts';
import { etcdError, type Draft, type Message } from '../api/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import type { Client } from '../node/index.ts';
import { unary, type Service } from '../services/index.ts';
import {
  changeAnyTime,
  changeRights,
  checkDecoded,
  findRole,
  findUser,
  isClosed,
  namesOf,
  readOwnOrAll,
  readRights,
  roleNamed,
  userNamed,
  type Change,
} from './rights.ts';

/** The name of the user that must exist, and have the role `root`, before `AuthEnable` succeeds. */
const ROOT_USER = 'root';

export const USERS: Service = {
  UserAdd: unary('AuthUserAddRequest', 'HeaderResponse', add),
  UserGet: unary('AuthUserNameRequest', 'AuthUserGetResponse', get),
  UserList: unary('EmptyRequest', 'AuthUserListResponse', list),
  UserDelete: unary('AuthUserNameRequest', 'HeaderResponse', remove),
  UserChangePassword: unary('AuthUserChangePasswordRequest', 'HeaderResponse', changePassword),
  UserGrantRole: unary('AuthUserGrantRoleRequest', 'HeaderResponse', grantRole),
  UserRevokeRole: unary('AuthUserRevokeRoleRequest', 'HeaderResponse', revokeRole),
};

/**
 * Serves `UserAdd`. As in etcd, a client certificate whose common name is the new user's name then
 * logs in as that user, unless that name is already mapped to a user.
 */
async function add(
  client: Client,
  { name, password, options, hashedPassword }: Message<'AuthUserAddRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  if (name === '') throw etcdError('userEmpty');
  checkDecoded('name', name);
  const { rights } = await readRights(client, true, timeoutMs);
  if (findUser(rights, name) !== undefined) throw etcdError('userExists');
  // Treat an empty password as no password: some clients add certificate-only users that way.
  const hasPassword = options?.no_password !== true && password + hashedPassword !== '';
  const passwords = hasPassword ? [await passwordLogin(client, password)] : [];
  const stored = utf8ToByteString(name);
  const user = { id: 0, name: stored, roles: [], maxSessions: 0, writesPerSecond: 0 };
  const common = COMMON_NAME_PREFIX + stored;
  const methodsWith = (certified: string, now: RightsRecords): readonly LoginMethod[] =>
    isTaken(stored, now) || isTaken(common, now)
      ? passwords
      : [...passwords, { type: 'certificate', name: certified }];
  if (!supports(client.node.level(), 'userWithLogins')) {
    // At this cluster level, a member may run a release that supports neither `methods` in
    // `putUser` nor `COMMON_NAME_PREFIX`.
    return addInSteps(client, user, methodsWith(stored, rights), timeoutMs);
  }
  const addWhole = (now: RightsRecords): Change => {
    if (findUser(now, name) !== undefined) throw etcdError('userExists');
    return { type: 'putUser', user, methods: methodsWith(common, now) };
  };
  return changeRights(client, addWhole, timeoutMs);
}

async function addInSteps(
  client: Client,
  user: User,
  methods: readonly LoginMethod[],
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const added = await changeAnyTime(client, { type: 'putUser', user }, timeoutMs);
  let { revision } = added;
  for (const method of methods) {
    const login = { id: 0, user: added.id, endsAt: 0, method };
    ({ revision } = await changeAnyTime(client, { type: 'putLogin', login }, timeoutMs));
  }
  return { header: client.headers.at(revision) };
}

/**
 * Hashes a new password. Rejects an empty one, which is also what a client sends with
 * `hashedPassword`: nodes cannot verify etcd's hashes.
 */
function passwordLogin({ node }: Client, password: string): Promise<LoginMethod> {
  checkDecoded('password', password);
  if (password !== '') return node.logins.hashPassword(password);
  const rule = 'etcdserver: the field password is empty: send the password there, not its hash';
  throw new StatusError(StatusCode.invalidArgument, rule);
}

/** Whether a certificate with this name is already mapped to a user. */
function isTaken(name: string, { logins }: RightsRecords): boolean {
  const names = [...logins.values()].flatMap(({ method }) =>
    method.type === 'certificate' ? [[method.name, method] as const] : [],
  );
  return new NameIndex(names).find(name) !== undefined;
}

async function get(
  client: Client,
  { name }: Message<'AuthUserNameRequest'>,
  timeoutMs: number,
): Promise<Draft<'AuthUserGetResponse'>> {
  const rights = await readOwnOrAll(client, isCalled(name), timeoutMs);
  const { roles } = userNamed(rights, name);
  const all = roles.flatMap((id) => (id === ROOT.id ? ROOT : (rights.roles.get(id) ?? [])));
  return { header: client.headers.at(), roles: namesOf(all) };
}

async function list(
  client: Client,
  _: unknown,
  timeoutMs: number,
): Promise<Draft<'AuthUserListResponse'>> {
  const { rights, revision } = await readRights(client, true, timeoutMs);
  return { header: client.headers.at(revision), users: namesOf(rights.users.values()) };
}

function remove(
  client: Client,
  { name }: Message<'AuthUserNameRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const drop = (rights: RightsRecords): Change => {
    if (name === ROOT_USER && isClosed(rights)) throw etcdError('invalidAuthManagement');
    return { type: 'dropUser', id: userNamed(rights, name).id };
  };
  return changeRights(client, drop, timeoutMs);
}

/** Serves `UserChangePassword`. Unlike etcd, it also lets users change their own passwords. */
async function changePassword(
  client: Client,
  { name, password }: Message<'AuthUserChangePasswordRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const rights = await readOwnOrAll(client, isCalled(name), timeoutMs);
  const { id: user } = userNamed(rights, name);
  const method = await passwordLogin(client, password);
  const old = [...rights.logins.values()].find(
    (login) => login.user === user && login.method.type === 'password',
  );
  const login = { id: old?.id ?? 0, user, endsAt: 0, method };
  const { revision } = await changeAnyTime(client, { type: 'putLogin', login }, timeoutMs);
  return { header: client.headers.at(revision) };
}

function grantRole(
  client: Client,
  { user: name, role }: Message<'AuthUserGrantRoleRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const grant = (rights: RightsRecords): Change | undefined => {
    const user = userNamed(rights, name);
    const { id } = roleNamed(rights, role);
    if (user.roles.includes(id)) return undefined;
    return { type: 'putUser', user: { ...user, roles: [...user.roles, id] } };
  };
  return changeRights(client, grant, timeoutMs);
}

function revokeRole(
  client: Client,
  { name, role }: Message<'AuthUserRevokeRoleRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const revoke = (rights: RightsRecords): Change => {
    const isLastRoot = name === ROOT_USER && role === byteStringToUtf8(ROOT.name);
    if (isLastRoot && isClosed(rights)) throw etcdError('invalidAuthManagement');
    const user = userNamed(rights, name);
    const id = findRole(rights, role)?.id;
    const roles = user.roles.filter((one) => one !== id);
    if (roles.length === user.roles.length) throw etcdError('roleNotGranted');
    return { type: 'putUser', user: { ...user, roles } };
  };
  return changeRights(client, revoke, timeoutMs);
}

function isCalled(name: string): (user: User | undefined, own: RightsRecords) => boolean {
  return (user, own) => user !== undefined && isOwnName(own, user.id, name);
}
