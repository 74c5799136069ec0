/** The connection between the nodes of a cluster. */
import type { LogIndex, Message, NodeId, SnapshotMeta } from '../raft/index.ts';
import type { Rejection } from '../wire/index.ts';
import type { Credentials, MembersOnRecord } from './credentials.ts';

/** What a node announces about its release. */
export interface ReleaseIdentity {
  readonly release: string;
  /** The highest cluster level that this release supports. */
  readonly newestLevel: number;
  /** The node was started with `holdLevel`. */
  readonly holdsLevel: boolean;
  /** `StateMachine.proposedConfiguration`. */
  readonly proposedConfiguration: string | undefined;
  /** The highest version of the state machine that the node supports; absent: 1. */
  readonly machineVersion?: number;
  /** The newest versions of `StateMachine.machines` that the node has; absent: none. */
  readonly machines?: ReadonlyMap<string, number>;
}

/**
 * The position of a store. Of two copies of one store, the one that is greater in the first field
 * that differs is ahead.
 */
export interface StorePosition {
  /** Term and index of the last entry. */
  readonly lastTerm: number;
  readonly lastIndex: number;
  readonly term: number;
}

/** What a node announces about the current run of its process. */
export interface StartIdentity {
  /** A random id that differs for every start, even with the same store. */
  readonly startId: string;
  /** How long the node has run. */
  readonly uptimeMs: number;
  /** The position of the node's store. */
  readonly position: StorePosition;
  /**
   * The node withholds its vote for this long after it heard a leader. Leases rely on it while the
   * membership names no election timeout.
   */
  readonly promisedMs: number;
  /**
   * The node's own setting, which takes effect once its peers have the same. Absent in release 0.2.
   */
  readonly electionTimeoutMs?: number;
  /** The bootstrap agreement that the node has stored, as text; '' for none. */
  readonly agreement: string;
  /** The log index at which a new cluster begins if this node proposes it: see `InitialMember`. */
  readonly firstIndex: number;
  /**
   * The store id that this node's cluster has on record for the receiver of the hello: '' for a
   * member whose store was never seen, undefined when the receiver is not a member.
   */
  readonly listenerStoreId: string | undefined;
}

/** The memory that a node has for the replicated state, in bytes. */
export interface StateBudget {
  /** In the JavaScript heap. */
  readonly heapBytes: number;
  /** In the heap and outside of it. */
  readonly totalBytes: number;
}

/** The log entries that a node was started to skip, by their tokens. */
export interface SkipIdentity {
  readonly given: readonly string[];
  /** Those of `given` that the node's snapshot does not cover yet. */
  readonly pending: readonly string[];
}

/** What a node announces about itself when a connection opens. */
export interface PeerIdentity extends Credentials {
  readonly id: NodeId;
  /** The cluster's name, set by the operator. Both ends must have the same. */
  readonly clusterName: string;
  /** '' before the node knows its cluster. Nodes with different cluster ids reject each other. */
  readonly clusterId: string;
  readonly storeId: string;
  /** Where this node can be reached. */
  readonly address: string;
  /**
   * The initial members as sorted `id=address`, so that bootstrapping nodes detect different lists.
   */
  readonly foundingPeers: string;
  /**
   * The settings that all replicas must share, one `name=value` a line: see
   * `StateMachine.configuration`.
   */
  readonly configuration: string;
  /** The bootstrap record (the metadata of the cluster's first snapshot), if this node has it. */
  readonly founding: SnapshotMeta | undefined;
  /** Absent for release 0.1.0. */
  readonly release?: ReleaseIdentity;
  /** Absent for release 0.1.0. */
  readonly start?: StartIdentity;
  /** Absent when the node does not limit the state, as in release 0.1.0. */
  readonly stateBudget?: StateBudget | undefined;
  /** Absent: the node skips nothing. */
  readonly skips?: SkipIdentity | undefined;
}

/** Work that a follower forwards to the leader for its clients. */
export interface ForwardRequest {
  readonly type: 'forwardRequest';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly requestId: number;
  /**
   * `propose`: append the commands and respond with their results. `leaderQuery`: confirm
   * leadership, then query the state machine's leader side.
   */
  readonly kind: 'propose' | 'leaderQuery' | 'membership' | 'transfer';
  readonly payload: Uint8Array;
}
export interface ForwardResponse {
  readonly type: 'forwardResponse';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly requestId: number;
  readonly result:
    | { readonly type: 'ok'; readonly payload: Uint8Array }
    | {
        readonly type: 'error';
        readonly code: string;
        readonly message: string;
        readonly outcome: 'not-applied' | 'unknown';
        readonly leader: string | undefined;
      };
}

/** The hash of a replica's state at a mark in the log; `problem` says why there is none. */
export interface StateHash {
  readonly type: 'stateHash';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly mark: string;
  readonly index: LogIndex;
  readonly hash: string;
  readonly problem: string;
}

/**
 * The response to a query about a replica's state at a mark in the log; `problem` says why there is
 * no result. Only the member that asked gets it, since releases up to 0.2 do not know this message.
 */
export interface StateDetail {
  readonly type: 'stateDetail';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly mark: string;
  readonly index: LogIndex;
  readonly problem: string;
  readonly payload: Uint8Array;
}

/**
 * A leader whose state is suspect asks for a voter that has applied `index` and is not suspect, or
 * such a voter offers to lead. No state is suspect below level 4, so older releases never get it.
 */
export interface ReliefMessage {
  readonly type: 'relief';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly index: LogIndex;
  readonly isOffer: boolean;
}

export type PeerMessage =
  Message | ForwardRequest | ForwardResponse | StateHash | StateDetail | ReliefMessage;

export interface TransportHandlers {
  /** This node's identity, as sent to the peer `listener`. Read again for every connection. */
  identity(listener?: NodeId): PeerIdentity;
  /** The members whose certificates can be checked; absent where none are required. */
  members?(): MembersOnRecord;
  /** Checks a peer by its hello. Returns the reason to reject it, or undefined. */
  admit(peer: PeerIdentity): string | undefined;
  /**
   * A handshake was completed, by either side; or messages were lost, but the connection survived.
   */
  peerSeen(peer: PeerIdentity): void;
  /**
   * Messages of one sender and stream arrive in order. `peer` is the identity that the handshake
   * proved.
   */
  message(message: PeerMessage, peer: PeerIdentity): void;
  /**
   * Part of a large message has arrived. This shows that the peer is alive, and confirms nothing.
   */
  arriving?(peer: PeerIdentity): void;
  /** A message of this size was sent to a peer, or has come from it. */
  transferred?(way: 'sentBytes' | 'receivedBytes', peer: NodeId, bytes: number): void;
  /**
   * Messages in flight to this peer may be lost, and the peer is gone unless `peerSeen` follows. An
   * outbound connection whose other end has vanished is also reported within a bounded time, even
   * if nothing is sent on it: a node with another store is rejected as long as its id is in use.
   */
  peerLost(id: NodeId): void;
  /**
   * Two running processes use copies of one store, and only one of them may be connected. Returns
   * whether that is the one that was connected first. All nodes should decide the same.
   */
  staysConnected(present: PeerIdentity, newcomer: PeerIdentity): boolean;
  /**
   * Called last, once no other process runs on the peer's store. Returns why that store must not
   * take part: it may be an older copy, which lacks what it has acknowledged.
   */
  refuseStore(peer: PeerIdentity): Rejection | undefined;
  /**
   * Another node has rejected this one. The reason is already logged, and the transport retries.
   */
  refused(rejection: Rejection): void;
  /** One line for the log, such as the reason for a rejected or broken connection. */
  notice(line: string): void;
}

/**
 * Sends messages to other nodes. Messages may be lost, delayed, duplicated or reordered, but never
 * altered. Log entries, forwarded commands and snapshot chunks have a connection of their own, so
 * that heartbeats never wait behind them.
 */
export interface Transport {
  /**
   * Serves HTTP before `start`, for a node whose store takes long to open. Peers and clients are
   * rejected, and retry later. Absent: nothing is served before `start`.
   */
  listenEarly?(): void;
  /** Begins to listen; rejects with `address-in-use` or a similar error. */
  start(handlers: TransportHandlers): Promise<void>;
  /**
   * The peers to connect to, and their addresses. This node itself may be among them, and is
   * skipped.
   */
  setPeers(addresses: ReadonlyMap<NodeId, string>): void;
  /**
   * Call when `identity` has changed in a way that other nodes must know. Every peer gets the new
   * identity, and connections with nodes of another cluster are closed.
   */
  identityChanged(): void;
  /** Returns at once. Drops the message when the peer is not connected or its queue is full. */
  send(message: PeerMessage): void;
  /** Passes everything sent since the last flush to the operating system. */
  flush(): void;
  /** Whether the snapshot stream to this peer has capacity for another chunk. */
  snapshotReady(id: NodeId): boolean;
  close(): Promise<void>;
}
