/** A store for express-session, whose logins all processes share. */
import { callbackify } from 'node:util';
import type { Registry } from '../../src/client/index.ts';
import { checkArgument, storeSettings } from './arguments.ts';
import { handled } from './handled.ts';
import { holdResponse, type SessionRequest } from './held-response.ts';
import { Logins, type SessionData } from './logins.ts';
import { StoredSessions } from './stored-sessions.ts';

/** Options of `sessionStore`. */
export interface SessionStoreOptions {
  /** The store owns all keys with this prefix; `express-sessions/` by default. */
  readonly prefix?: string;
  /**
   * How many keys the sessions may take. A session takes one for each KiB, and may have 512 KiB.
   * The default is one key for each 4 KiB of the state's limit, and at least 10,000. Requests in
   * flight in other processes may exceed the bound.
   *
   * From 75% on, an empty session is not stored. At 100%, a new session replaces the oldest ones
   * whose cookies never came back. If those have less than a quarter of the keys, it replaces the
   * least recently used ones instead. Existing sessions can grow up to 125%.
   */
  readonly maxKeys?: number;
}

/** The part of express-session's `Store` that this one extends. */
interface BaseStore {
  createSession(request: SessionRequest, data: object): object;
}

type Generate = (request: SessionRequest) => void;

type Callback = (error: unknown, result?: unknown) => void;

/** The type of a session's data in express-session, with the fields that a program has added. */
type DataOf<Store> = Store extends { set(id: string, data: infer Data, done: never): unknown }
  ? Data
  : object;

/**
 * Returns a store for express-session, whose default export is the first argument. A session lasts
 * for its cookie's `maxAge`, or else a day, after its last request. To save writes, it may end 1%
 * earlier. A save writes only the properties that its request has changed, and nothing if the
 * session has ended since it was loaded. A response waits for the save of its session, so the next
 * request sees the changes in any process.
 *
 * Each method takes a callback last, or else returns a promise. It follows the saves that this
 * process began before it. The store needs permission to read and write its prefix.
 */
export function sessionStore<Store>(
  session: { readonly Store: abstract new () => Store },
  registry: Registry,
  options: SessionStoreOptions = {},
): {
  get(id: string): Promise<DataOf<Store> | null>;
  set(id: string, data: DataOf<Store>): Promise<void>;
  touch(id: string, data: DataOf<Store>): Promise<void>;
  destroy(id: string): Promise<void>;
  clear(): Promise<void>;
  length(): Promise<number>;
  /** Reads all sessions, each with its `id`. */
  all(): Promise<(DataOf<Store> & { id: string })[]>;
  ids(): Promise<string[]>;
  ids(done: (error: unknown, ids: string[]) => void): void;
} & Store {
  checkArgument(
    typeof session?.Store === 'function',
    'give the module express-session first, as in sessionStore(session, node.registry)',
  );
  const { prefix } = storeSettings('sessionStore', registry, options, 'express-sessions/');
  const logins = new Logins(new StoredSessions(registry, prefix, options.maxKeys));
  const store: unknown = storeOver(session.Store as unknown as new () => BaseStore, logins);
  return store as ReturnType<typeof sessionStore<Store>>;
}

function storeOver(Base: new () => BaseStore, logins: Logins): BaseStore {
  let generate: Generate | undefined;
  class HoldfastStore extends Base {
    /** express-session sets this, and calls it for each new session. */
    get generate(): Generate | undefined {
      return generate;
    }
    set generate(given: Generate) {
      generate = (request) => {
        holdResponse(request, logins.writesOf);
        given.call(this, request);
      };
    }
    override createSession(request: SessionRequest, data: object): object {
      holdResponse(request, logins.writesOf);
      const created = super.createSession(request, data);
      logins.copied(data, created);
      return created;
    }
    get(id: string, done?: Callback): Promise<unknown> | undefined {
      return report(logins.get(id), done);
    }
    set(id: string, data: SessionData, done?: Callback): Promise<unknown> | undefined {
      return report(logins.set(id, data), done);
    }
    touch(id: string, data: SessionData, done?: Callback): Promise<unknown> | undefined {
      return report(logins.touch(id, data), done);
    }
    destroy(id: string, done?: Callback): Promise<unknown> | undefined {
      return report(logins.destroy(id), done);
    }
    clear(done?: Callback): Promise<unknown> | undefined {
      return report(logins.clear(), done);
    }
    length(done?: Callback): Promise<unknown> | undefined {
      return report(logins.length(), done);
    }
    all(done?: Callback): Promise<unknown> | undefined {
      return report(logins.all(), done);
    }
    ids(done?: Callback): Promise<unknown> | undefined {
      return report(logins.ids(), done);
    }
  }
  return new HoldfastStore();
}

/** Returns no promise beside a callback, since `util.promisify` would warn of that. */
function report(result: Promise<unknown>, done?: Callback): Promise<unknown> | undefined {
  if (done === undefined) return handled(result);
  callbackify(() => result)(done);
  return undefined;
}
