import { LogOnce } from '../log-once.ts';

/** At most this many sources are remembered; then all are forgotten. */
const MAX_REMEMBERED = 256;

/**
 * Logs rejected connections, which may be retried endlessly: one line for each source until its
 * reason changes.
 */
export class RejectionLog {
  readonly #notice: (line: string) => void;
  readonly #bySource = new Map<string, LogOnce>();

  constructor(notice: (line: string) => void) {
    this.#notice = notice;
  }

  say(source: string, line: string): void {
    let notice = this.#bySource.get(source);
    if (notice === undefined) {
      if (this.#bySource.size >= MAX_REMEMBERED) this.#bySource.clear();
      notice = new LogOnce(this.#notice);
      this.#bySource.set(source, notice);
    }
    notice.say(line);
  }

  /** The source was accepted, so its next fault is logged again. */
  forget(source: string): void {
    this.#bySource.delete(source);
  }
}
