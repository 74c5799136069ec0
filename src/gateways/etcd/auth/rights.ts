/** Reads users, roles and permissions, and changes them on behalf of an admin. */
import { byteStringToUtf8, decodingFault, HoldfastError } from '../../../base/index.ts';
import {
  findNamed,
  ROOT,
  type Revision,
  type RightsResponse,
  type RightsCommand,
  type RightsRecords,
  type RightsResult,
  type Role,
  type User,
} from '../../../registry/schema/index.ts';
import { etcdError, type Draft } from '../api/index.ts';
import { StatusCode, StatusError } from '../grpc/index.ts';
import type { Client } from '../node/index.ts';

type WithoutAt<One> = One extends unknown ? Omit<One, 'at'> : never;
/** A command that changes users or roles, without `at`: the revision that it is conditional on. */
export type Change = WithoutAt<RightsCommand>;

const ANY_TIME = 0 as Revision;

/**
 * Reads the client's own user, roles and permissions.
 * @param all also read those of other users, which only admins may see
 */
export function readRights(
  { calls }: Client,
  all: boolean,
  timeoutMs: number,
): Promise<RightsResponse> {
  return calls.query('rights', { type: 'rights', all }, 'linearizable', timeoutMs);
}

/**
 * Reads the permissions of the client's own user. If `isEnough` returns false for them, reads those
 * of all users, which only admins may do.
 * @param isEnough receives the client's own user; undefined if it has not logged in
 */
export async function readOwnOrAll(
  client: Client,
  isEnough: (user: User | undefined, rights: RightsRecords) => boolean,
  timeoutMs: number,
): Promise<RightsRecords> {
  const { user, rights } = await readRights(client, false, timeoutMs);
  if (isEnough(rights.users.get(user), rights)) return rights;
  return (await readRights(client, true, timeoutMs)).rights;
}

/**
 * Reads the permissions, computes a change and applies it. Retries after a concurrent change.
 *
 * @param make returns undefined if there is nothing to change
 */
export async function changeRights(
  client: Client,
  make: (rights: RightsRecords) => Change | undefined,
  timeoutMs: number,
): Promise<Draft<'HeaderResponse'>> {
  for (;;) {
    const { rights, revision } = await readRights(client, true, timeoutMs);
    const change = make(rights);
    if (change === undefined) return { header: client.headers.at(revision) };
    try {
      const result = await sendChange(client, { ...change, at: rights.at }, timeoutMs);
      return { header: client.headers.at(result.revision) };
    } catch (error) {
      if (!(error instanceof HoldfastError) || error.code !== 'rights-changed') throw error;
    }
  }
}

/** Proposes a change unconditionally, regardless of concurrent changes. */
export function changeAnyTime(
  client: Client,
  change: Change,
  timeoutMs: number,
): Promise<RightsResult> {
  return sendChange(client, { ...change, at: ANY_TIME }, timeoutMs);
}

function sendChange(
  { calls }: Client,
  command: RightsCommand,
  timeoutMs: number,
): Promise<RightsResult> {
  return calls.propose('rights', command, timeoutMs);
}

/**
 * Checks that a new name or password was valid UTF-8. All invalid bytes decode to the same
 * replacement character, so different inputs would become equal.
 * @throws StatusError if the text was not decoded losslessly
 */
export function checkDecoded(what: 'name' | 'password', text: string): void {
  const fault = decodingFault(text);
  if (fault === undefined) return;
  const rule = `etcdserver: the ${what} ${fault}; send it as plain UTF-8`;
  throw new StatusError(StatusCode.invalidArgument, rule);
}

/** Whether authentication is enabled, so that clients have to log in. */
export function isClosed({ guest }: RightsRecords): boolean {
  return !guest.includes(ROOT.id);
}

export function findUser({ users }: RightsRecords, name: string): User | undefined {
  return findNamed(users.values(), name);
}

/** @throws StatusError */
export function userNamed(rights: RightsRecords, name: string): User {
  const user = findUser(rights, name);
  if (user === undefined) throw etcdError('userNotFound');
  return user;
}

export function findRole({ roles }: RightsRecords, name: string): Role | undefined {
  return findNamed([ROOT, ...roles.values()], name);
}

/** @throws StatusError */
export function roleNamed(rights: RightsRecords, name: string): Role {
  const role = findRole(rights, name);
  if (role === undefined) throw etcdError('roleNotFound');
  return role;
}

/** Returns the names, sorted as in etcd's responses. */
export function namesOf(records: Iterable<Role | User>): readonly string[] {
  const names = Array.from(records, ({ name }) => name);
  return names.toSorted((one, other) => (one < other ? -1 : 1)).map(byteStringToUtf8);
}
