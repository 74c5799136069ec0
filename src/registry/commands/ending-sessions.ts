import type { ExecutionContext } from '../execution-context.ts';
import type { KeyEntry } from '../store/key-version.ts';
import type { Session } from '../store/session-table.ts';
import type { RegistryState } from '../state.ts';
import type { SessionEnd } from '../schema/table-types.ts';
import type { ByteString, SessionId } from '../schema/basics.ts';

export interface Ending {
  readonly session: Session;
  readonly why: SessionEnd;
}

/**
 * The sessions that end in the pending revision. This is a queue, because the end of one session
 * may end other sessions, in chains of any length. A queued session counts as ended, and gets no
 * more notices.
 */
export class EndingSessions {
  readonly state: RegistryState;
  readonly node: ByteString;
  /** Lock queue entries that remain until their lock-delay is over. */
  readonly delayed: Set<KeyEntry> = new Set();
  readonly #queue: Ending[] = [];
  #taken = 0;
  readonly #ids: Set<SessionId> = new Set();

  constructor(context: ExecutionContext) {
    this.state = context.state;
    this.node = context.node;
  }

  /** Adds a session, unless it was added before. */
  add(session: Session, why: SessionEnd): void {
    if (this.#ids.has(session.id)) return;
    this.#ids.add(session.id);
    this.#queue.push({ session, why });
    // A client that closes a session knows that its locks are free. After any other end the
    // client may still believe that it holds them.
    if (why !== 'closed') this.#delayQueueEntries(session);
  }

  has(session: SessionId): boolean {
    return this.#ids.has(session);
  }

  /** Every session that was queued to end, including those that `next` has already returned. */
  get all(): readonly Ending[] {
    return this.#queue;
  }

  /** Takes the next session to end. Sessions may be added between two calls. */
  next(): Ending | undefined {
    return this.#queue[this.#taken++];
  }

  /**
   * Marks the locks that the session holds and that have a lock-delay. Must run before any queued
   * session ends: a lock that this session gets only because another session ends was never
   * reported to its client, so it needs no delay.
   */
  #delayQueueEntries(session: Session): void {
    for (const entry of session.keys) {
      const queueEntry = this.state.store.locks.heldQueueEntry(entry);
      if (queueEntry !== undefined && queueEntry.terms.delayMs > 0) this.delayed.add(entry);
    }
  }
}
