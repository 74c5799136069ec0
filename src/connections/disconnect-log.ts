import { oneLine } from '../base/index.ts';
import { clearTimeout, setTimeout } from '../system/index.ts';

export type Log = (level: 'info' | 'warn', line: string) => void;

const INTERVAL_MS = 10_000;
/** The most kinds of entries that are summarized separately. Further kinds share one summary. */
const MAX_KINDS = 64;
const OTHER_KINDS = '';
const MAX_LINE_CHARS = 1_000;

export interface DisconnectEntry {
  readonly level: 'info' | 'warn';
  /** The rate-limiting key. Entries with the same key are summarized in one log line. */
  readonly kind: string;
  readonly line: string;
  /**
   * How many lines of this kind are logged individually. Further ones are only counted in a
   * summary.
   */
  readonly burst: number;
}

interface Repeats {
  logged: number;
  omitted: number;
  last: DisconnectEntry;
}

/**
 * Logs connections that were closed by force or rejected. The first lines of a kind are logged at
 * once. The rest are counted in one line every 10 s, so that a flood neither fills the log nor is
 * missed.
 */
export class DisconnectLog {
  readonly #log: Log;
  readonly #kinds = new Map<string, Repeats>();
  #timer: NodeJS.Timeout | undefined = undefined;

  constructor(log: Log) {
    this.#log = log;
  }

  write(entry: DisconnectEntry): void {
    this.#timer ??= setTimeout(() => this.#endInterval(), INTERVAL_MS).unref();
    const fits = this.#kinds.size < MAX_KINDS || this.#kinds.has(entry.kind);
    const kind = fits ? entry.kind : OTHER_KINDS;
    const repeats = this.#kinds.getOrInsert(kind, { logged: 0, omitted: 0, last: entry });
    repeats.last = entry;
    if (repeats.logged >= entry.burst) {
      repeats.omitted += 1;
      return;
    }
    repeats.logged += 1;
    this.#log(entry.level, oneLine(entry.line, MAX_LINE_CHARS));
  }

  /** Logs a summary for each kind with omitted lines, and cancels the timer. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const [kind, repeats] of this.#kinds) {
      const { omitted, last } = repeats;
      if (omitted === 0) {
        this.#kinds.delete(kind);
        continue;
      }
      repeats.omitted = 0;
      const which = kind === OTHER_KINDS ? 'of various kinds' : 'of this kind';
      const count = `${omitted} more ${which} within ${INTERVAL_MS / 1000} s`;
      this.#log(last.level, `${count}, the last: ${oneLine(last.line, MAX_LINE_CHARS)}`);
    }
  }

  #endInterval(): void {
    this.flush();
    if (this.#kinds.size === 0) return;
    this.#timer = setTimeout(() => this.#endInterval(), INTERVAL_MS).unref();
  }
}
