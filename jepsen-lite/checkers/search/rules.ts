import type { PendingList } from './pending-list.ts';

/** The state number that marks an operation as impossible. */
export const IMPOSSIBLE = -1;

/** The search's interface to an object. States and operations are numbers. */
export interface Rules {
  readonly initial: number;
  /** The state after the operation, or `IMPOSSIBLE`. */
  next(state: number, operation: number): number;
  /**
   * Whether the completed operation fits this state and cannot constrain later operations. The
   * search places such an operation at once, without trying alternatives.
   */
  isFree(state: number, operation: number): boolean;
  /** The operations worth trying next, the most promising first. Some may be impossible. */
  choices(state: number, pending: PendingList): readonly number[];
  /** Returns equal numbers for states that allow the same continuations. */
  futureOf(state: number): number;
  /** Returns equal numbers for calls of unknown outcome that are interchangeable. */
  kindOf(operation: number): number;
  /** Records that the operation was placed in the order. `giveBack` undoes this. */
  take(operation: number): void;
  giveBack(operation: number): void;
}
