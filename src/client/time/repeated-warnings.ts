import type { LogFields } from '../../base/index.ts';
import type { ClientEnvironment } from './environment.ts';

/** The least time between two warnings of one kind. */
const INTERVAL_MS = 60_000;

/** The newest warning of a kind that waits for the end of its interval. */
interface Waiting {
  readonly text: string;
  readonly fields: LogFields | undefined;
  /** How many warnings it has replaced. */
  readonly suppressed: number;
  readonly cancelTimer: () => void;
}

/**
 * Limits each kind of warning to one a minute. The first appears at once. Of the others, the newest
 * appears at the end of that minute, with the number of those that were suppressed.
 */
export class RepeatedWarnings {
  readonly #environment: ClientEnvironment;
  readonly #quietUntilMs = new Map<string, number>();
  readonly #waiting = new Map<string, Waiting>();
  #isClosed = false;

  constructor(environment: ClientEnvironment) {
    this.#environment = environment;
  }

  /** @param kind is kept for as long as this object, so it must come from a small set */
  readonly warn = (kind: string, text: string, fields?: LogFields): void => {
    const environment = this.#environment;
    if (environment.warn === undefined) return;
    const earlier = this.#waiting.get(kind);
    const quietMs = (this.#quietUntilMs.get(kind) ?? -Infinity) - environment.now();
    if (earlier !== undefined) {
      this.#waiting.set(kind, { ...earlier, text, fields, suppressed: earlier.suppressed + 1 });
    } else if (quietMs > 0 && !this.#isClosed) {
      const cancelTimer = environment.setTimer(quietMs, () => this.#flush(kind));
      this.#waiting.set(kind, { text, fields, suppressed: 0, cancelTimer });
    } else {
      this.#write(kind, text, fields);
    }
  };

  /** Writes the warnings that wait. Later ones appear at once, so that no timer is left. */
  close(): void {
    this.#isClosed = true;
    for (const kind of this.#waiting.keys()) this.#flush(kind);
  }

  #flush(kind: string): void {
    const { text, fields, suppressed, cancelTimer } = this.#waiting.get(kind)!;
    this.#waiting.delete(kind);
    cancelTimer();
    const note = suppressed === 0 ? '' : `; ${suppressed} more like it suppressed`;
    this.#write(kind, `${text} (within the last minute${note})`, { ...fields, suppressed });
  }

  #write(kind: string, text: string, fields: LogFields | undefined): void {
    this.#quietUntilMs.set(kind, this.#environment.now() + INTERVAL_MS);
    this.#environment.warn?.(text, fields);
  }
}
