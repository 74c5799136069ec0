/** A store for express-session, whose logins all processes share. */
import { callbackify } from 'node:util';
import type { Registry } from '../../src/client/index.ts';
import { checkArgument, storeSettings } from './arguments.ts';
import { StoredSessions } from './stored-sessions.ts';
import { Turns } from './turns.ts';

/** Options of `sessionStore`. */
export interface SessionStoreOptions {
  /** The store owns all keys with this prefix; `express-sessions/` by default. */
  readonly prefix?: string;
  /**
   * How many keys the sessions may take; 10,000 by default. A session takes one for each KiB, and
   * may have 512 KiB. Requests in flight in other processes may exceed the bound.
   *
   * From 75% on, a new session ends after a minute unless it is used again, and an empty one is not
   * stored. At 100%, saving a new one fails with `state-full`. Existing ones can grow up to 125%.
   */
  readonly maxKeys?: number;
}

interface SessionData {
  readonly cookie?: {
    readonly originalMaxAge?: number | null;
    readonly expires?: Date | string | null;
  };
}

/** The part of express-session's `Store` that this one extends. */
interface BaseStore {
  createSession(request: unknown, data: object): object;
}

type Callback = (error: unknown, result?: unknown) => void;

const DAY_MS = 86_400_000;

/**
 * Returns a store for express-session, whose default export is the first argument. A session lasts
 * for its cookie's `maxAge`, or else a day, after its last request. To save writes, it may end 1%
 * earlier. Saving a session that has ended since it was loaded does nothing.
 *
 * The store has `length` and `clear`, but not `all`. It needs permission to read and write its
 * prefix.
 */
export function sessionStore<Store>(
  session: { readonly Store: abstract new () => Store },
  registry: Registry,
  options: SessionStoreOptions = {},
): Store {
  checkArgument(
    typeof session?.Store === 'function',
    'give the module express-session first, as in sessionStore(session, node.registry)',
  );
  const { prefix, maxKeys } = storeSettings('sessionStore', registry, options, 'express-sessions/');
  const sessions = new StoredSessions(registry, prefix, maxKeys);
  return storeOver(session.Store as unknown as new () => BaseStore, sessions) as Store;
}

function storeOver(Base: new () => BaseStore, sessions: StoredSessions): BaseStore {
  /**
   * The stored session that each object stands for. `set` only replaces such a session, so a slow
   * request cannot undo a logout, and a logout leaves no marker that takes room.
   */
  const origins = new WeakMap<object, { readonly id: string; readonly createRevision: number }>();

  async function load(id: string): Promise<object | null> {
    const stored = await sessions.read(id);
    if (stored === undefined) return null;
    origins.set(stored.data, { id, createRevision: stored.first.createRevision });
    return stored.data;
  }

  async function save(id: string, data: SessionData): Promise<void> {
    const ttlMs = ttlMsOf(data);
    if (ttlMs <= 0) return sessions.destroy(id);
    const origin = origins.get(data);
    if (origin?.id === id) return sessions.replace(id, origin.createRevision, data, ttlMs);
    const createRevision = await sessions.create(id, data, ttlMs);
    if (createRevision !== undefined) origins.set(data, { id, createRevision });
  }

  /** A write reads first, so a `destroy` could otherwise overtake a `set` that was not awaited. */
  const writes = new Turns();

  class HoldfastStore extends Base {
    override createSession(request: unknown, data: object): object {
      const created = super.createSession(request, data);
      const origin = origins.get(data);
      if (origin !== undefined) origins.set(created, origin);
      return created;
    }
    get(id: string, done: Callback): void {
      report(load(id), done);
    }
    set(id: string, data: SessionData, done?: Callback): void {
      report(
        writes.run(id, () => save(id, data)),
        done,
      );
    }
    touch(id: string, data: SessionData, done?: Callback): void {
      const ttlMs = ttlMsOf(data);
      if (ttlMs > 0) report(sessions.touch(id, ttlMs), done);
      else this.destroy(id, done);
    }
    destroy(id: string, done?: Callback): void {
      report(
        writes.run(id, () => sessions.destroy(id)),
        done,
      );
    }
    length(done: Callback): void {
      report(sessions.length(), done);
    }
    clear(done?: Callback): void {
      report(sessions.clear(), done);
    }
  }
  return new HoldfastStore();
}

function report(result: Promise<unknown>, done: Callback = () => undefined): void {
  callbackify(() => result)(done);
}

/** `expires` comes second: in a loaded session it is that of the last save, and may have passed. */
function ttlMsOf({ cookie }: SessionData): number {
  if (typeof cookie?.originalMaxAge === 'number') return Math.ceil(cookie.originalMaxAge);
  return cookie?.expires ? new Date(cookie.expires).getTime() - Date.now() : DAY_MS;
}
