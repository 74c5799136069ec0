/**
 * The dates at which logins expire.
 *
 * Clients give a login's end in cluster time, which stands still while there is no leader. A login
 * must expire by the wall clock, so its end is converted to a date when the login is created, using
 * the date that the leader has recorded in the log.
 */
import type { Login } from '../schema/rights-types.ts';
import type { DatedSpan, LeaderDates } from './leader-dates.ts';
import type { Rights } from './rights.ts';

interface DatedRights {
  readonly rights: Rights;
  readonly dates: LeaderDates;
}

export interface LoginExpiryDate {
  readonly id: number;
  /** The expiry date in ms since 1970; `Infinity` while the log has no dates. */
  readonly date: number;
  /** The cluster time at which the login expires, according to the latest recorded date. */
  readonly time: number;
}

interface SortedEnds {
  readonly rights: Rights;
  readonly spans: readonly DatedSpan[];
  readonly ends: readonly LoginExpiryDate[];
}

/**
 * Converts a login's end from cluster time to a date, by the clock offset at the cluster time
 * `createdAt`. If the login was created earlier than that, the date is too late by the time in
 * between during which there was no leader. Undefined if the login has no end, or no dates are
 * recorded.
 */
export function endDateOf(
  { endsAt }: Login,
  createdAt: number,
  { spans }: LeaderDates,
): number | undefined {
  const span = spans.findLast(({ from }) => from <= Math.min(createdAt, endsAt)) ?? spans[0];
  if (endsAt === 0 || span === undefined) return undefined;
  return Math.min(endsAt + span.origin, Number.MAX_SAFE_INTEGER);
}

/**
 * This replica's view of when logins expire. It is not part of the replicated state, so `apply`
 * must never depend on it. Level 3 cannot store end dates, so there a replica knows a login's exact
 * date only if it applied the login's creation.
 */
export class LoginExpiryDates {
  readonly #state: DatedRights;
  /** The end dates that this replica has computed, by login id. At level 3 the state lacks them. */
  readonly #unstored = new Map<number, number>();
  #sorted: SortedEnds | undefined = undefined;

  constructor(state: DatedRights) {
    this.#state = state;
  }

  /**
   * Returns a login's expiry date in ms since 1970; `Infinity` if it has none or does not exist.
   */
  dateOf(id: number): number {
    const { rights, dates } = this.#state;
    const login = rights.records.logins.get(id);
    if (login === undefined || login.endsAt === 0) return Infinity;
    const date = Math.min(login.endDate ?? Infinity, this.#unstored.get(id) ?? Infinity);
    // If no end date is known, the login was created before any leader recorded its clock. Convert
    // its end with the earliest recorded offset.
    return date === Infinity ? (endDateOf(login, 0, dates) ?? Infinity) : date;
  }

  /** The logins that have an end, the earliest first. */
  get sorted(): readonly LoginExpiryDate[] {
    const { rights, dates } = this.#state;
    const { spans } = dates;
    if (this.#sorted?.rights === rights && this.#sorted.spans === spans) return this.#sorted.ends;
    const origin = spans.at(-1)?.origin ?? 0;
    const ends = [...rights.records.logins.values()]
      .filter(({ endsAt }) => endsAt > 0)
      .map(({ id, endsAt }) => {
        const date = this.dateOf(id);
        return { id, date, time: Math.min(endsAt, date - origin) };
      })
      .toSorted((a, b) => a.time - b.time);
    this.#sorted = { rights, spans, ends };
    return ends;
  }

  /**
   * Computes the end dates of logins that have none yet, and forgets removed logins.
   * @param changedAt the cluster time of the last permission change
   */
  update(changedAt: number): void {
    const { rights, dates } = this.#state;
    const { logins } = rights.records;
    for (const id of this.#unstored.keys()) if (!logins.has(id)) this.#unstored.delete(id);
    for (const login of logins.values()) {
      if (login.endsAt === 0 || this.#unstored.has(login.id)) continue;
      const own = login.endDate ?? endDateOf(login, changedAt, dates) ?? Infinity;
      this.#unstored.set(login.id, Math.min(own, this.dateOf(login.parent ?? 0)));
    }
    this.#sorted = undefined;
  }

  /**
   * Keeps the dates that were known before a snapshot restore, where they are earlier, so that a
   * restore never extends a login.
   */
  inherit(before: LoginExpiryDates): void {
    for (const [id, date] of this.#unstored) {
      this.#unstored.set(id, Math.min(date, before.dateOf(id)));
    }
    this.#sorted = undefined;
  }
}
