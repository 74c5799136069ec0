/** The interface between a node and its transport, and the data that nodes exchange through it. */
import type { LogIndex, Message, NodeId, SnapshotMeta } from '../raft/index.ts';
import type { Rejection } from '../wire/index.ts';
import type { Credentials, MembersOnRecord } from './credentials.ts';

/** What a node announces about its release. */
export interface ReleaseIdentity {
  readonly release: string;
  /** The highest cluster level that this release supports. */
  readonly newestLevel: number;
  /** Whether the node was started with `holdLevel`, which keeps the cluster level from rising. */
  readonly holdsLevel: boolean;
  /** The configuration that the node proposes: see `StateMachine.proposedConfiguration`. */
  readonly proposedConfiguration: string | undefined;
  /** The highest version of the state machine that the node supports; absent: 1. */
  readonly machineVersion?: number;
  /**
   * The newest version that the node supports of each of `StateMachine.machines`, by name. Absent
   * if the node has none.
   */
  readonly machines?: ReadonlyMap<string, number>;
}

/**
 * How far a store has advanced. To find which of two copies of a store is ahead, compare the fields
 * in order: the first greater one wins.
 */
export interface StorePosition {
  /**
   * The term of the last log entry, whose index is `lastIndex`. `term` is the node's current term.
   */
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
   * How long the node promises not to vote after it has heard from a leader. Leader leases rely on
   * this value as long as the membership records no election timeout.
   */
  readonly promisedMs: number;
  /**
   * The election timeout configured on this node. It takes effect once the peers are configured
   * with the same value.
   */
  readonly electionTimeoutMs: number;
  /**
   * What the initial members must agree on before they bootstrap, as this node has stored it: a
   * `BootstrapAgreement` as text, or '' for none.
   */
  readonly agreement: string;
  /** The log index at which a new cluster begins if this node proposes it: see `InitialMember`. */
  readonly firstIndex: number;
  /**
   * The store id that this node's cluster has on record for the peer that receives this identity:
   * '' for a member whose store was never seen, undefined if that peer is not a member.
   */
  readonly listenerStoreId: string | undefined;
}

/** The memory that a node may use for the replicated state, in bytes. */
export interface StateBudget {
  /** The budget within the JavaScript heap. */
  readonly heapBytes: number;
  /** The budget for heap and off-heap memory together. */
  readonly totalBytes: number;
}

/**
 * The log entries that a node was configured to skip, as the tokens of its option `skipEntries`.
 */
export interface SkipIdentity {
  readonly given: readonly string[];
  /** The tokens in `given` whose entries the node's snapshot does not cover yet. */
  readonly pending: readonly string[];
}

/** What a node announces about itself when a connection opens. */
export interface PeerIdentity extends Credentials {
  readonly id: NodeId;
  /** The cluster's name, set by the operator. Both ends must have the same. */
  readonly clusterName: string;
  /** The cluster's id; '' until the node knows it. Nodes with different ids reject each other. */
  readonly clusterId: string;
  readonly storeId: string;
  /** The `host:port` at which this node can be reached. */
  readonly address: string;
  /**
   * The initial members, as a sorted list of `id=address`. Bootstrapping nodes compare it to detect
   * that they were given different lists.
   */
  readonly foundingPeers: string;
  /**
   * The settings that all replicas must share, one `name=value` a line: see
   * `StateMachine.configuration`.
   */
  readonly configuration: string;
  /** The bootstrap record (the metadata of the cluster's first snapshot), if this node has it. */
  readonly founding: SnapshotMeta | undefined;
  readonly release: ReleaseIdentity;
  readonly start: StartIdentity;
  /** The node's memory for the replicated state. Absent if it has no limit. */
  readonly stateBudget?: StateBudget | undefined;
  /** A lower budget in the heap, which holds only while this process runs with a full one. */
  readonly heapCapBytes?: number | undefined;
  /** The sender's wall clock, in ms since 1970. Only a node that counts downtime sends it. */
  readonly date?: number | undefined;
  /** The log entries that the node is configured to skip; absent if there are none. */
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
   * leadership, then query the state machine's leader side. `membership`: change the members.
   * `transfer`: transfer the leadership.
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

/**
 * The hash of a replica's state at the log index of a comparison, which `mark` identifies. If the
 * hash could not be computed, `problem` holds the reason.
 */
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
 * The response to a query about a replica's state at the log index of a comparison. If there is no
 * result, `problem` holds the reason. It is sent only to the member that asked.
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
 * Finds a successor for a leader whose state is suspect (see `StateMachine.isSuspect`). The leader
 * sends it to ask for a voter that has applied `index` and is not suspect. Such a voter responds
 * with `isOffer` set. No state is suspect below cluster level 4. From level 5 on, a follower sends
 * it to the leader: see `StateRepair`.
 */
export interface ReliefMessage {
  readonly type: 'relief';
  readonly from: NodeId;
  readonly to: NodeId;
  readonly index: LogIndex;
  readonly isOffer: boolean;
}

/** A busy node sends this to all peers, several times a second. */
export interface BusyMessage {
  readonly type: 'busy';
  readonly from: NodeId;
  readonly to: NodeId;
  /** How long an iteration of the sender's event loop takes. */
  readonly iterationMs: number;
}

export type PeerMessage =
  | Message
  | ForwardRequest
  | ForwardResponse
  | StateHash
  | StateDetail
  | ReliefMessage
  | BusyMessage;

export interface TransportHandlers {
  /** Returns this node's identity, as sent to the peer `listener`. Called for every connection. */
  identity(listener?: NodeId): PeerIdentity;
  /**
   * Returns the members against which peers' certificates are checked. Absent if nodes need no
   * certificates.
   */
  members?(): MembersOnRecord;
  /** Checks a peer by its hello. Returns the reason to reject it, or undefined. */
  admit(peer: PeerIdentity): string | undefined;
  /**
   * Called when a handshake with the peer has completed, whichever side dialed. Also called after
   * `peerLost` if messages were lost but the connection survived.
   */
  peerSeen(peer: PeerIdentity): void;
  /**
   * Delivers a message. Messages from one sender on one stream arrive in order. `peer` is the
   * sender's identity, as verified in the handshake.
   */
  message(message: PeerMessage, peer: PeerIdentity): void;
  /**
   * Called when part of a large message has arrived. This shows that the peer is alive, but is not
   * an acknowledgement.
   */
  arriving?(peer: PeerIdentity): void;
  /** Returns the time that a response may take in addition, because processes are busy. */
  slackMs?(): number;
  /** Reports the size of a message that was sent to a peer or received from it. */
  transferred?(direction: 'sentBytes' | 'receivedBytes', peer: NodeId, bytes: number): void;
  /**
   * Called when messages in flight to this peer may have been lost. The peer counts as disconnected
   * until `peerSeen` is called again.
   *
   * A transport must report a dead outbound connection within a bounded time, even if the
   * connection is idle. Otherwise the peer could not return with a new store: it is rejected as
   * long as its id counts as connected.
   */
  peerLost(id: NodeId): void;
  /**
   * Chooses between two running processes that use copies of one store, since only one may be
   * connected. Returns true to keep `present`, which connected first. All nodes should make the
   * same choice.
   */
  staysConnected(present: PeerIdentity, newcomer: PeerIdentity): boolean;
  /**
   * The last check of a handshake, made once no other process is known to run on the peer's store.
   * Returns a rejection if that store may be an older copy, which lacks writes that the peer has
   * acknowledged.
   */
  refuseStore(peer: PeerIdentity): Rejection | undefined;
  /**
   * Called when a peer has rejected this node. The transport has logged the reason, and retries.
   */
  refused(rejection: Rejection): void;
  /** Logs one line, such as the reason for a rejected or broken connection. */
  notice(line: string): void;
}

/**
 * Sends messages to other nodes. Messages may be lost, delayed, duplicated or reordered, but never
 * altered. Log entries, forwarded commands and snapshot chunks have a connection of their own, so
 * that heartbeats never wait behind them.
 */
export interface Transport {
  /**
   * Opens the port before `start`, so that a node serves HTTP while its store is still opening.
   * Until `start`, peers and clients are rejected, and retry later. Without this method, nothing is
   * served before `start`.
   */
  listenEarly?(): void;
  /** Throws `invalid-argument` if peers will reject this node until its certificate is renewed. */
  checkCertificate?(): void;
  /** Begins to listen; rejects with `address-in-use` or a similar error. */
  start(handlers: TransportHandlers): Promise<void>;
  /**
   * Sets the peers to connect to, and their addresses. An entry for this node itself is ignored.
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
  /** Whether the bulk connection to this peer has capacity for another snapshot chunk. */
  snapshotReady(id: NodeId): boolean;
  close(): Promise<void>;
}
