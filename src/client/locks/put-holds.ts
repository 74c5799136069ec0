/** The holds of `put` with `lock`. They have no handle: `Registry.unlock` ends them. */
import type { ByteString, FencingToken } from '../../registry/schema/index.ts';
import type { Session } from '../api/sessions.ts';
import type { Claim } from './lock-claims.ts';

interface PutHold {
  readonly token: FencingToken;
  readonly claim: Claim;
}

/** A session has one such hold of a lock, however many of its puts have taken that lock. */
export class PutHolds {
  /** The holds by session, and then by the lock's name. */
  readonly #holds = new Map<number, Map<ByteString, PutHold>>();

  /** Records a hold. It replaces an earlier one, and ends with its session at the latest. */
  add(name: ByteString, session: Session, token: FencingToken, claim: Claim): void {
    const holds = this.#holds.get(session.id) ?? this.#begin(session);
    holds.get(name)?.claim.leave();
    holds.set(name, { token, claim });
  }

  /** Removes the record of a hold, and returns its claim; undefined if no put holds the lock. */
  take(name: ByteString, session: number, token: FencingToken): Claim | undefined {
    const holds = this.#holds.get(session);
    const hold = holds?.get(name);
    if (hold?.token !== token) return undefined;
    holds!.delete(name);
    return hold.claim;
  }

  #begin(session: Session): Map<ByteString, PutHold> {
    const holds = new Map<ByteString, PutHold>();
    this.#holds.set(session.id, holds);
    session.signal.addEventListener('abort', () => {
      this.#holds.delete(session.id);
      for (const { claim } of holds.values()) claim.leave();
    });
    return holds;
  }
}
