/**
 * Author sessions: sessions that exist only so that a key's history shows which etcd client made
 * each write. They own no keys or locks, so their expiry does no harm.
 */
import { utf8ToByteString } from '../../../base/index.ts';
import {
  encodeSessionMetadata,
  type ClientInfo,
  type RegistryCommand,
  type SessionId,
} from '../../../registry/schema/index.ts';
import type { EtcdEnvironment } from './environment.ts';

const TTL_MS = 60_000;
const ROUND_MS = 20_000;
const TIMEOUT_MS = 2_000;
const LABEL = utf8ToByteString('etcd client');
const NO_METADATA = new Uint8Array(0);
export const NO_SESSION = 0 as SessionId;

type OpenSession = Extract<RegistryCommand, { type: 'openSession' }>;
/** Opens a session with the permissions of the writing client. */
type Open = (command: OpenSession, timeoutMs: number) => Promise<SessionId>;
/** Renews sessions, whichever client opened them. */
type Renew = (sessions: readonly SessionId[], timeoutMs: number) => Promise<unknown>;

/**
 * Holds one client's author session, by which the history of keys attributes the client's writes.
 */
export class Author {
  readonly #client: ClientInfo;
  readonly #writing: (author: Author) => void;
  #session: SessionId | Promise<SessionId> | undefined = undefined;
  #wasUsed = false;

  /**
   * @param writing called after each attempt to open a session, so that the caller starts renewing
   * the session
   */
  constructor(client: ClientInfo, writing: (author: Author) => void) {
    this.#client = client;
    this.#writing = writing;
  }

  /**
   * Returns the session for a write, or a promise while it is being opened. The result is
   * `NO_SESSION` if opening failed.
   */
  sessionFor(open: Open): SessionId | Promise<SessionId> {
    this.#wasUsed = true;
    this.#session ??= this.#begin(open);
    return this.#session;
  }

  async #begin(open: Open): Promise<SessionId> {
    const metadata = encodeSessionMetadata({ client: this.#client, metadata: NO_METADATA });
    const command = { ttlMs: TTL_MS, label: LABEL, metadata, trapExits: true } as const;
    // After a failure the write proceeds without a session, and reports its own errors.
    const opened = open({ type: 'openSession', ...command }, TIMEOUT_MS).catch(() => NO_SESSION);
    this.#session = await opened;
    this.#writing(this);
    return this.#session;
  }

  /** Forgets a session that turned out to have ended. */
  lost(session: SessionId): void {
    if (this.#session === session) this.#session = undefined;
  }

  /**
   * Returns the session to renew if the client has written since the last call. Otherwise forgets
   * the session, so that it expires.
   */
  sessionInUse(): SessionId | undefined {
    const session = this.#session;
    const wasUsed = this.#wasUsed;
    this.#wasUsed = false;
    if (typeof session !== 'number') return undefined;
    if (wasUsed && session !== NO_SESSION) return session;
    this.#session = undefined;
    return undefined;
  }
}

/** Holds the `Author` of each etcd client of a node, and renews their sessions. */
export class Authors {
  readonly #environment: EtcdEnvironment;
  readonly #renew: Renew;
  /** The authors by the key given to `find`. Connections with the same key share an author. */
  readonly #shared = new Map<unknown, Author>();
  readonly #writing = new Set<Author>();
  #cancelTimer: (() => void) | undefined = undefined;
  #isClosed = false;

  constructor(environment: EtcdEnvironment, renew: Renew) {
    this.#environment = environment;
    this.#renew = renew;
  }

  find(key: unknown, client: ClientInfo): Author {
    let author = this.#shared.get(key);
    if (author === undefined) {
      author = new Author(client, (one) => {
        this.#writing.add(one);
        this.#renewLater();
      });
      this.#shared.set(key, author);
      this.#renewLater();
    }
    return author;
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer?.();
  }

  #renewLater(): void {
    if (this.#isClosed) return;
    this.#cancelTimer ??= this.#environment.setTimer(ROUND_MS, () => this.#renewAll());
  }

  #renewAll(): void {
    this.#cancelTimer = undefined;
    const sessions: SessionId[] = [];
    for (const author of this.#writing) {
      const session = author.sessionInUse();
      if (session === undefined) this.#writing.delete(author);
      else sessions.push(session);
    }
    for (const [key, author] of this.#shared) {
      if (!this.#writing.has(author)) this.#shared.delete(key);
    }
    // Ignore a failed renewal: an author whose session has expired opens a new one.
    if (sessions.length > 0) this.#renew(sessions, TIMEOUT_MS).catch(() => undefined);
    if (this.#writing.size > 0) this.#renewLater();
  }
}
