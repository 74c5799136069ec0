/** How commands show the session behind a lock or a change. */
import type { ClientInfo, KnownSession, SessionDetails } from '../../client/index.ts';
import type { OfUser } from './session-users.ts';

type Described = Pick<SessionDetails | KnownSession, 'client' | 'label'> & OfUser;

/**
 * Describes a session by its user and its client, or its label if the client is unknown: `ada:
 * worker.js on host-7 (pid 4711)`.
 */
export function clientText(session: Described | undefined): string | undefined {
  const { client, label, user } = session ?? {};
  const shown =
    client === undefined
      ? label || undefined
      : `${client.name} on ${client.host}${client.pid === 0 ? '' : ` (pid ${client.pid})`}`;
  return user === undefined || shown === undefined ? (user ?? shown) : `${user}: ${shown}`;
}

/** Like `clientText`, for `-w json`. */
export function clientJson(session: Described | undefined): {
  readonly client: ClientInfo | null;
  readonly label: string | null;
  readonly user?: string;
} {
  const { client = null, label = null, user } = session ?? {};
  return { client, label, ...(user === undefined ? {} : { user }) };
}
