/** Declares the limits for clients. The comments of the members also go into the manual. */
import {
  defaultsOf,
  KIB,
  MIB,
  POSITIVE,
  POSITIVE_OR_ZERO,
  type SettingTable,
} from '../base/index.ts';
import { MAX_FRAME_BYTES, WATCH_WINDOW_BYTES } from '../protocol/index.ts';

/** What the clients of one node may use at once. */
export interface ServiceLimits {
  /**
   * The number of clients that are connected over the network. A stalled client is disconnected in
   * favour of a new one. Otherwise the new one gets `overloaded` and tries other nodes.
   */
  readonly maxClients: number;
  /** The same as `maxClients`, for the clients from one IP address. */
  readonly maxClientsPerAddress: number;
  /**
   * The number of open requests of one client, not counting watches. Further ones fail with
   * `overloaded`.
   */
  readonly maxRequestsInFlight: number;
  /** The size of the open requests of one client. Further ones fail with `overloaded`. */
  readonly maxRequestBytesInFlight: number;
  /** The number of watches and lock waits of one client. Further ones fail with `overloaded`. */
  readonly maxWatchesPerClient: number;
  /**
   * The size of the keys and lock names in the watches and lock waits of one client. Further ones
   * fail with `overloaded`.
   */
  readonly maxWatchBytesPerClient: number;
  /** The same as `maxWatchesPerClient`, for all clients that are logged in as one user. */
  readonly maxWatchesPerUser: number;
  /** The same as `maxWatchBytesPerClient`, for all clients that are logged in as one user. */
  readonly maxWatchBytesPerUser: number;
  /**
   * The size of one write with its header. A longer one fails with `too-large`. By default it is
   * the node's setting of the same name.
   */
  readonly maxCommandBytes: number;
  /** The size of one read request. A longer one fails with `too-large`. */
  readonly maxQueryBytes: number;
  /**
   * The size of one message to or from a client. A longer response is replaced by `too-large`, and
   * a client that sends more is disconnected. By default it is at least twice the node's setting
   * `maxCommandBytes`.
   */
  readonly maxFrameBytes: number;
  /**
   * While a client has this much of unread responses, the node reads no requests from it. With
   * clients of etcd, watches wait at four times as much, and reads at `maxOutputBytes`.
   */
  readonly pauseOutputBytes: number;
  /** A client with more unread responses is disconnected unless it reads some within 5 s. */
  readonly maxOutputBytes: number;
  /**
   * A client is disconnected if it reads none of its responses for this long, or leaves a request
   * incomplete for this long. Headers may take 10 s at most.
   */
  readonly clientStallMs: number;
  /**
   * A connection without a request or watch is closed after this long, and the client connects
   * again. With HTTP/1.1 the limit is 65 s at most. With HTTP/2 a client stays while it replies to
   * pings, and has 50 s at most for that.
   */
  readonly clientIdleMs: number;
  /**
   * The size of the unread responses and incomplete requests of all connections, on all ports.
   * Above it, the node disconnects the large holders that have made no progress for longest. Large
   * ranges for clients of etcd wait instead.
   */
  readonly maxBacklogBytes: number;
  /**
   * The size of the events of one watch, or the parts of a backup, that the client has not consumed
   * yet. Further events wait in the registry's history.
   */
  readonly watchWindowBytes: number;
  /** The approximate size of one message of events, and of one step through history. */
  readonly watchSliceBytes: number;
  /**
   * The node sends the latest revision to a watch that had no event for this many revisions. By
   * default it is a tenth of `historyRevisions`.
   */
  readonly watchMarkRevisions: number;
  /** The number of backups that are read from the node at once. More fail with `overloaded`. */
  readonly maxBackups: number;
  /** A backup that is not read for one to two times this long ends with `overrun`. */
  readonly backupStallMs: number;
  /**
   * A backup ends with `overrun` when about this much has changed while it is read, since the node
   * keeps the replaced data until then.
   */
  readonly maxBackupGrowthBytes: number;
  /** The node logs each request that takes at least this long. 0 turns that off. */
  readonly slowRequestMs: number;
}

/** `resolveOptions` replaces the three defaults that follow from other settings. */
export const SERVICE_LIMIT_TABLE: SettingTable<ServiceLimits> = {
  maxClients: { default: 10_000, range: POSITIVE },
  maxClientsPerAddress: { default: 2_500, range: POSITIVE },
  maxRequestsInFlight: { default: 16_384, range: POSITIVE },
  maxRequestBytesInFlight: { default: 64 * MIB, range: POSITIVE },
  maxWatchesPerClient: { default: 16_384, range: POSITIVE },
  maxWatchBytesPerClient: { default: 16 * MIB, range: POSITIVE },
  maxWatchesPerUser: { default: 65_536, range: POSITIVE },
  maxWatchBytesPerUser: { default: 64 * MIB, range: POSITIVE },
  maxCommandBytes: { default: 2 * MIB, range: POSITIVE },
  maxQueryBytes: { default: MIB, range: POSITIVE },
  maxFrameBytes: { default: MAX_FRAME_BYTES, range: POSITIVE },
  pauseOutputBytes: { default: 4 * MIB, range: POSITIVE },
  maxOutputBytes: { default: 64 * MIB, range: POSITIVE },
  clientStallMs: { default: 30_000, range: POSITIVE },
  clientIdleMs: { default: 600_000, range: POSITIVE },
  maxBacklogBytes: { default: 256 * MIB, range: POSITIVE },
  watchWindowBytes: { default: WATCH_WINDOW_BYTES, range: POSITIVE },
  watchSliceBytes: { default: 256 * KIB, range: POSITIVE },
  watchMarkRevisions: { default: 10_000, range: POSITIVE },
  maxBackups: { default: 2, range: POSITIVE },
  backupStallMs: { default: 30_000, range: POSITIVE },
  maxBackupGrowthBytes: { default: 512 * MIB, range: POSITIVE },
  slowRequestMs: { default: 1_000, range: POSITIVE_OR_ZERO },
};

export const DEFAULT_SERVICE_LIMITS: ServiceLimits = defaultsOf(SERVICE_LIMIT_TABLE);
