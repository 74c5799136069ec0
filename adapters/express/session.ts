/** A store for express-session, whose logins all processes share. */
import { callbackify, isDeepStrictEqual } from 'node:util';
import { Turns } from '../../src/base/index.ts';
import type { Registry } from '../../src/client/index.ts';
import { checkArgument, storeSettings } from './arguments.ts';
import { StoredSessions, type Fields } from './stored-sessions.ts';

/** Options of `sessionStore`. */
export interface SessionStoreOptions {
  /** The store owns all keys with this prefix; `express-sessions/` by default. */
  readonly prefix?: string;
  /**
   * How many keys the sessions may take; 10,000 by default. A session takes one for each KiB, and
   * may have 512 KiB. Requests in flight in other processes may exceed the bound.
   *
   * From 75% on, an empty session is not stored. At 100%, a new session replaces the oldest ones
   * whose cookies never came back. If those have less than a quarter of the keys, it replaces the
   * least recently used ones instead. Existing sessions can grow up to 125%.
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

/** The stored session that an object stands for, as it was loaded or last saved. */
interface Origin {
  readonly id: string;
  readonly createRevision: number;
  readonly fields: Fields;
}

type Callback = (error: unknown, result?: unknown) => void;

const DAY_MS = 86_400_000;

/**
 * Returns a store for express-session, whose default export is the first argument. A session lasts
 * for its cookie's `maxAge`, or else a day, after its last request. To save writes, it may end 1%
 * earlier. A save writes only the properties that its request has changed, and nothing if the
 * session has ended since it was loaded.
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
  /** With these a slow request cannot undo a logout, which needs no marker that takes room. */
  const origins = new WeakMap<object, Origin>();

  async function load(id: string): Promise<object | null> {
    const stored = await sessions.read(id);
    if (stored === undefined) return null;
    const data = structuredClone(stored.data);
    origins.set(data, { id, createRevision: stored.first.createRevision, fields: stored.data });
    return data;
  }

  async function save(id: string, data: SessionData): Promise<void> {
    const ttlMs = ttlMsOf(data);
    if (ttlMs <= 0) return sessions.destroy(id);
    const fields: Fields = JSON.parse(JSON.stringify(data));
    const origin = origins.get(data);
    if (origin?.id === id) {
      const apply = (stored: Fields): Fields => merged(stored, origin.fields, fields);
      await sessions.change(id, origin.createRevision, apply, ttlMs);
      origins.set(data, { ...origin, fields });
      return;
    }
    const createRevision = await sessions.create(id, fields, ttlMs);
    if (createRevision !== undefined) origins.set(data, { id, createRevision, fields });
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

/** Applies a request's changes, except to a field that another has cleared, as a logout may. */
function merged(stored: Fields, before: Fields, after: Fields): Fields {
  const isCleared = (name: string): boolean =>
    (stored[name] ?? null) === null && (before[name] ?? null) !== null;
  const changed = Object.keys({ ...before, ...after }).filter(
    (name) => !isDeepStrictEqual(before[name], after[name]) && !isCleared(name),
  );
  return { ...stored, ...Object.fromEntries(changed.map((name) => [name, after[name]])) };
}

function report(result: Promise<unknown>, done: Callback = () => undefined): void {
  callbackify(() => result)(done);
}

/** `expires` comes second: in a loaded session it is that of the last save, and may have passed. */
function ttlMsOf({ cookie }: SessionData): number {
  if (typeof cookie?.originalMaxAge === 'number') return Math.ceil(cookie.originalMaxAge);
  return cookie?.expires ? new Date(cookie.expires).getTime() - Date.now() : DAY_MS;
}
