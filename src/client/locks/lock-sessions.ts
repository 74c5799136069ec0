/** The sessions that `withLock`, `acquire` and `campaign` open for one lock. */
import type { ByteString, SessionId } from '../../registry/schema/index.ts';
import type { Session } from '../api/sessions.ts';
import type { Claim } from './lock-claims.ts';

/** Stops renewing a session, so that its locks pass on only after its TTL and their delays. */
interface Expiry {
  expireAfterRelease(name: ByteString, session: number): void;
  expireIfHoldingOthers(name: ByteString, session: number): void;
}

/**
 * A session that was opened for one lock. Its end releases that lock and all others in it, so it
 * stays open while it has users: the holds of its lock, and functions that run under any lock in
 * it. After the last user it is closed, or left to expire if another lock must not pass on at once.
 */
export class LockSession {
  readonly name: ByteString;
  readonly session: Session;
  readonly #expiry: Expiry;
  #isLost = false;
  #users = 0;
  /** The last claim to each other lock that has a lock-delay. */
  readonly #delayed = new Map<ByteString, Claim>();

  constructor(name: ByteString, session: Session, expiry: Expiry) {
    this.name = name;
    this.session = session;
    this.#expiry = expiry;
  }

  /** Whether the session has a single user, whose end closes it. */
  get closesWithUser(): boolean {
    return this.#users === 1 && !this.#isLost && !this.#hasDelayed;
  }

  get #hasDelayed(): boolean {
    return this.#delayed.size > 0 && [...this.#delayed.values()].some((one) => one.isHeldWithDelay);
  }

  granted(name: ByteString, claim: Claim): void {
    if (claim.delayMs === 0 || name === this.name) return;
    for (const [other, one] of this.#delayed) if (!one.isHeldWithDelay) this.#delayed.delete(other);
    this.#delayed.set(name, claim);
  }

  /** Records that a user ends by a loss, which must not release the session's other locks. */
  lose(): void {
    if (this.closesWithUser) this.#expiry.expireIfHoldingOthers(this.name, this.session.id);
    else this.#isLost = true;
  }

  enter(): void {
    this.#users++;
  }

  /** Removes a user. After the last one, ends the session; resolves also if its close fails. */
  async leave(): Promise<void> {
    if (--this.#users > 0) return;
    const { name, session } = this;
    if (this.#hasDelayed) this.#expiry.expireAfterRelease(name, session.id);
    else if (this.#isLost) this.#expiry.expireIfHoldingOthers(name, session.id);
    await session[Symbol.asyncDispose]();
  }
}

/** The live lock sessions of one client. */
export class LockSessions {
  readonly #open = new Map<number, LockSession>();

  add(name: ByteString, session: Session, expiry: Expiry): void {
    if (session.signal.aborted) return;
    this.#open.set(session.id, new LockSession(name, session, expiry));
    session.signal.addEventListener('abort', () => this.#open.delete(session.id));
  }

  find(id: SessionId): LockSession | undefined {
    return this.#open.get(id);
  }

  all(): readonly LockSession[] {
    return [...this.#open.values()];
  }
}
