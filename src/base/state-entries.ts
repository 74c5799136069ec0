/** The entries of a replicated state, and the results of comparing them between replicas. */

/** A part of the state that replicas can compare. */
export interface StateEntry {
  /** The property, table or map that the entry belongs to. */
  readonly property: string;
  /** The entry's key; absent if the property is a single value. */
  readonly key?: EntryKey;
  /**
   * The entry's value as text, such as JSON. Equal values must give equal texts on every replica.
   */
  readonly value: string;
  /** Whether the order of the property's entries is a part of the state. Absent: false. */
  readonly isOrdered?: boolean;
}

/** The key of an entry: a number, text, or a list of both. */
export type EntryKey = string | number | readonly (string | number)[];

/** Members that agree on an entry. */
export interface StateGroup {
  readonly members: readonly string[];
  /** Whether these members lack the entry. */
  readonly isMissing: boolean;
  /**
   * The value as JSON, truncated to 16,384 characters. Present only if the comparison was called
   * with `values`.
   */
  readonly value?: string;
}

/** A part of the state in which replicas differ. */
export interface StateDifference {
  /** The property of the state. */
  readonly property: string;
  /** The key of the entry; absent if the property is a single value. */
  readonly key?: EntryKey;
  /**
   * `value`: the entry differs, or some members lack it. `order`: all members have the same
   * entries, but their order differs from `key` on.
   */
  readonly kind: 'value' | 'order';
  /** The members, grouped by their version of the entry; the largest group first. */
  readonly groups: readonly StateGroup[];
  /** A human-readable summary, such as `orders, key 17: a and b agree, c differs`. */
  readonly text: string;
}

/** One replica in a comparison: the hash of its snapshot, or why there is none. */
export interface ComparedMember {
  readonly id: string;
  readonly hash?: string;
  readonly problem?: string;
}

/** The states of all replicas at one log index. */
export interface StateVerification {
  readonly index: number;
  /** Whether any two hashes differ. */
  readonly diverged: boolean;
  readonly members: readonly ComparedMember[];
  /**
   * At most 100 entries in which the replicas differ, as of a log index shortly after `index`.
   * Present only if `diverged` is true and the state machine has `entriesToCompare`.
   */
  readonly differences?: readonly StateDifference[];
  /** Whether there are more differences than `differences` lists. */
  readonly hasMore?: boolean;
  /** Why `differences` may be incomplete, as a text for people. */
  readonly note?: string;
}
