/** Tables. Each has its own keys. An edge ties an entry of a table to a session. */
import type { Brand } from '../../base/index.ts';
import type { ByteString, KeyRecord, Revision, SessionId } from './basics.ts';

/** The unique id of an edge: the log index of the command that made it. */
export type ConnectionId = Brand<number, 'ConnectionId'>;

/**
 * What an edge between a session (its peer) and an entry does:
 * - `link`: when the session ends, the entry is erased; when the entry is removed, the session gets
 *   an exit notice.
 * - `forward_link`: only the exit notice. The end of the session leaves the entry.
 * - `backward_link`: only the erasing. The session gets no notice.
 * - `monitor`: when the entry is removed, the session gets a down notice. The end of the session
 *   leaves the entry.
 *
 * An exit notice closes a session that was opened without `trapExits`, in the same revision and
 * with everything it owns. A down notice closes no session.
 */
export type EdgeType = 'link' | 'forward_link' | 'backward_link' | 'monitor';

/**
 * How a session ended: it was closed, it expired, or an exit notice closed it. `unknown` when the
 * session had already ended when the edge was made.
 */
export type SessionEnd = 'closed' | 'expired' | 'exit' | 'unknown';

/** Why an edge was removed. */
export type DisconnectReason =
  /** The entry was erased because a session linked to it ended. */
  | { readonly type: 'exit'; readonly peer: SessionId; readonly why: SessionEnd }
  /** The entry was erased by the session `by`, which is 0 for a command without a session. */
  | { readonly type: 'erased'; readonly by: SessionId }
  /** The entry did not exist when the edge was requested. */
  | { readonly type: 'noentry' }
  /** The table was dropped, or the session that it was linked to ended. */
  | { readonly type: 'tableDown'; readonly why: 'dropped' | SessionEnd };

/** Notifies the peer of an edge, once, that the edge was removed. */
export interface TableNotice {
  readonly type: 'exit' | 'down';
  readonly table: ByteString;
  readonly edge: EdgeType;
  readonly peer: SessionId;
  readonly key: ByteString;
  readonly connection: ConnectionId;
  readonly reason: DisconnectReason;
}

export interface EdgeRequest {
  readonly edge: EdgeType;
  /** The session to connect. It may have ended, but an id that was never issued yet is rejected. */
  readonly peer: SessionId;
}

export type TableCommand =
  /**
   * Opens a table, and creates it if it is missing. With `linked`, a table that this command
   * creates is removed when the acting session ends.
   */
  | { readonly type: 'openTable'; readonly table: ByteString; readonly linked: boolean }
  | { readonly type: 'dropTable'; readonly table: ByteString }
  /** Stores the entry only if it is absent, and then makes the edge in `connect`, if any. */
  | {
      readonly type: 'tableStore';
      readonly table: ByteString;
      readonly key: ByteString;
      readonly value: Uint8Array;
      readonly connect: EdgeRequest | undefined;
    }
  | { readonly type: 'tableErase'; readonly table: ByteString; readonly key: ByteString }
  | ({
      readonly type: 'tableConnect';
      readonly table: ByteString;
      readonly key: ByteString;
    } & EdgeRequest)
  | {
      readonly type: 'tableDisconnect';
      readonly table: ByteString;
      readonly key: ByteString;
      readonly peer: SessionId;
      readonly connection: ConnectionId;
    }
  | {
      readonly type: 'tableDisconnectAll';
      readonly table: ByteString;
      readonly key: ByteString;
      readonly peer: SessionId;
    }
  /** Deletes notices that the session has seen. Those that are gone already are skipped. */
  | {
      readonly type: 'acknowledgeNotices';
      readonly session: SessionId;
      readonly connections: readonly ConnectionId[];
    };

export type TableResult =
  /** The result of `openTable`. `existed`: the table was there before. */
  | { readonly type: 'table'; readonly revision: Revision; readonly existed: boolean }
  /**
   * The result of `tableStore`. With `stored` false, `record` is the entry that was there before.
   */
  | {
      readonly type: 'stored';
      readonly revision: Revision;
      readonly stored: boolean;
      readonly record: KeyRecord;
      readonly connection: ConnectionId | undefined;
    }
  /**
   * The edges that `tableConnect` made, or that `tableDisconnect` or `tableDisconnectAll` removed.
   */
  | {
      readonly type: 'connections';
      readonly revision: Revision;
      readonly connections: readonly ConnectionId[];
    };
