import { clearTimeout, setTimeout } from '../../system/index.ts';

const WINDOW_MS = 60_000;
const LINES_PER_HOST = 30;
const LINES_IN_ALL = 120;

/**
 * Rate-limits the audit lines about unauthenticated clients, since any client that reaches the port
 * can cause them. One address cannot use up the whole budget.
 */
export class FailureRateLimit {
  readonly #report: (omitted: number) => void;
  /** The number of lines written in the current time window, by IP address. */
  readonly #lines = new Map<string, number>();
  #total = 0;
  #omitted = 0;
  #timer: NodeJS.Timeout | undefined = undefined;

  /** @param report receives the number of omitted lines at the end of a window that had any */
  constructor(report: (omitted: number) => void) {
    this.#report = report;
  }

  /** Counts a line, and returns whether it may be written. */
  take(host: string): boolean {
    this.#timer ??= setTimeout(() => this.endWindow(), WINDOW_MS).unref();
    const lines = this.#lines.get(host) ?? 0;
    if (lines >= LINES_PER_HOST || this.#total >= LINES_IN_ALL) {
      this.#omitted += 1;
      return false;
    }
    this.#lines.set(host, lines + 1);
    this.#total += 1;
    return true;
  }

  endWindow(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    if (this.#omitted > 0) this.#report(this.#omitted);
    this.#lines.clear();
    this.#total = 0;
    this.#omitted = 0;
  }
}
