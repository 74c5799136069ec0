/** Cluster time: the only clock a state machine sees. */
import type { LogIndex, Raft, Term } from '../../raft/index.ts';

/** What the clock of a service needs in order to count the time in which it was frozen. */
interface Freezes {
  date(): number;
  /** See `DatedState.froze`. */
  froze(ms: number, until: number): void;
}

/**
 * A leader stamps each entry with cluster time. It advances while a node leads, and stands still
 * while none does, except in a service (see `countOutage` and `Downtime`):
 *
 *     a leads    put at 0 s ............ 7 s   the last heartbeat that b hears
 *     no leader                          7 s
 *     b leads    its first entry has     7 s   and not 0 s, the time of the entry before
 *
 * So followers count time, too: from when they got the last entry of their log until they last
 * heard the leader. The entry was stamped before they got it, so no follower counts more than the
 * time that has really passed, and no key expires early.
 */
export class ClusterClock {
  readonly #raft: Raft;
  readonly #now: () => number;
  readonly #longestMs: () => number;
  readonly #freezes: Freezes | undefined;
  #time = 0;
  #countedAt = 0;
  #countedDate = Infinity;
  /** The cluster time, the monotonic clock and the term at the end of the last freeze. */
  #woken: { readonly time: number; readonly at: number; readonly term: Term } | undefined;
  /** The number of intervals that were not counted in full. */
  stalls = 0;
  /** The term in which this node last stamped an entry as the leader. */
  #ledTerm: Term | undefined;
  /** The last entry of the log when this node last heard a leader. */
  #lastIndex: LogIndex | undefined;
  #lastTerm: Term | undefined;

  /**
   * @param longestMs returns the longest interval between two calls that is counted. A longer one
   * means that the node stalled or its clock jumped, and another node may have led.
   * @param freezes lets a longer interval count too, as far as the wall clock confirms it
   */
  constructor(raft: Raft, now: () => number, longestMs: () => number, freezes?: Freezes) {
    this.#raft = raft;
    this.#now = now;
    this.#longestMs = longestMs;
    this.#freezes = freezes;
  }

  /** Returns cluster time in whole ms. Only a leader calls this, at least once per tick. */
  stamp(): number {
    const { term, lastTime } = this.#raft;
    this.#count(this.#ledTerm === term ? undefined : lastTime);
    this.#ledTerm = term;
    return Math.floor(this.#time);
  }

  /** The cluster time that this node has last counted, in whole ms. */
  get time(): number {
    return Math.floor(this.#time);
  }

  /**
   * The cluster time at the end of a freeze, while the log can be expected to reach it soon; else
   * 0. A follower expects that only briefly, since its leader may have counted less.
   */
  get timeAfterFreeze(): number {
    if (this.#woken === undefined) return 0;
    const { time, at, term } = this.#woken;
    const stillLeads = this.#raft.role === 'leader' && this.#raft.term === term;
    return stillLeads || this.#countedAt - at < this.#longestMs() ? Math.min(time, this.time) : 0;
  }

  /** Advances a follower's cluster time. Call after each message from the current leader. */
  heardLeader(): void {
    const { lastIndex, lastTime } = this.#raft;
    const lastTerm = this.#raft.termAt(lastIndex);
    const isSame = lastIndex === this.#lastIndex && lastTerm === this.#lastTerm;
    this.#count(isSame ? undefined : lastTime);
    this.#lastIndex = lastIndex;
    this.#lastTerm = lastTerm;
  }

  /** Counts the time without a leader too, as a service does. Call it at every tick. */
  countOutage(): void {
    const hasTime = this.#ledTerm !== undefined || this.#lastIndex !== undefined;
    if (hasTime && this.#raft.role !== 'leader') this.#count(undefined);
  }

  /**
   * Sets cluster time to `from`. If `from` is undefined, advances it by the time since the last
   * call.
   */
  #count(from: number | undefined): void {
    const now = this.#now();
    const date = this.#freezes?.date() ?? 0;
    const passedMs = now - this.#countedAt;
    const runningMs = Math.min(passedMs, this.#longestMs());
    const countedMs = Math.max(runningMs, Math.min(passedMs, date - this.#countedDate));
    if (countedMs < passedMs) this.stalls += 1;
    this.#time = from ?? this.#time + countedMs;
    this.#countedAt = now;
    this.#countedDate = date;
    this.#raft.timeReached(Math.floor(this.#time));
    if (from !== undefined || countedMs === runningMs) return;
    this.#woken = { time: this.time, at: now, term: this.#raft.term };
    this.#freezes?.froze(Math.ceil(countedMs - runningMs), this.time);
  }
}
