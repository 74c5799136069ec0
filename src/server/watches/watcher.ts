import type { Response } from '../../protocol/index.ts';
import { encodeEvents, type Revision, type Rights } from '../../registry/index.ts';
import type { WatchSelection } from './event-filter.ts';

/** Receives the events of a watch. */
export interface WatchTarget {
  /** False while the client does not read what it was sent. */
  readonly writable: boolean;
  send(response: Response): void;
}

/**
 * One watch of one client. Only the watch hub changes it.
 * - `live`: receives every batch when it is applied.
 * - `queued`: behind, and will receive the next slice of history.
 * - `stepping`: behind, and is being sent a slice of history now.
 * - `blocked`: behind, and waits for credit or until the client reads.
 */
export interface Watcher extends WatchSelection {
  readonly id: number;
  readonly target: WatchTarget;
  /** Whether its client may still read the range. */
  readonly isAllowed: () => boolean;
  /** The permissions against which the watch was last authorized. */
  rights: Rights;
  state: 'live' | 'queued' | 'stepping' | 'blocked' | 'ended';
  /** The first revision still to be sent. It may be stale while the watcher is `live`. */
  next: number;
  /** Flow control credit: the bytes that may still be sent. The last message may overdraw it. */
  credit: number;
  /**
   * The revision at which the client has requested a progress notification (mark); 0 if it has not.
   */
  markWanted: number;
}

/** Why a watch ends. */
export type WatchEnd = Extract<Response, { readonly type: 'watchEnded' }>['code'];

/**
 * Encodes a progress notification (mark): a revision without events, which shows that the client
 * has missed nothing up to that revision.
 */
export function markOf(revision: number): Uint8Array {
  return encodeEvents([{ revision: revision as Revision, events: [] }]);
}

export function mayBeSent(watcher: Watcher): boolean {
  return watcher.credit > 0 && watcher.target.writable;
}
