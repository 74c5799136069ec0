/** Suppresses consecutive identical log lines, such as the same error at every retry. */
export class LogOnce {
  readonly #notice: (line: string) => void;
  #last: string | undefined = undefined;

  constructor(notice: (line: string) => void) {
    this.#notice = notice;
  }

  log(line: string): void {
    if (line === this.#last) return;
    this.#last = line;
    this.#notice(line);
  }

  /** Forgets the last line, so that it is logged again if the fault recurs. */
  clear(): void {
    this.#last = undefined;
  }
}
