/**
 * Numbers the calls of one client. In a history each process makes one call after another, so calls
 * that overlap have numbers of their own.
 */
export class ProcessNumbers {
  readonly #create: () => number;
  /** The process numbers without a call in progress. */
  readonly #free: number[];
  #current: number;

  /** `create` returns a number that no other process of the history has. */
  constructor(create: () => number) {
    this.#create = create;
    this.#current = create();
    this.#free = [this.#current];
  }

  /**
   * The process number for the client's notes: history entries of zero duration, which are not
   * calls.
   */
  get current(): number {
    return this.#current;
  }

  begin(): number {
    this.#current = this.#free.pop() ?? this.#create();
    return this.#current;
  }

  /** Ends a call. If its outcome is unknown, the process number is never reused. */
  end(process: number, isKnown: boolean): void {
    if (!isKnown) this.#current = this.#create();
    this.#free.push(isKnown ? process : this.#current);
  }
}
