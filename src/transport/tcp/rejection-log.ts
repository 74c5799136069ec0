import { LogOnce } from '../log-once.ts';

/**
 * The most sources of rejected connections whose last log line is remembered. At this limit all are
 * forgotten.
 */
const MAX_REMEMBERED = 256;

/**
 * Logs rejected connections without flooding the log, since a rejected peer may retry forever. Each
 * source gets one line, and another only when the reason changes.
 */
export class RejectionLog {
  readonly #notice: (line: string) => void;
  readonly #bySource = new Map<string, LogOnce>();

  constructor(notice: (line: string) => void) {
    this.#notice = notice;
  }

  log(source: string, line: string): void {
    let notice = this.#bySource.get(source);
    if (notice === undefined) {
      if (this.#bySource.size >= MAX_REMEMBERED) this.#bySource.clear();
      notice = new LogOnce(this.#notice);
      this.#bySource.set(source, notice);
    }
    notice.log(line);
  }

  /** Forgets a source that was accepted, so that its next rejection is logged again. */
  forget(source: string): void {
    this.#bySource.delete(source);
  }
}
