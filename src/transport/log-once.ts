/** Logs a line once that would otherwise be repeated at every retry, and again when it changes. */
export class LogOnce {
  readonly #notice: (line: string) => void;
  #last: string | undefined = undefined;

  constructor(notice: (line: string) => void) {
    this.#notice = notice;
  }

  say(line: string): void {
    if (line === this.#last) return;
    this.#last = line;
    this.#notice(line);
  }

  /** The fault is over: the next line is logged even if it is the same as before. */
  clear(): void {
    this.#last = undefined;
  }
}
