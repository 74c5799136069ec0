/** The connection between the nodes of a cluster. */
import type { LogIndex, Message, NodeId, SnapshotMeta } from '../raft/index.ts';
import type { Rejection } from '../wire/index.ts';
import type { Credentials, MembersOnRecord } from './credentials.ts';

/** What a node tells about its release. */
export interface ReleaseIdentity {
  readonly release: string;
  /** The highest level of a cluster that this release knows. */
  readonly newestLevel: number;
  /** The node was started with `holdLevel`. */
  readonly holdsLevel: boolean;
  /** `StateMachine.proposedConfiguration`. */
  readonly proposedConfiguration: string | undefined;
  /** The highest version of the state machine that the node knows; absent: 1. */
  readonly machineVersion?: number;
  /** The newest versions of `StateMachine.machines` that the node has; absent: none. */
  readonly machines?: ReadonlyMap<string, number>;
}

/**
 * How far a store is. Of two copies of one store, the one that is greater in the first field that
 * differs is ahead.
 */
export interface StorePosition {
  /** Term and index of the last entry. */
  readonly lastTerm: number;
  readonly lastIndex: number;
  readonly term: number;
}

/** What a node tells about the present run of its process. */
export interface StartIdentity {
  /** A random id that differs for every start, even with the same store. */
  readonly startId: string;
  /** How long the node has run. */
  readonly uptimeMs: number;
  /** How far the node's store is. */
  readonly position: StorePosition;
  /**
   * The node refuses its vote for this long after it heard a leader. Leases rely on it while the
   * membership names no election timeout.
   */
  readonly promisedMs: number;
  /** The node's own setting, which counts once the others have the same. Absent in release 0.2. */
  readonly electionTimeoutMs?: number;
  /** The founding agreement that the node has stored, as text; '' for none. */
  readonly agreement: string;
  /** The log index at which a new cluster begins if this node proposes it: see `InitialMember`. */
  readonly firstIndex: number;
  /**
   * The store id that this node's cluster has on record for the receiver of the hello: '' for a
   * member whose store was never seen, undefined when the receiver is no member.
   */
  readonly listenerStoreId: string | undefined;
}

/** The memory that a node has for the replicated state, in bytes. */
export interface StateBudget {
  /** In the heap of JavaScript. */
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

/** What a node tells about itself when a connection opens. */
export interface PeerIdentity extends Credentials {
  readonly id: NodeId;
  /** The cluster's name, set by the operator. Both ends must have the same. */
  readonly clusterName: string;
  /** '' before the node knows its cluster. Nodes with different cluster ids refuse each other. */
  readonly clusterId: string;
  readonly storeId: string;
  /** Where this node can be reached. */
  readonly address: string;
  /**
   * The founding members as sorted `id=address`, so that founding nodes can detect different lists.
   */
  readonly foundingPeers: string;
  /**
   * The settings that all replicas must share, one `name=value` a line: see
   * `StateMachine.configuration`.
   */
  readonly configuration: string;
  /** The founding record (the snapshot's description at index 0), if this node has it. */
  readonly founding: SnapshotMeta | undefined;
  /** Absent for release 0.1.0. */
  readonly release?: ReleaseIdentity;
  /** Absent for release 0.1.0. */
  readonly start?: StartIdentity;
  /** Absent when the node does not limit the state, as release 0.1.0 does not. */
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
   * `propose`: append the commands and answer with their results. `leaderQuery`: confirm
   * leadership, then ask the state machine's leader side.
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
 * The answer to a question about a replica's state at a mark in the log; `problem` says why there
 * is none. Only a member that asked gets it, since releases up to 0.2 do not know it.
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
  /** This node's identity, as `listener` is to see it. Read again for every connection. */
  identity(listener?: NodeId): PeerIdentity;
  /** The members whose certificates can be checked; absent where none are required. */
  members?(): MembersOnRecord;
  /** Checks a peer by its hello; a string is the reason to refuse it. */
  admit(peer: PeerIdentity): string | undefined;
  /**
   * A handshake was completed, by either side; or the connection has survived a loss of messages.
   */
  peerSeen(peer: PeerIdentity): void;
  /**
   * Messages of one sender and stream arrive in order. `peer` is the identity that the handshake
   * proved.
   */
  message(message: PeerMessage, peer: PeerIdentity): void;
  /**
   * Part of a long message has arrived. This shows that the peer is alive, and confirms nothing.
   */
  arriving?(peer: PeerIdentity): void;
  /** A message of this size was sent to a peer, or has come from it. */
  transferred?(way: 'sentBytes' | 'receivedBytes', peer: NodeId, bytes: number): void;
  /**
   * Messages in flight to this peer may be lost, and the peer is gone unless `peerSeen` follows. A
   * connection made by this node whose other end has vanished is also reported within a limited
   * time, even if nothing is sent on it: a node with another store is refused as long as its name
   * is in use.
   */
  peerLost(id: NodeId): void;
  /**
   * Two running processes use copies of one store, and only one of them may be connected. Returns
   * whether that is the one that was connected first. All nodes should give the same answer.
   */
  staysConnected(present: PeerIdentity, newcomer: PeerIdentity): boolean;
  /**
   * Asked last, once no other process runs on the peer's store: why that store must not take part.
   * It may be an older copy, which lacks what it has acknowledged.
   */
  refuseStore(peer: PeerIdentity): Rejection | undefined;
  /**
   * Another node has refused this one. The reason is logged already, and the transport tries again.
   */
  refused(rejection: Rejection): void;
  /** One line for the log, such as the reason for a refused or broken connection. */
  notice(line: string): void;
}

/**
 * Sends messages to other nodes. Messages may be lost, delayed, repeated or reordered, but never
 * altered. Log entries, forwarded commands and snapshot chunks have a connection of their own, so
 * that heartbeats never wait behind them.
 */
export interface Transport {
  /**
   * Answers HTTP before the start, for a node whose store takes long to open. Others are told to
   * come back. Absent: nobody is answered before the start.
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
   * `identity` has changed in a way that other nodes must know. Every peer is told, and connections
   * with nodes of another cluster end.
   */
  identityChanged(): void;
  /** Returns at once. Drops the message when the peer is not connected or its queue is full. */
  send(message: PeerMessage): void;
  /** Passes everything sent in this turn to the operating system. */
  flush(): void;
  /** Whether the snapshot stream to this peer has room for another chunk. */
  snapshotReady(id: NodeId): boolean;
  close(): Promise<void>;
}
