/** etcd's Auth service, backed by the registry's users and roles. */
import { randomBytes } from 'node:crypto';
import { HoldfastError } from '../../../base/index.ts';
import { ROOT, type RightsRecords } from '../../../registry/schema/index.ts';
import { alarms, machineClock } from '../../../system/index.ts';
import { etcdError, type Draft, type Message } from '../api/index.ts';
import type { Client } from '../node/index.ts';
import { unary, type Service } from '../services/index.ts';
import { changeRights, findUser, isClosed, readRights, type Change } from './rights.ts';
import { ROLES } from './roles.ts';
import { USERS } from './users.ts';

const SECRET_BYTES = 32;
const NO_SECRET = new Uint8Array(0);
const PAUSE_MS = 200;

export const AUTH: Service = {
  Authenticate: unary('AuthenticateRequest', 'AuthenticateResponse', authenticate),
  AuthStatus: unary('EmptyRequest', 'AuthStatusResponse', status),
  AuthEnable: unary('EmptyRequest', 'HeaderResponse', enable),
  AuthDisable: unary('EmptyRequest', 'HeaderResponse', disable),
  ...USERS,
  ...ROLES,
};

async function authenticate(
  { node, headers, address }: Client,
  user: Message<'AuthenticateRequest'>,
  timeoutMs: number,
): Promise<Draft<'AuthenticateResponse'>> {
  const endsAtMs = machineClock.now() + timeoutMs - PAUSE_MS;
  for (;;) {
    try {
      const token = await node.logins.issueToken(user, address);
      if (token !== undefined) return { header: headers.at(), token };
      throw etcdError('authNotEnabled');
    } catch (error) {
      const code = error instanceof HoldfastError ? error.code : undefined;
      if (code === 'not-logged-in') throw etcdError('authFailed');
      // Retry on `overloaded`, since etcd clients do not. The short queue of password checks
      // overflows when many clients start at once.
      if (code !== 'overloaded' || machineClock.now() > endsAtMs) throw error;
      await new Promise<void>((resolve) => alarms.set(PAUSE_MS, resolve));
    }
  }
}

async function status(
  client: Client,
  _: unknown,
  timeoutMs: number,
): Promise<Draft<'AuthStatusResponse'>> {
  const { rights, revision } = await readRights(client, false, timeoutMs);
  return {
    header: client.headers.at(revision),
    enabled: isClosed(rights),
    authRevision: rights.at,
  };
}

function enable(client: Client, _: unknown, timeoutMs: number): Promise<Draft<'HeaderResponse'>> {
  return changeRights(client, close, timeoutMs);
}

function close(rights: RightsRecords): Change | undefined {
  if (isClosed(rights)) return undefined;
  const root = findUser(rights, 'root');
  if (root === undefined) throw etcdError('rootUserMissing');
  if (!root.roles.includes(ROOT.id)) throw etcdError('rootRoleMissing');
  return { type: 'setGuest', roles: [], secret: randomBytes(SECRET_BYTES) };
}

function disable(client: Client, _: unknown, timeoutMs: number): Promise<Draft<'HeaderResponse'>> {
  return changeRights(client, open, timeoutMs);
}

function open(rights: RightsRecords): Change | undefined {
  if (!isClosed(rights)) return undefined;
  return { type: 'setGuest', roles: [ROOT.id], secret: NO_SECRET };
}
