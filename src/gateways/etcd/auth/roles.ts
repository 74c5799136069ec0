/** The role methods of etcd's Auth service. */
import { utf8ToByteString } from '../../../base/index.ts';
import {
  ROOT,
  type Grant,
  type RightsRecords,
  type Role,
  type Verb,
} from '../../../registry/schema/index.ts';
import { etcdError, type Draft, type Message } from '../api/index.ts';
import type { Client } from '../node/index.ts';
import { unary, type Service } from '../services/index.ts';
import { isSameRange, permissionOf, rangeOf, verbsOf } from './permissions.ts';
import {
  changeRights,
  checkDecoded,
  findRole,
  namesOf,
  readOwnOrAll,
  readRights,
  roleNamed,
  type Change,
} from './rights.ts';

export const ROLES: Service = {
  RoleAdd: unary('AuthRoleAddRequest', 'HeaderResponse', add),
  RoleGet: unary('AuthRoleNameRequest', 'AuthRoleGetResponse', get),
  RoleList: unary('EmptyRequest', 'AuthRoleListResponse', list),
  RoleDelete: unary('AuthRoleNameRequest', 'HeaderResponse', remove),
  RoleGrantPermission: unary('AuthRoleGrantPermissionRequest', 'HeaderResponse', grant),
  RoleRevokePermission: unary('AuthRoleRevokePermissionRequest', 'HeaderResponse', revoke),
};

function add(
  client: Client,
  { name }: Message<'AuthRoleAddRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const put = (rights: RightsRecords): Change | undefined => {
    if (name === '') throw etcdError('roleEmpty');
    checkDecoded('name', name);
    const known = findRole(rights, name);
    // etcd setup scripts add the role `root`. It is built in here, so adding it is a no-op.
    if (known === ROOT) return undefined;
    if (known !== undefined) throw etcdError('roleExists');
    const role = { id: 0, name: utf8ToByteString(name), powers: [], auditsReads: false };
    return { type: 'putRole', role: { ...role, grants: [] } };
  };
  return changeRights(client, put, timeoutMs);
}

async function get(
  client: Client,
  { role: name }: Message<'AuthRoleNameRequest'>,
  timeoutMs: number,
): Promise<Draft<'AuthRoleGetResponse'>> {
  const isOwn = (_: unknown, own: RightsRecords): boolean => {
    const role = findRole(own, name);
    return role !== undefined && role !== ROOT;
  };
  const { grants } = roleNamed(await readOwnOrAll(client, isOwn, timeoutMs), name);
  const sorted = grants.toSorted((one, other) => (one.start < other.start ? -1 : 1));
  return { header: client.headers.at(), perm: sorted.flatMap((one) => permissionOf(one) ?? []) };
}

async function list(
  client: Client,
  _: unknown,
  timeoutMs: number,
): Promise<Draft<'AuthRoleListResponse'>> {
  const { rights, revision } = await readRights(client, true, timeoutMs);
  const roles = namesOf([ROOT, ...rights.roles.values()]);
  return { header: client.headers.at(revision), roles };
}

function remove(
  client: Client,
  { role }: Message<'AuthRoleNameRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const drop = (rights: RightsRecords): Change => ({
    type: 'dropRole',
    id: changeable(rights, role).id,
  });
  return changeRights(client, drop, timeoutMs);
}

function grant(
  client: Client,
  { name, perm }: Message<'AuthRoleGrantPermissionRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const verbs = verbsOf(perm?.permType ?? 0);
  if (perm === undefined || verbs === undefined) throw etcdError('permissionMissing');
  const range = rangeOf(perm.key, perm.range_end);
  // The root role already has all permissions.
  if (name === ROOT.name) return changeRights(client, () => undefined, timeoutMs);
  return changeKeys(client, name, timeoutMs, (grants) => {
    const same = grants.find((one) => isSameRange(one, range));
    const kept: readonly Verb[] = same?.verbs.includes('lock') === true ? ['lock'] : [];
    const put: Grant = { kind: 'keys', verbs: [...verbs, ...kept], ...range };
    return [...grants.filter((one) => one !== same), put];
  });
}

function revoke(
  client: Client,
  { role, key, range_end: end }: Message<'AuthRoleRevokePermissionRequest'>,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  const range = rangeOf(key, end);
  return changeKeys(client, role, timeoutMs, (grants) => {
    const left = grants.filter((one) => !isSameRange(one, range));
    if (left.length === grants.length) throw etcdError('permissionNotGranted');
    return left;
  });
}

/** Changes a role's grants on keys, and keeps its other grants. */
function changeKeys(
  client: Client,
  name: string,
  timeoutMs: number,
  change: (grants: readonly Grant[]) => readonly Grant[],
): Promise<Draft<'HeaderResponse'>> {
  const put = (rights: RightsRecords): Change => {
    const role = changeable(rights, name);
    const others = role.grants.filter(({ kind }) => kind !== 'keys');
    const keys = change(role.grants.filter(({ kind }) => kind === 'keys'));
    return { type: 'putRole', role: { ...role, grants: [...keys, ...others] } };
  };
  return changeRights(client, put, timeoutMs);
}

function changeable(rights: RightsRecords, name: string): Role {
  const role = roleNamed(rights, name);
  if (role === ROOT) throw etcdError('invalidAuthManagement');
  return role;
}
