import type { Environment } from '../../node/index.ts';
import type { Logins } from './logins.ts';

/**
 * The longest wait before the date is read again, since timers do not follow changes of the system
 * clock.
 */
const MAX_WAIT_MS = 1_000;

/**
 * Reports when a login expires, so that its open watches and backups end at that time. The leader
 * removes expired logins, but this node may have no leader.
 */
export class LoginExpiry {
  readonly #logins: Logins;
  readonly #environment: Pick<Environment, 'setTimer'>;
  readonly #onExpired: () => void;
  /** The list of expiry dates from which `#nextDate` was computed. */
  #ends: unknown = undefined;
  #nextDate = Infinity;
  #cancelTimer: (() => void) | undefined = undefined;
  #isStopped = false;

  constructor(logins: Logins, environment: Pick<Environment, 'setTimer'>, onExpired: () => void) {
    this.#logins = logins;
    this.#environment = environment;
    this.#onExpired = onExpired;
  }

  /**
   * Checks for expired logins. Call it after each applied batch, before its watch events are sent.
   */
  check(): void {
    const ends = this.#logins.registry.loginExpiry.sorted;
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
    const waitMs = Math.max(0, Math.min(this.#nextDate - this.#logins.date, MAX_WAIT_MS));
    this.#cancelTimer = this.#environment.setTimer(waitMs, () => {
      this.check();
      this.#schedule();
    });
  }
}
