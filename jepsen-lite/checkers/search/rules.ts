import type { PendingList } from './pending-list.ts';

/** The state number that marks an operation as impossible. */
export const IMPOSSIBLE = -1;

/** The search's interface to an object. States and operations are numbers. */
export interface Rules {
  readonly initial: number;
  /** The state after the operation, or `IMPOSSIBLE`. */
  next(state: number, operation: number): number;
  /**
   * Whether the completed operation fits here and cannot constrain those that follow. Then it is
   * placed at once, without an alternative.
   */
  isFree(state: number, operation: number): boolean;
  /** The operations worth trying next, the most promising first. Some may be impossible. */
  choices(state: number, pending: PendingList): readonly number[];
  /** Returns equal numbers for states that allow the same continuations. */
  futureOf(state: number): number;
  /** Identifies open calls that are interchangeable. */
  kindOf(operation: number): number;
  /** Records that the operation was placed, or removed again. */
  take(operation: number): void;
  giveBack(operation: number): void;
}
