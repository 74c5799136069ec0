/** What a node needs to know of the state in order to count downtime. */
export interface DatedState {
  /**
   * Returns the cluster time of a date, by a leader's note or else by the last one that was
   * applied; 0 without any.
   */
  timeAt(date: number, note: Uint8Array | undefined): number;
  /** Whether reads may still show something that a command of this cluster time would expire. */
  hasOverdueAt(time: number): boolean;
  /** Counts the keys that such a command would expire, and the time since the last command. */
  overdueAt(time: number): { readonly keys: number; readonly idleMs: number };
  /** Gets the cluster time at each tick, since the log of an idle follower does not show it. */
  timeReached(time: number): void;
  /** Reports that cluster time has skipped `ms` up to `until`, in which this node was frozen. */
  froze(ms: number, until: number): void;
}
