import type { Violation } from './run-record.ts';

/**
 * Records violations when they are found. Keeps only the first one, since later ones may result
 * from it.
 */
export class Violations {
  readonly #now: () => number;
  first: Violation | undefined = undefined;
  /** The simulated time at which the run stops. Later violations are not recorded. */
  endsAtMs: number = Infinity;

  constructor(now: () => number) {
    this.#now = now;
  }

  get nowMs(): number {
    return this.#now();
  }

  /** Whether a violation was found, or the end time has passed. */
  get isOver(): boolean {
    return this.first !== undefined || this.#now() >= this.endsAtMs;
  }

  /**
   * @param check the short name of the broken rule
   * @param message the violation in one sentence
   * @param operations positions in the history
   */
  report(
    check: string,
    message: string,
    nodes: readonly string[] = [],
    operations: readonly number[] = [],
  ): void {
    if (this.isOver) return;
    this.first = { check, message, atMs: this.#now(), nodes, operations };
  }
}
