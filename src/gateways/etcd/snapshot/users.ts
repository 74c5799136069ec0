/**
 * Reads the users and roles in etcd's database. etcd hashes passwords with bcrypt, and the logins
 * of Holdfast cannot be derived from such a hash. So passwords have to be given again.
 */
import { createHmac } from 'node:crypto';
import { bytesToByteString, byteStringToUtf8, HoldfastError } from '../../../base/index.ts';
import {
  COMMON_NAME_PREFIX,
  ROOT,
  type Grant,
  type ImportedRole,
  type ImportedState,
  type ImportedUser,
  type LoginMethod,
} from '../../../registry/schema/index.ts';
import { keysOfPassword, unknownUserHash, verifierOf } from '../../../wire/index.ts';
import { rangeOf, verbsOf } from '../auth/permissions.ts';
import type { BoltDatabase } from './bolt.ts';
import { records } from './records.ts';

/** The users and roles of an etcd snapshot, before `withLogins` gives the users credentials. */
export interface StoredAccess {
  readonly isEnabled: boolean;
  readonly roles: readonly ImportedRole[];
  readonly users: readonly (Omit<ImportedUser, 'logins'> & { readonly hadPassword: boolean })[];
  /**
   * The seed for salts and the cluster's secret. It is derived from the snapshot instead of being
   * random, since all nodes have to compute the same state.
   */
  readonly entropy: Uint8Array;
}

/** @throws MalformedBytesError */
export function readAccess(database: BoltDatabase, snapshotHash: Uint8Array): StoredAccess {
  const entropy = createHmac('sha256', snapshotHash);
  const users = Array.from(database.entries('authUsers'), ({ value }) => {
    const { name, password, roles } = records.decode('User', value);
    // Mix in the salted password hashes, which are secret. The snapshot's hash may be public.
    entropy.update(password);
    return {
      name: bytesToByteString(name),
      roles: roles.map((role) => bytesToByteString(role)),
      hadPassword: password.length > 0,
    };
  });
  const roles = Array.from(database.entries('authRoles'), ({ value }) => roleIn(value));
  return {
    isEnabled: database.get('auth', 'authEnabled')?.[0] === 1,
    roles: roles.filter(({ name }) => name !== ROOT.name),
    users,
    entropy: entropy.digest(),
  };
}

function roleIn(bytes: Uint8Array): ImportedRole {
  const { name, keyPermission } = records.decode('Role', bytes);
  const grants = keyPermission.flatMap(({ permType, key, range_end: end }): Grant[] => {
    const [verbs, range] = [verbsOf(permType), rangeOf(key, end)];
    // Skip permissions on an empty range, which etcd 3.4 stores although they allow nothing.
    const isEmpty = range.end !== undefined && range.end <= range.start;
    return verbs === undefined || isEmpty ? [] : [{ kind: 'keys', verbs, ...range }];
  });
  return { name: bytesToByteString(name), grants };
}

/** The names of the users whose password in etcd is not replaced by one of `passwords`. */
export function lostPasswords(
  { users }: StoredAccess,
  passwords: ReadonlyMap<string, string>,
): string[] {
  const names = users.filter((user) => user.hadPassword).map(({ name }) => byteStringToUtf8(name));
  return names.filter((name) => !passwords.has(name));
}

/**
 * Gives each user a certificate login by common name, as in etcd, and a password login if
 * `passwords` has a password for the user.
 *
 * @throws HoldfastError `invalid-argument`
 */
export async function withLogins(
  access: StoredAccess,
  passwords: ReadonlyMap<string, string>,
): Promise<Pick<ImportedState, 'roles' | 'users' | 'closedWith'>> {
  checkPasswords(access, passwords);
  const derived = (use: string): Uint8Array =>
    createHmac('sha256', access.entropy).update(use).digest();
  const users: ImportedUser[] = [];
  for (const { name, roles } of access.users) {
    const logins: LoginMethod[] = [{ type: 'certificate', name: COMMON_NAME_PREFIX + name }];
    const password = passwords.get(byteStringToUtf8(name));
    if (password !== undefined) {
      const hash = unknownUserHash(derived('salts'), name);
      const verifier = verifierOf(await keysOfPassword(password, hash));
      logins.push({ type: 'password', ...hash, ...verifier });
    }
    users.push({ name, roles, logins });
  }
  const closedWith = access.isEnabled ? derived('secret') : undefined;
  return { roles: access.roles, users, closedWith };
}

function checkPasswords(access: StoredAccess, passwords: ReadonlyMap<string, string>): void {
  const names = new Set(access.users.map(({ name }) => byteStringToUtf8(name)));
  const unknown = [...passwords.keys()].find((name) => !names.has(name));
  if (unknown !== undefined) {
    const text = `it has no user '${unknown}' to give a password`;
    throw new HoldfastError('invalid-argument', `${text}: remove that name from the passwords`);
  }
  if (!access.isEnabled || !lostPasswords(access, passwords).includes('root')) return;
  const text =
    "its authentication is enabled, and etcd's password hashes cannot be used: " +
    'give at least the password of root, with --passwords or the option `passwords`. The flag ' +
    'takes a JSON file like {"root": "secret"}. Users that you omit lose their passwords';
  throw new HoldfastError('invalid-argument', text);
}
