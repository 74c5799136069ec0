import { MIB } from '../base/index.ts';
import { MAX_FRAME_BYTES, WATCH_WINDOW_BYTES } from '../protocol/index.ts';

/** What the clients of one node may use at once. */
export interface ServiceLimits {
  /** Clients connected over the network; further ones are refused with `overloaded`. */
  readonly maxClients: number;
  /** The same for one IP address. */
  readonly maxClientsPerAddress: number;
  /** Unanswered requests of one client, without watches; further ones fail with `overloaded`. */
  readonly maxRequestsInFlight: number;
  /** Bytes of these requests together. */
  readonly maxRequestBytesInFlight: number;
  /** Watches and waits for locks of one client. */
  readonly maxWatchesPerClient: number;
  /** Bytes of the keys and names in them together. */
  readonly maxWatchBytesPerClient: number;
  /** Watches and waits for locks of all clients that are logged in as one user. */
  readonly maxWatchesPerUser: number;
  /** Bytes of the keys and names in them together. */
  readonly maxWatchBytesPerUser: number;
  /** Longest command in bytes, including its header. */
  readonly maxCommandBytes: number;
  /** Longest query, in bytes. */
  readonly maxQueryBytes: number;
  /** Longest frame of a client's connection, in either direction. */
  readonly maxFrameBytes: number;
  /** While this many bytes wait for a client, nothing more is read from it. */
  readonly pauseOutputBytes: number;
  /** When more bytes of answers wait for a client, it has at most 5 s to read some of them. */
  readonly maxOutputBytes: number;
  /**
   * A client that reads none of its waiting responses for this long is disconnected, and so is one
   * that has sent only part of a request. Headers may take 10 s at most.
   */
  readonly clientStallMs: number;
  /**
   * A connection without a request or watch is closed after this long. With HTTP/1.1 the limit is
   * 65 s at most. A gRPC client stays while it answers pings, and has 50 s at most for that.
   */
  readonly clientIdleMs: number;
  /**
   * Bytes of unread answers and of incomplete requests, for all clients together. Above it, the
   * clients are disconnected that have made no progress for longest.
   */
  readonly maxBacklogBytes: number;
  /**
   * Bytes of events or of a backup that are sent before the client confirms that it has read some.
   */
  readonly watchWindowBytes: number;
  /** Approximate bytes of one message of events, and of one step through history. */
  readonly watchSliceBytes: number;
  /** Watches without events are told the latest revision after this many revisions. */
  readonly watchMarkRevisions: number;
  /** Backups taken from this node at once; further ones fail with `overloaded`. */
  readonly maxBackups: number;
  /**
   * A backup that the client does not read for this long is ended. It may take up to twice as long.
   */
  readonly backupStallMs: number;
  /**
   * A backup is ended when about this many bytes have changed before all of it was read: until then
   * the node keeps the replaced data.
   */
  readonly maxBackupGrowthBytes: number;
  /** The node logs each request that took at least this long; 0 for none. */
  readonly slowRequestMs: number;
}

export const DEFAULT_SERVICE_LIMITS: ServiceLimits = {
  maxClients: 10_000,
  maxClientsPerAddress: 2_500,
  maxRequestsInFlight: 16_384,
  maxRequestBytesInFlight: 64 * MIB,
  maxWatchesPerClient: 16_384,
  maxWatchBytesPerClient: 16 * MIB,
  maxWatchesPerUser: 65_536,
  maxWatchBytesPerUser: 64 * MIB,
  maxCommandBytes: 2 * MIB,
  maxQueryBytes: MIB,
  maxFrameBytes: MAX_FRAME_BYTES,
  pauseOutputBytes: 4 * MIB,
  maxOutputBytes: 64 * MIB,
  clientStallMs: 30_000,
  clientIdleMs: 600_000,
  maxBacklogBytes: 256 * MIB,
  watchWindowBytes: WATCH_WINDOW_BYTES,
  watchSliceBytes: 262_144,
  watchMarkRevisions: 10_000,
  maxBackups: 2,
  backupStallMs: 30_000,
  maxBackupGrowthBytes: 512 * MIB,
  slowRequestMs: 1_000,
};
