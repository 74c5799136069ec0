import type { Registry, SessionDetails } from '../../../client/index.ts';
import type { ClientView } from '../page/data.ts';
import { readAt, type PointInTime } from './point-in-time.ts';

/** Looks up the sessions that one response names, each only once. */
export class KnownSessions {
  readonly #registry: Registry;
  readonly #pointInTime: PointInTime;
  readonly #isAllowed: boolean;
  readonly #asked = new Map<number, Promise<SessionDetails | undefined>>();

  /** @param isAllowed if false, only the ids of sessions are shown */
  constructor(registry: Registry, pointInTime: PointInTime, isAllowed = true) {
    this.#registry = registry;
    this.#pointInTime = pointInTime;
    this.#isAllowed = isAllowed;
  }

  async find(id: number): Promise<SessionDetails | undefined> {
    if (!this.#isAllowed) return undefined;
    return await this.#asked.getOrInsertComputed(id, async () => {
      const page = { ...readAt(this.#pointInTime), after: id - 1, limit: 1 };
      const [session] = await this.#registry.sessions(page);
      return session?.id === id ? session : undefined;
    });
  }
}

/** Returns the label and the client of a session, by which the page names it. */
export function namesOf(session: Pick<SessionDetails, 'label' | 'client'> | undefined): {
  readonly label?: string;
  readonly client?: ClientView;
} {
  if (session === undefined) return {};
  const { label, client } = session;
  return { ...(label === '' ? {} : { label }), ...(client === undefined ? {} : { client }) };
}

/**
 * Whether the lowercase search text occurs in a session's id or label, or in its client's name,
 * host or address.
 */
export function mentions(
  text: string,
  { id, label = '', client }: { id: number; label?: string; client?: ClientView },
): boolean {
  const shown = [String(id), label, client?.name, client?.host, client?.address];
  return shown.some((one) => one?.toLowerCase().includes(text) === true);
}
