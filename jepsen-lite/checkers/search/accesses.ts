/**
 * The state that each operation reads and writes, as numbers, for objects that hold one value at a
 * time. Equal numbers are equal states.
 */
import type { Operation } from '../../history/operation.ts';
import type { Access, Model } from '../model.ts';

/** Marks an operation that reads, writes or avoids no particular state. */
export const NONE = -1;

export class Accesses {
  /** For each operation, the only state in which it can have happened, or `NONE`. */
  readonly reads: number[];
  /** For each operation, the state after it; `NONE` if it changes nothing. */
  readonly writes: number[];
  /** For each operation, the only state in which it cannot have happened, or `NONE`. */
  readonly avoids: number[];
  /**
   * For each operation, whether `reads`, `writes` and `avoids` cannot describe it, as for an
   * increment.
   */
  readonly isOther: boolean[];
  readonly initial: number;
  readonly #texts: string[] = [];
  readonly #numbers = new Map<string, number>();

  static of<State>(model: Model<State>, operations: readonly Operation[]): Accesses {
    const accesses = new Accesses(operations.length, model.textOf(model.initial));
    const declared = model.accesses?.(operations);
    for (const [i, operation] of operations.entries()) {
      const access = declared === undefined ? model.access?.(operation) : declared[i];
      if (access !== undefined && isClear(access)) accesses.#note(i, access);
      else accesses.isOther[i] = true;
    }
    return accesses;
  }

  private constructor(size: number, initial: string) {
    this.reads = Array<number>(size).fill(NONE);
    this.writes = Array<number>(size).fill(NONE);
    this.avoids = Array<number>(size).fill(NONE);
    this.isOther = Array<boolean>(size).fill(false);
    this.initial = this.numberOf(initial);
  }

  /** Whether the model specifies the state that each operation reads and writes. */
  get isWhole(): boolean {
    return !this.isOther.includes(true);
  }

  /** The number of distinct states. */
  get states(): number {
    return this.#texts.length;
  }

  textOf(state: number): string {
    return this.#texts[state]!;
  }

  numberOf(text: string): number {
    let number = this.#numbers.get(text);
    if (number === undefined) {
      number = this.#texts.length;
      this.#numbers.set(text, number);
      this.#texts.push(text);
    }
    return number;
  }

  #note(i: number, { reads, writes, not }: Access): void {
    if (reads !== undefined) this.reads[i] = this.numberOf(reads);
    if (not !== undefined) this.avoids[i] = this.numberOf(not);
    if (writes !== undefined && writes !== reads) this.writes[i] = this.numberOf(writes);
  }
}

/** `not` is valid only for operations without `reads` and `writes`. */
function isClear({ reads, writes, not }: Access): boolean {
  return not === undefined || (reads ?? writes) === undefined;
}
