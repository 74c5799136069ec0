/** The holds of `put` with `lock`. They have no handle: `Registry.unlock` ends them. */
import type { ByteString, QueueEntryRef } from '../../registry/schema/index.ts';
import type { Session } from '../api/sessions.ts';
import { isOver } from './hold.ts';
import type { Claim } from './lock-claims.ts';

interface PutHold {
  readonly entry: QueueEntryRef;
  readonly claim: Claim;
}

/** A session has one such hold of a lock, however many of its puts have taken that lock. */
export class PutHolds {
  /** The holds by session, and then by the lock's name. */
  readonly #holds = new Map<number, Map<ByteString, PutHold>>();

  /** Records a hold. It replaces an earlier one, and ends with its session at the latest. */
  add(entry: QueueEntryRef, session: Session | undefined, claim: Claim): void {
    const other = this.ofSession(entry.session, entry.name);
    const isOutdated = other !== undefined && other.entry.token > entry.token;
    if (isOutdated || session === undefined || session.signal.aborted) return claim.leave();
    other?.claim.leave();
    (this.#holds.get(session.id) ?? this.#begin(session)).set(entry.name, { entry, claim });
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
  async endWith(
    entry: QueueEntryRef,
    session: Session | undefined,
    claim: Claim,
    released: Promise<void>,
  ): Promise<void> {
    claim.stopCounting();
    this.add(entry, session, claim);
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
