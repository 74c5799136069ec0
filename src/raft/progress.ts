/**
 * The leader's replication state for one follower. Depends on neither messages nor the log.
 *
 * - `probe`: the leader does not know where the logs diverge, and sends one append at a time.
 * - `replicate`: the logs match before `next`. Appends are pipelined, within the in-flight limits.
 * - `snapshot`: the entries that the follower needs are compacted. The node streams a snapshot.
 */
import { ApplyDelay } from './apply-delay.ts';
import { logIndex } from './entry.ts';
import { InflightWindow } from './inflight-window.ts';
import type { FetchRequest, LogIndex, SnapshotMeta } from './types.ts';

export interface ProbeState {
  readonly type: 'probe';
  /**
   * Whether a probe is in flight. The next probe waits for its response, or for a heartbeat
   * response.
   */
  waiting: boolean;
  /**
   * Whether a probe with entries was sent. It may still be in transit on a slow link, so further
   * probes are empty.
   */
  filled: boolean;
}
export interface ReplicateState {
  readonly type: 'replicate';
}
export interface SnapshotState {
  readonly type: 'snapshot';
  readonly snapshot: SnapshotMeta;
  /** The offset that the follower has requested last. The node may have sent beyond it. */
  readonly offset: number;
  /**
   * The state of the current chunk. `idle`: it may be requested. `reading`: the node reads it from
   * the store. `waiting`: it was sent, and awaits a response. `resting`: reading or sending it
   * failed, and it awaits a retry.
   */
  step: 'idle' | 'reading' | 'waiting' | 'resting';
  /** The tick in which `step` began. */
  stepTick: number;
  /**
   * How long to wait for the response to a chunk, in election timeouts. Doubles on each expiry,
   * since the link may be slow.
   */
  backoff: number;
}
export type ProgressState = ProbeState | ReplicateState | SnapshotState;

export class Progress {
  state: ProgressState = { type: 'probe', waiting: false, filled: false };
  /**
   * The last index up to which the follower's log is durable and matches the leader's.
   * Invariant: never decreases, and is at most the leader's last index.
   */
  match: LogIndex = logIndex(0);
  /** The next index to send. Invariant: `match < next <= lastIndex + 1`. */
  next: LogIndex;
  readonly inflight: InflightWindow;
  /** The tick of the follower's last response in this term. */
  lastReplyTick: number;
  /** The last tick in which part of an incomplete message arrived; see `notePartialMessage`. */
  lastPartTick: number = -Infinity;
  /** The tick in which `match` last advanced, or an append was sent while none was in flight. */
  lastAdvanceTick: number;
  /**
   * The newest heartbeat round that the follower has acknowledged, and the tick in which it began.
   * Invariant: never decreases, and is at most the leader's current round.
   */
  ackedRound = 0;
  ackedRoundTick: number = -Infinity;
  /** The lag of the follower's state machine. Reset when the connection is lost. */
  applyDelay: ApplyDelay;
  /** The commit index in the last append sent to the follower. */
  sentCommit: LogIndex = logIndex(0);
  /**
   * Whether the follower last reported that none of its watches or calls waits for commits. The
   * leader may then delay sending it a new commit index.
   */
  isUnobserved = false;
  /** The pending fetch of entries from the store for this follower. */
  fetch: FetchRequest | undefined = undefined;

  constructor(next: LogIndex, maxMessages: number, maxBytes: number, tick: number) {
    this.next = next;
    this.inflight = new InflightWindow(maxMessages, maxBytes);
    this.lastReplyTick = tick;
    this.lastAdvanceTick = tick;
    // A new leader has no report yet, and assumes that the follower is up to date.
    this.applyDelay = new ApplyDelay(tick);
  }

  /** Whether an append may be sent now. */
  get mayAppend(): boolean {
    if (this.state.type === 'probe') return !this.state.waiting;
    return this.state.type === 'replicate' && !this.inflight.full;
  }

  /**
   * Whether the next append may carry entries. A repeated probe carries none, since duplicates
   * would saturate a slow link.
   */
  get maySendEntries(): boolean {
    return this.mayAppend && !(this.state.type === 'probe' && this.state.filled);
  }

  /** Starts probing at `next`, and stops tracking the messages in flight. */
  becomeProbe(next: LogIndex): void {
    this.state = { type: 'probe', waiting: false, filled: false };
    this.next = logIndex(Math.max(next, this.match + 1));
    this.inflight.reset();
  }

  becomeReplicate(tick: number): void {
    this.state = { type: 'replicate' };
    this.next = logIndex(this.match + 1);
    this.inflight.reset();
    this.lastAdvanceTick = tick;
  }

  becomeSnapshot(snapshot: SnapshotMeta, tick: number, offset: number = 0): void {
    const state = { snapshot, offset, step: 'idle', stepTick: tick, backoff: 1 } as const;
    this.state = { type: 'snapshot', ...state };
    this.inflight.reset();
  }

  /**
   * Records that an append through index `last` was sent. For an empty append, `last` is `next -
   * 1`.
   */
  appendSent(last: LogIndex, bytes: number, tick: number): void {
    switch (this.state.type) {
      case 'probe':
        this.state.waiting = true;
        this.state.filled ||= bytes > 0;
        return;
      case 'replicate':
        if (last < this.next) return;
        if (this.inflight.messages === 0) this.lastAdvanceTick = tick;
        this.next = logIndex(last + 1);
        this.inflight.add(last, bytes);
        return;
      case 'snapshot':
        return;
    }
  }

  /** Records that the follower's log matches through `match`. Returns whether `match` advanced. */
  accepted(match: LogIndex, tick: number): boolean {
    const advanced = match > this.match;
    if (advanced) {
      this.match = match;
      this.lastAdvanceTick = tick;
    }
    switch (this.state.type) {
      case 'probe':
        // Start pipelining, unless the match index is so low that the response belongs to an
        // earlier probe.
        if (match >= this.next - 1) this.becomeReplicate(tick);
        break;
      case 'replicate':
        this.inflight.freeThrough(match);
        if (match >= this.next) this.next = logIndex(match + 1);
        break;
      case 'snapshot':
        if (match >= this.state.snapshot.index) this.becomeProbe(logIndex(match + 1));
        else if (match >= this.next) this.next = logIndex(match + 1);
        break;
    }
    return advanced;
  }

  /**
   * Records that the follower's entry at `prev` differs from the leader's; the logs may match up to
   * `agreed`. Returns false for a stale response.
   */
  rejected(prev: LogIndex, agreed: LogIndex): boolean {
    switch (this.state.type) {
      case 'probe':
        if (prev !== this.next - 1 || prev <= this.match) return false;
        break;
      case 'replicate':
        if (prev <= this.match) return false;
        break;
      case 'snapshot':
        return false;
    }
    this.becomeProbe(logIndex(Math.min(prev, agreed + 1)));
    return true;
  }

  /** Whether appends in flight have gone unacknowledged for `ticks`, and so may be lost. */
  stalled(tick: number, ticks: number): boolean {
    return (
      this.state.type === 'replicate' &&
      this.match < this.next - 1 &&
      tick - this.lastAdvanceTick >= ticks
    );
  }
}
