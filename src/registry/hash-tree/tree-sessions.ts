import { sessionTreeKey } from '../schema/reserved-keys.ts';
import type { Session } from '../store/session-table.ts';
import type { TreeItem } from './tree-hash.ts';
import type { ByteString, SessionId } from '../schema/basics.ts';

/**
 * A session as an item of the hash tree. A session's fields never change, so it needs no versions:
 * `endedAt` shows whether it was open at the log index that the tree reflects.
 */
export class TreeSession implements TreeItem {
  readonly key: ByteString;
  readonly session: Session;
  hashLow = 0;
  hashHigh = 0;
  /** Log index of the command that ended the session. */
  endedAt: number = Infinity;

  constructor(session: Session) {
    this.key = sessionTreeKey(session.id);
    this.session = session;
  }
}

/**
 * The sessions of a hash tree: those open at the log index that it reflects, and those opened
 * since.
 */
export class TreeSessions {
  readonly #items = new Map<SessionId, TreeSession>();

  /** `open`: the sessions that are open now. */
  constructor(open: Iterable<Session>) {
    for (const session of open) this.add(session);
  }

  add(session: Session): TreeSession {
    const item = new TreeSession(session);
    this.#items.set(session.id, item);
    return item;
  }

  get(id: SessionId): TreeSession | undefined {
    return this.#items.get(id);
  }

  delete(id: SessionId): void {
    this.#items.delete(id);
  }

  /** The sessions in the order of their ids, which is also that of their keys. */
  items(): Iterable<TreeSession> {
    return this.#items.values();
  }
}
