/** Warns once a day about a certificate or CA certificate that is about to expire. */
import { dateNow } from '../../system/index.ts';
import { expiryWarning, firstExpiry } from '../../wire/index.ts';
import type { TransportEnvironment } from '../environment.ts';
import type { TlsOptions } from './options.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

export interface ExpiryWatchOptions {
  readonly environment: Pick<TransportEnvironment, 'setTimer'>;
  /**
   * The certificates to watch. They are read again at each check, since a renewal may replace them.
   */
  readonly tls: Pick<TlsOptions, 'cert' | 'ca'>;
  readonly notice: (line: string) => void;
  /** Returns the wall clock time in ms since 1970. */
  readonly now?: () => number;
}

export class ExpiryWatch {
  readonly #options: ExpiryWatchOptions;
  #warnedAt = -Infinity;
  #cancelTimer: () => void = () => undefined;

  constructor(options: ExpiryWatchOptions) {
    this.#options = options;
    this.#check();
  }

  #check(): void {
    const { environment, tls, notice, now = dateNow } = this.#options;
    // Check hourly, although the warning is daily: a timer runs late if the host was suspended.
    this.#cancelTimer = environment.setTimer(HOUR_MS, () => this.#check());
    const warning = expiryWarning(firstExpiry(tls.cert, tls.ca), now());
    if (warning === undefined || now() - this.#warnedAt < DAY_MS) return;
    this.#warnedAt = now();
    notice(`this node's ${warning}`);
  }

  /** Checks again at once after a renewal: the new certificate may have a CA that expires soon. */
  renewed(): void {
    this.#cancelTimer();
    this.#warnedAt = -Infinity;
    this.#check();
  }

  stop(): void {
    this.#cancelTimer();
  }
}
