/** Deduplicates opening commands; see docs/internals/decisions/opening-commands.md. */
import type { ByteString, SessionId } from '../schema/basics.ts';
import type { Ticket } from '../schema/opening-types.ts';

/** The size of a generation of spent tickets. Changing it needs a new level. */
export const TICKETS_PER_GENERATION = 1_024;

/** The spent tickets of one kind, oldest first, as a snapshot has them. */
export interface CapturedTickets {
  readonly floor: number;
  readonly revisions: readonly (readonly [id: ByteString, revision: number])[];
}

/** The last one to two generations of tickets whose sessions have ended, or were rejected. */
class SpentTickets {
  /** Above the revision of every ticket that was forgotten. */
  floor = 0;
  #older = new Map<ByteString, number>();
  #newer = new Map<ByteString, number>();

  has(id: ByteString): boolean {
    return this.#newer.has(id) || this.#older.has(id);
  }

  add(id: ByteString, revision: number): void {
    if (this.#newer.set(id, revision).size < TICKETS_PER_GENERATION) return;
    for (const old of this.#older.values()) this.floor = Math.max(this.floor, old + 1);
    this.#older = this.#newer;
    this.#newer = new Map();
  }

  capture(): CapturedTickets {
    return { floor: this.floor, revisions: [...this.#older, ...this.#newer] };
  }
}

export class Tickets {
  readonly #open = new Map<ByteString, SessionId>();
  /** Those of writes, then those of locks, whose number would push the others out. */
  readonly #spent = [new SpentTickets(), new SpentTickets()] as const;

  /** The open session that the ticket has opened. */
  sessionOf({ id }: Ticket): SessionId | undefined {
    return this.#open.get(id);
  }

  /** Classifies a ticket without an open session. `revision` is the registry's latest one. */
  classify(ticket: Ticket, revision: number): 'new' | 'spent' | 'unknown' {
    const spent = this.#spentLike(ticket);
    if (spent.has(ticket.id)) return 'spent';
    // A future revision would raise the floor above the tickets of all other clients.
    return ticket.revision < spent.floor || ticket.revision > revision ? 'unknown' : 'new';
  }

  opened({ id }: Ticket, session: SessionId): void {
    this.#open.set(id, session);
  }

  spend(ticket: Ticket): void {
    this.#open.delete(ticket.id);
    this.#spentLike(ticket).add(ticket.id, ticket.revision);
  }

  captureSpent(): readonly CapturedTickets[] {
    return this.#spent.map((spent) => spent.capture());
  }

  /** Calls `next` for each item of `captureSpent`. */
  restoreSpent(next: (position: number) => CapturedTickets): void {
    for (const [position, spent] of this.#spent.entries()) {
      const { floor, revisions } = next(position);
      spent.floor = floor;
      for (const [id, revision] of revisions) spent.add(id, revision);
    }
  }

  #spentLike({ isForLock }: Ticket): SpentTickets {
    return this.#spent[isForLock ? 1 : 0];
  }
}
