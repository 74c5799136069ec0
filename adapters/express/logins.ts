/** The operations of a session store. It remembers what each request has loaded. */
import { isDeepStrictEqual } from 'node:util';
import { CallOrder } from './call-order.ts';
import type { Fields, StoredSessions } from './stored-sessions.ts';

export interface SessionData {
  readonly cookie?: {
    readonly originalMaxAge?: number | null;
    readonly expires?: Date | string | null;
  };
}

/** The stored session that an object stands for, as it was loaded or last saved. */
interface Origin {
  readonly id: string;
  readonly createRevision: number;
  readonly fields: Fields;
}

const DAY_MS = 86_400_000;
/** By default a cluster rejects a TTL of more than ten years. */
const MAX_TTL_MS = 3_660 * DAY_MS;
/** express-session recomputes `originalMaxAge` from the clock, and may lose some ms each time. */
const AGE_DRIFT_MS = 1_000;

export class Logins {
  readonly #sessions: StoredSessions;
  readonly #order = new CallOrder();
  /** With these a slow request cannot undo a logout, which needs no marker that takes room. */
  readonly #origins = new WeakMap<object, Origin>();

  constructor(sessions: StoredSessions) {
    this.#sessions = sessions;
  }

  /** Lets `copy` stand for the same stored session as `data`. */
  copied(data: object, copy: object): void {
    const origin = this.#origins.get(data);
    if (origin !== undefined) this.#origins.set(copy, origin);
  }

  /** See `CallOrder.writesOf`. */
  readonly writesOf = (id: string): Promise<unknown> | undefined => this.#order.writesOf(id);

  async get(id: string): Promise<object | null> {
    const stored = await this.#order.read(id, () => this.#sessions.read(id));
    if (stored === undefined) return null;
    const { createRevision } = stored.first;
    const data = structuredClone(stored.data);
    this.#origins.set(data, { id, createRevision, fields: stored.data });
    return data;
  }

  set(id: string, data: SessionData): Promise<void> {
    return this.#order.write(id, () => this.#save(id, data));
  }

  async #save(id: string, data: SessionData): Promise<void> {
    const ttlMs = ttlMsOf(data);
    if (ttlMs <= 0) return this.#sessions.destroy(id);
    const fields: Fields = JSON.parse(JSON.stringify(data));
    const origin = this.#origins.get(data);
    if (origin?.id === id) {
      await this.#sessions.change(id, origin.createRevision, (stored) => {
        const changed = merged(stored, origin.fields, fields);
        const isOutdated = isSameAge(origin.fields, fields) && !isSameAge(origin.fields, stored);
        if (!isOutdated) return { data: changed, ttlMs };
        // Another request has set `maxAge`, and this one must not bring the old value back.
        return {
          data: { ...changed, cookie: stored['cookie'] },
          ttlMs: Math.max(1, ttlMsOf(stored)),
        };
      });
      this.#origins.set(data, { ...origin, fields });
      return;
    }
    const createRevision = await this.#sessions.create(id, fields, ttlMs);
    if (createRevision !== undefined) this.#origins.set(data, { id, createRevision, fields });
  }

  touch(id: string, data: SessionData): Promise<void> {
    const ttlMs = ttlMsOf(data);
    if (ttlMs <= 0) return this.destroy(id);
    const loaded = this.#origins.get(data)?.fields;
    const isOtherAge = (other: SessionData): boolean =>
      loaded !== undefined && !isSameAge(loaded, other);
    // express-session does not count a new `maxAge` as a change, and only touches the session.
    if (isOtherAge(data)) return this.set(id, data);
    // A touch undoes no other write, so later calls need not wait for it.
    return this.#order.read(id, () => this.#sessions.touch(id, data.cookie, ttlMs, isOtherAge));
  }

  destroy(id: string): Promise<void> {
    return this.#order.write(id, () => this.#sessions.destroy(id));
  }

  clear(): Promise<void> {
    return this.#order.writeAll(() => this.#sessions.clear());
  }

  length(): Promise<number> {
    return this.#order.readAll(() => this.#sessions.length());
  }

  all(): Promise<object[]> {
    return this.#list((id, data) => ({ ...data, id }));
  }

  ids(): Promise<string[]> {
    return this.#list((id) => id);
  }

  #list<Item>(itemOf: (id: string, data: Fields) => Item): Promise<Item[]> {
    return this.#order.readAll(async () => {
      const items: Item[] = [];
      for await (const { id, data } of this.#sessions.all()) {
        if (id !== undefined) items.push(itemOf(id, data));
      }
      return items;
    });
  }
}

/** Applies a request's changes, except to a field that another has cleared, as a logout may. */
function merged(stored: Fields, before: Fields, after: Fields): Fields {
  const isCleared = (name: string): boolean =>
    (stored[name] ?? null) === null && (before[name] ?? null) !== null;
  const changed = Object.keys({ ...before, ...after }).filter(
    (name) => !isDeepStrictEqual(before[name], after[name]) && !isCleared(name),
  );
  return { ...stored, ...Object.fromEntries(changed.map((name) => [name, after[name]])) };
}

function isSameAge(one: SessionData, other: SessionData): boolean {
  const ageMs = ({ cookie }: SessionData): number => cookie?.originalMaxAge ?? DAY_MS;
  return Math.abs(ageMs(one) - ageMs(other)) < AGE_DRIFT_MS;
}

function ttlMsOf(data: SessionData): number {
  return Math.min(lifetimeMsOf(data), MAX_TTL_MS);
}

/** `expires` comes second: a loaded session has that of its last write, and may have passed. */
function lifetimeMsOf({ cookie }: SessionData): number {
  if (typeof cookie?.originalMaxAge === 'number') return Math.ceil(cookie.originalMaxAge);
  return cookie?.expires ? new Date(cookie.expires).getTime() - Date.now() : DAY_MS;
}
