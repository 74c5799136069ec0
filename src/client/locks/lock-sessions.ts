/** The sessions that `withLock`, `acquire` and `campaign` open for one lock. */
import type { ByteString, SessionId } from '../../registry/schema/index.ts';
import type { Session } from '../api/sessions.ts';

/**
 * A session that was opened for one lock. Its end releases that lock and all others in it, so it
 * stays open while it has users: the holds of its lock, and functions that run under any lock in
 * it.
 */
export class LockSession {
  readonly name: ByteString;
  readonly session: Session;
  #users = 0;

  constructor(name: ByteString, session: Session) {
    this.name = name;
    this.session = session;
  }

  /** Whether the session has a single user, whose end closes it. */
  get hasOneUser(): boolean {
    return this.#users === 1;
  }

  enter(): void {
    this.#users++;
  }

  /** Removes a user. After the last one, closes the session; resolves also if that fails. */
  async leave(): Promise<void> {
    if (--this.#users === 0) await this.session[Symbol.asyncDispose]();
  }
}

/** The live lock sessions of one client. */
export class LockSessions {
  readonly #open = new Map<number, LockSession>();

  add(name: ByteString, session: Session): void {
    if (session.signal.aborted) return;
    this.#open.set(session.id, new LockSession(name, session));
    session.signal.addEventListener('abort', () => this.#open.delete(session.id));
  }

  find(id: SessionId): LockSession | undefined {
    return this.#open.get(id);
  }

  all(): readonly LockSession[] {
    return [...this.#open.values()];
  }
}
