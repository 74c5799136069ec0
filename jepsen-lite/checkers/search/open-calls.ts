/**
 * The calls of unknown outcome, some of them already placed in the order. Calls of one kind are
 * interchangeable, so only the earliest unplaced one has to be tried: if an order places a later
 * one here, the two can be swapped, because both had been called by now and neither has a return
 * that limits it.
 */
import type { Operation } from '../../history/operation.ts';

const NO_CALL = -1;

export class OpenCalls {
  /** For each kind, the indexes of its calls in `operations`, sorted by call time. */
  readonly #kinds: number[][] = [];
  readonly #taken: number[] = [];
  readonly #kindOf = new Map<number, number>();
  readonly #operations: readonly Operation[];

  /**
   * `operations` are sorted by the time of their calls. Calls with the same `nameOf` are of one
   * kind.
   */
  constructor(operations: readonly Operation[], nameOf: (operation: number) => string | number) {
    const names = new Map<string | number, number>();
    this.#operations = operations;
    for (let i = 0; i < operations.length; i++) {
      if (operations[i]!.return !== null) continue;
      const name = nameOf(i);
      let kind = names.get(name);
      if (kind === undefined) {
        kind = this.#kinds.length;
        names.set(name, kind);
        this.#kinds.push([]);
        this.#taken.push(0);
      }
      this.#kinds[kind]!.push(i);
      this.#kindOf.set(i, kind);
    }
  }

  /** The number of kinds. They are numbered from 0, in the order of their first calls. */
  get kinds(): number {
    return this.#kinds.length;
  }

  kindOf(operation: number): number {
    return this.#kindOf.get(operation)!;
  }

  /** Returns the first call of the kind, as its representative. */
  example(kind: number): number {
    return this.#kinds[kind]![0]!;
  }

  /** Whether the kind's first call was made by `time`. If not, no later kind's was either. */
  isCalled(kind: number, time: number): boolean {
    return this.#operations[this.example(kind)]!.call <= time;
  }

  /** The only call of the kind that has to be tried; -1 if no unplaced one was made by `time`. */
  earliest(kind: number, time: number): number {
    const i = this.#kinds[kind]![this.#taken[kind]!];
    return i !== undefined && this.#operations[i]!.call <= time ? i : NO_CALL;
  }

  /** Marks the earliest unplaced call of its kind as placed. */
  take(operation: number): void {
    this.#taken[this.kindOf(operation)]!++;
  }

  /** Undoes the last `take` of the operation's kind. */
  giveBack(operation: number): void {
    this.#taken[this.kindOf(operation)]!--;
  }
}
