import type { Environment } from '../../node/index.ts';
import type { Logins } from './logins.ts';

/** Timers do not follow the calendar when the clock is set, so none runs for longer than this. */
const LONGEST_WAIT_MS = 1_000;

/**
 * Reports when a login reaches its end date, so that its open watches and backups end then. The
 * leader removes such a login, but this node may have no leader.
 */
export class LoginExpiry {
  readonly #logins: Logins;
  readonly #environment: Pick<Environment, 'setTimer'>;
  readonly #onExpired: () => void;
  /** The ends from which `#nextDate` was taken. */
  #ends: unknown = undefined;
  #nextDate = Infinity;
  #cancelTimer: (() => void) | undefined = undefined;
  #isStopped = false;

  constructor(logins: Logins, environment: Pick<Environment, 'setTimer'>, onExpired: () => void) {
    this.#logins = logins;
    this.#environment = environment;
    this.#onExpired = onExpired;
  }

  /** To be called after each applied batch, before its events are sent. */
  check(): void {
    const ends = this.#logins.registry.loginEnds.sorted;
    if (ends === this.#ends && this.#nextDate === Infinity) return;
    const now = this.#logins.date;
    if (this.#isStopped || (ends === this.#ends && now < this.#nextDate)) return;
    this.#ends = ends;
    this.#nextDate = Infinity;
    for (const { date } of ends) if (date > now && date < this.#nextDate) this.#nextDate = date;
    this.#schedule();
    if (ends.some(({ date }) => date <= now)) this.#onExpired();
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer?.();
  }

  #schedule(): void {
    this.#cancelTimer?.();
    if (this.#isStopped || this.#nextDate === Infinity) return;
    const waitMs = Math.max(0, Math.min(this.#nextDate - this.#logins.date, LONGEST_WAIT_MS));
    this.#cancelTimer = this.#environment.setTimer(waitMs, () => {
      this.check();
      this.#schedule();
    });
  }
}
