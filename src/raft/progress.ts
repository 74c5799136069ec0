/**
 * How far the leader has brought one follower. A leaf: no messages, no log.
 *
 * - `probe`: the leader does not know where the logs part. One append at a time finds out.
 * - `replicate`: they agree up to `next`. Appends go out ahead of their replies, within limits.
 * - `snapshot`: what the follower needs is no longer in the log. Chunks go one by one.
 */
import { ApplyDelay } from './apply-delay.ts';
import { logIndex } from './entry.ts';
import { InflightWindow } from './inflight-window.ts';
import type { FetchRequest, LogIndex, SnapshotMeta } from './types.ts';

export interface ProbeState {
  readonly type: 'probe';
  /** A probe is under way: the next one waits for its reply, or for another answer. */
  waiting: boolean;
  /** A probe with entries was sent, and may still be on its way over a slow link. */
  filled: boolean;
}
export interface ReplicateState {
  readonly type: 'replicate';
}
export interface SnapshotState {
  readonly type: 'snapshot';
  readonly snapshot: SnapshotMeta;
  offset: number;
  /**
   * `idle`: the next chunk may be sent. `reading`: the node reads it. `waiting`: it was sent.
   * `resting`: it failed.
   */
  step: 'idle' | 'reading' | 'waiting' | 'resting';
  /** The tick in which `step` began. */
  stepTick: number;
  /** How many election timeouts a chunk may take. Grows, since the link may be slow. */
  patience: number;
}
export type ProgressState = ProbeState | ReplicateState | SnapshotState;

export class Progress {
  state: ProgressState = { type: 'probe', waiting: false, filled: false };
  /**
   * The follower holds everything up to here durably, and it equals the leader's log. Never
   * decreases.
   */
  match: LogIndex = logIndex(0);
  /** Next index to send. */
  next: LogIndex;
  readonly inflight: InflightWindow;
  /** When the last reply of this term came. */
  lastReplyTick: number;
  /** When part of a message that is still arriving came last; see `heardPart`. */
  lastPartTick: number = -Infinity;
  /** When `match` last grew, or when something was sent while nothing was in flight. */
  lastAdvanceTick: number;
  /** The newest round that the follower has replied to, and the tick in which that round began. */
  ackedRound = 0;
  ackedRoundTick: number = -Infinity;
  /** How far the follower has applied its log since it was connected. */
  applyDelay: ApplyDelay;
  /** The newest commit index that the follower was told. */
  sentCommit: LogIndex = logIndex(0);
  /** The follower's last response said that no watch or call on it waits for commits. */
  isUnobserved = false;
  /** Entries that are fetched from the store for this follower. */
  fetch: FetchRequest | undefined = undefined;

  constructor(next: LogIndex, maxMessages: number, maxBytes: number, tick: number) {
    this.next = next;
    this.inflight = new InflightWindow(maxMessages, maxBytes);
    this.lastReplyTick = tick;
    this.lastAdvanceTick = tick;
    // A new leader knows nothing yet.
    this.applyDelay = new ApplyDelay(tick);
  }

  /** Whether an append may be sent now. */
  get mayAppend(): boolean {
    if (this.state.type === 'probe') return !this.state.waiting;
    return this.state.type === 'replicate' && !this.inflight.full;
  }

  /** The entries of a probe are not repeated: many copies would fill a slow link. */
  get maySendEntries(): boolean {
    return this.mayAppend && !(this.state.type === 'probe' && this.state.filled);
  }

  /** Forgets all messages in flight. */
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

  becomeSnapshot(snapshot: SnapshotMeta, tick: number): void {
    const state = { snapshot, offset: 0, step: 'idle', stepTick: tick, patience: 1 } as const;
    this.state = { type: 'snapshot', ...state };
    this.inflight.reset();
  }

  /** An append of everything up to `last` was sent. Without entries, `last` is below `next`. */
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

  /** The follower holds everything up to `match`. Returns whether `match` has grown. */
  accepted(match: LogIndex, tick: number): boolean {
    const advanced = match > this.match;
    if (advanced) {
      this.match = match;
      this.lastAdvanceTick = tick;
    }
    switch (this.state.type) {
      case 'probe':
        // A lower match replies to an earlier probe.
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
   * The follower's entry at `prev` differs from the leader's; the logs may agree up to `agreed`.
   * Returns false for an outdated reply.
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

  /** Whether nothing in flight was confirmed for `ticks`, so that it may be lost. */
  stalled(tick: number, ticks: number): boolean {
    return (
      this.state.type === 'replicate' &&
      this.match < this.next - 1 &&
      tick - this.lastAdvanceTick >= ticks
    );
  }
}
