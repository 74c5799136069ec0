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

/** Limits on the resources that the clients of one node may use. */
export interface ServiceLimits {
  /**
   * The maximum number of clients connected over the network. At the limit, a stalled client is
   * disconnected in favour of a new one. If there is none, the new client gets `overloaded` and
   * tries other nodes.
   */
  readonly maxClients: number;
  /** The same as `maxClients`, for the clients from one IP address. */
  readonly maxClientsPerAddress: number;
  /**
   * The maximum number of open requests of one client, not counting watches. Further requests fail
   * with `overloaded`.
   */
  readonly maxRequestsInFlight: number;
  /**
   * The maximum total size of one client's open requests. Further requests fail with `overloaded`.
   */
  readonly maxRequestBytesInFlight: number;
  /**
   * The maximum number of watches and lock waits of one client. Further ones fail with
   * `overloaded`.
   */
  readonly maxWatchesPerClient: number;
  /**
   * The maximum total size of the keys and lock names in one client's watches and lock waits.
   * Further ones fail with `overloaded`.
   */
  readonly maxWatchBytesPerClient: number;
  /** The same as `maxWatchesPerClient`, for all clients that are logged in as one user. */
  readonly maxWatchesPerUser: number;
  /** The same as `maxWatchBytesPerClient`, for all clients that are logged in as one user. */
  readonly maxWatchBytesPerUser: number;
  /**
   * The maximum size of one write, including its header. A larger write fails with `too-large`. The
   * default is the node's setting of the same name.
   */
  readonly maxCommandBytes: number;
  /** The maximum size of one read request. A larger request fails with `too-large`. */
  readonly maxQueryBytes: number;
  /**
   * The maximum size of one message to or from a client. A larger response is replaced by
   * `too-large`, and a client that sends a larger message is disconnected. The default is at least
   * twice the node's setting `maxCommandBytes`.
   */
  readonly maxFrameBytes: number;
  /**
   * While a client has this many bytes of unread responses, the node stops reading its requests.
   * For etcd clients, watches pause at four times this size, and reads at `maxOutputBytes`.
   */
  readonly pauseOutputBytes: number;
  /**
   * A client with more than this many bytes of unread responses is disconnected, unless it reads
   * some within 5 s.
   */
  readonly maxOutputBytes: number;
  /**
   * A client is disconnected if it reads none of its responses for this long, or leaves a request
   * incomplete for this long. Headers may take 10 s at most.
   */
  readonly clientStallMs: number;
  /**
   * A connection without a request or watch is closed after this long, and the client reconnects
   * when needed. With HTTP/1.1 the limit is 65 s at most. An HTTP/2 client stays connected as long
   * as it replies to pings, within 50 s at most.
   */
  readonly clientIdleMs: number;
  /**
   * The maximum total size of unread responses and incomplete requests, for all connections on all
   * ports. Above it, the node disconnects the clients that hold much of it and have stalled
   * longest. Large range reads of etcd clients wait instead.
   */
  readonly maxBacklogBytes: number;
  /**
   * The flow control window of one watch or backup: the maximum size of sent events or chunks that
   * the client has not consumed yet. Further events wait in the registry's history.
   */
  readonly watchWindowBytes: number;
  /**
   * The approximate size of one message of watch events, and of one read from history when a watch
   * catches up.
   */
  readonly watchSliceBytes: number;
  /**
   * The node sends a progress notification with the latest revision to a watch that had no event
   * for this many revisions. The default is a tenth of `historyRevisions`.
   */
  readonly watchMarkRevisions: number;
  /**
   * The maximum number of concurrent backups from the node. Further backups fail with `overloaded`.
   */
  readonly maxBackups: number;
  /**
   * A backup fails with `overrun` if its client reads nothing for this long. Detection can take up
   * to twice as long.
   */
  readonly backupStallMs: number;
  /**
   * A backup fails with `overrun` once about this many bytes have changed since it began, because
   * the node keeps the replaced data until the backup ends.
   */
  readonly maxBackupGrowthBytes: number;
  /** The node logs each request that takes at least this long. 0 turns that off. */
  readonly slowRequestMs: number;
}

/**
 * The compiler requires exactly one entry for each member of `ServiceLimits`. `resolveOptions`
 * replaces the three defaults that are derived from other settings.
 */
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

/** The default limits that a node sets for its clients. */
export const DEFAULT_SERVICE_LIMITS: ServiceLimits = defaultsOf(SERVICE_LIMIT_TABLE);
