import type { LeaseId, SessionId } from '../schema/basics.ts';

export interface EndedLease {
  readonly session: SessionId;
  readonly lease: LeaseId;
  /** The revision in which the lease lost its last key. */
  readonly releasedAt: number;
}

/** How many removed leases may stay at the front of the array before it is shifted. */
const SLACK = 1024;

/**
 * The lease ids of ended sessions whose keys are still in history. A record stores only a session
 * id, so reads of history look up its lease id here. Entries above the compact revision are
 * replicated state.
 */
export class EndedLeases {
  readonly #ids = new Map<SessionId, LeaseId>();
  /** The ended leases, in the order in which they ended. */
  readonly #list: EndedLease[] = [];
  #head = 0;

  add(ended: EndedLease): void {
    this.#ids.set(ended.session, ended.lease);
    this.#list.push(ended);
  }

  get(session: SessionId): LeaseId | undefined {
    return this.#ids.get(session);
  }

  /** Returns the ended leases that still had keys at `revision` or later. */
  visibleFrom(revision: number): EndedLease[] {
    return this.#list.filter(({ releasedAt }) => releasedAt > revision);
  }

  /** Removes leases whose keys are gone, once history is cleaned up to `revision`. */
  trim(revision: number): void {
    const list = this.#list;
    while (this.#head < list.length && list[this.#head]!.releasedAt <= revision) {
      this.#ids.delete(list[this.#head++]!.session);
    }
    if (this.#head < SLACK || this.#head * 2 < list.length) return;
    list.splice(0, this.#head);
    this.#head = 0;
  }
}
