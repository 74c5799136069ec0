/**
 * Notices report to a session that one of its edges (links or monitors) to a table entry has ended.
 */

import type { SessionEnd } from '../../registry/schema/index.ts';
import type { SessionRef } from './sessions.ts';
import type { Connection } from './tables.ts';

/** Why an edge ended. */
export type NoticeReason =
  /** The entry was erased because `peer`, a session linked to it, ended. */
  | { readonly type: 'exit'; readonly peer: number; readonly why: SessionEnd }
  /** The entry was erased. `by` is the session that erased it; 0 if that is not known. */
  | { readonly type: 'erased'; readonly by: number }
  /** The entry did not exist when the edge was created. */
  | { readonly type: 'noentry' }
  /** The table was dropped, or the session it was tied to ended. */
  | { readonly type: 'tableDown'; readonly why: 'dropped' | SessionEnd };

/** A notice that an edge of a session has ended. */
export interface Notice {
  /** `exit` for a `link` or `forward_link`, `down` for a `monitor`. */
  readonly type: 'exit' | 'down';
  readonly table: string;
  /** The edge that ended. */
  readonly connection: Connection;
  readonly reason: NoticeReason;
  /** The revision in which the edge ended. */
  readonly revision: number;
}

/** Options of `notices`. */
export interface NoticeOptions {
  /**
   * The session whose notices to read; by default the registry's own, which has `trapExits` set.
   */
  readonly session?: SessionRef;
  /** Ends the iteration, without an error. */
  readonly signal?: AbortSignal;
}

/**
 * The notices of one session, oldest first. Each is delivered once, whichever node the client is
 * connected to.
 *
 * Requesting the next notice, or ending the iteration, acknowledges the previous notice, which the
 * cluster then deletes. Unconsumed notices are kept for the next consumer, which may be in another
 * process. If a process dies before it acknowledges a notice, that notice is delivered again; use
 * `connection.id` to detect the duplicate.
 *
 * Throws `session-expired` if the session has ended, `invalid-argument` if the session already has
 * a consumer in this registry, and `closed` if the registry is closed.
 */
export interface Notices extends AsyncIterable<Notice>, AsyncDisposable {
  /**
   * Ends the iteration. Resolves when the delivered notices are acknowledged, or when the cluster
   * cannot be reached to do so.
   */
  close(): Promise<void>;
}
