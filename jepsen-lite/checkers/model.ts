/** The sequential behaviour of an object, against which a history is checked. */
import type { Operation } from '../history/operation.ts';

/**
 * The model of a sequential object. States are immutable: `step` returns a new one. For an `info`
 * operation, whose output is unknown, `step` returns the state as if it took effect.
 */
export interface Model<State> {
  readonly name: string;
  /**
   * Returns the name of the object that the operation acts on; undefined if the model ignores the
   * operation. Operations on the same object share their state.
   */
  part(operation: Operation): string | undefined;
  readonly initial: State;
  /** The next state; undefined if the operation cannot have had this output in this state. */
  step(state: State, operation: Operation): State | undefined;
  /** Returns a text that is equal if and only if the states are equal. */
  textOf(state: State): string;
  /**
   * Optional. Returns a text that is equal for interchangeable calls: those that lead to the same
   * state from every state, whichever client made them. The search then tries only one of several
   * such calls of unknown outcome. By default, every call counts as different.
   */
  kindOf?(operation: Operation): string;
  /**
   * Whether the output depends on the state, so that it could contradict the model. If absent,
   * every output does. A history without such operations proves nothing.
   */
  tells?(operation: Operation): boolean;
  /** Describes the operations that `tells` accepts, for messages: `a completed read`. */
  readonly takes?: string;
  /**
   * Optional, for objects that hold one value at a time: the state that the operation requires and
   * the state that it writes, in the format of `textOf`. Undefined for an operation whose result
   * depends on the state in another way, such as an increment. With it, the search knows which
   * values are still needed, and a history whose values are distinct needs no search.
   */
  access?(operation: Operation): Access | undefined;
  /**
   * Optional: like `access`, for all operations on one object at once. Use it when an operation's
   * access follows only from other operations. If it is undefined, `access` is used.
   */
  accesses?(operations: readonly Operation[]): readonly (Access | undefined)[] | undefined;
  /**
   * Whether the operation never changes the state, so that no other operation shows whether it
   * happened.
   */
  readsOnly(operation: Operation): boolean;
}

export interface Access {
  /** The only state in which the operation can have happened. */
  readonly reads?: string;
  /** For an operation that changed nothing: the only state in which it cannot have happened. */
  readonly not?: string;
  /** The state after the operation; absent if it changes nothing. */
  readonly writes?: string;
}
