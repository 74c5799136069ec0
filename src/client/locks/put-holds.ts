/** The holds of `put` with `lock`. They have no handle: `Registry.unlock` ends them. */
import type { ByteString, QueueEntryRef } from '../../registry/schema/index.ts';
import type { Session } from '../api/sessions.ts';
import { isOver } from './hold.ts';
import type { Claim } from './lock-claims.ts';

interface PutHold {
  readonly entry: QueueEntryRef;
  claim: Claim;
  /** Whether `unlock` has ended the hold, but has not released the lock yet. */
  isEnded: boolean;
}

/** A session has one such hold of a lock, however many of its puts have taken that lock. */
export class PutHolds {
  /** The holds by session, and then by the lock's name. */
  readonly #holds = new Map<number, Map<ByteString, PutHold>>();

  /** Records a hold. It replaces an earlier one, and ends with its session at the latest. */
  add(entry: QueueEntryRef, session: Session, claim: Claim): void {
    const holds = this.#holds.get(session.id) ?? this.#begin(session);
    holds.get(entry.name)?.claim.leave();
    holds.set(entry.name, { entry, claim, isEnded: false });
  }

  find({ name, session, token }: QueueEntryRef): PutHold | undefined {
    const hold = this.ofSession(session, name);
    return hold?.entry.token === token ? hold : undefined;
  }

  ofSession(session: number, name: ByteString): PutHold | undefined {
    return this.#holds.get(session)?.get(name);
  }

  remove(entry: QueueEntryRef): void {
    if (this.find(entry) !== undefined) this.#holds.get(entry.session)!.delete(entry.name);
  }

  /**
   * Ends a hold whose release has just begun. Its record stays, uncounted, until the entry is gone:
   * a repeated `unlock` then ends no other hold, and `close` still releases the lock.
   */
  async endWith(entry: QueueEntryRef, hold: PutHold, released: Promise<void>): Promise<void> {
    const claim = hold.claim.twin('put');
    claim.stopCounting();
    hold.claim = claim;
    hold.isEnded = true;
    const gone = (): void => {
      claim.gone();
      this.remove(entry);
    };
    try {
      await released;
    } catch (error) {
      if (isOver(error)) gone();
      throw error;
    }
    gone();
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
