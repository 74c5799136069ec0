import { MIB } from '../../base/index.ts';
import type { Session } from './session-table.ts';
import type { SessionEnd } from '../schema/table-types.ts';
import type { Revision, SessionId } from '../schema/basics.ts';

interface EndedSession extends Pick<
  Session,
  | 'id'
  | 'ttlMs'
  | 'label'
  | 'metadata'
  | 'openedAt'
  | 'openedAfter'
  | 'trapExits'
  | 'lease'
  | 'owner'
> {
  readonly endedAt: number;
  readonly why: SessionEnd;
  /** The revision that the session's end created, or the latest one if it changed no key. */
  readonly revision: Revision;
}

/** The oldest sessions are forgotten when all take more memory than this. */
const MAX_BYTES = 16 * MIB;
/** The assumed size of an ended session, without its label and metadata. */
const SESSION_BYTES = 512;

/**
 * The sessions that ended within history. They are not part of the replicated state: each replica
 * remembers those whose end it has applied since it started or restored a snapshot.
 */
export class EndedSessions {
  /** The ended sessions by id, in the order in which they ended. */
  readonly #sessions = new Map<SessionId, EndedSession>();
  /** Continues after `#oldest`. A new iterator would first skip thousands of deleted entries. */
  readonly #byAge = this.#sessions.values();
  #oldest: EndedSession | undefined = undefined;
  #bytes = 0;
  /** The revision after which the list is complete. Sessions that ended up to it may be missing. */
  knownAfter = 0 as Revision;

  /**
   * Remembers an ended session. `revision` is the one that its end created, or the latest one if it
   * changed no key.
   */
  add(session: Session, why: SessionEnd, revision: Revision, time: number): void {
    const { id, ttlMs, label, metadata, openedAt, openedAfter, trapExits, lease, owner } = session;
    const fields = { id, ttlMs, label, metadata, openedAt, openedAfter, trapExits, lease, owner };
    this.#sessions.set(id, { ...fields, endedAt: time, revision, why });
    this.#bytes += bytesOf(session);
  }

  /** Forgets the sessions that no readable revision shows, and the oldest if they are too many. */
  trim(compactRevision: Revision): void {
    while (this.#sessions.size > 0) {
      const session = (this.#oldest ??= this.#byAge.next().value!);
      const isReadable = session.revision > compactRevision;
      if (isReadable && this.#bytes <= MAX_BYTES) return;
      if (isReadable) this.knownAfter = session.revision;
      this.#sessions.delete(session.id);
      this.#oldest = undefined;
      this.#bytes -= bytesOf(session);
    }
  }

  get(id: SessionId): EndedSession | undefined {
    return this.#sessions.get(id);
  }

  values(): IterableIterator<EndedSession> {
    return this.#sessions.values();
  }
}

function bytesOf({ label, metadata }: Pick<Session, 'label' | 'metadata'>): number {
  return SESSION_BYTES + label.length + metadata.length;
}
