/** The types of the consensus core: its inputs, its outputs and its durable state. */
import type { Brand } from '../base/index.ts';

export type Term = Brand<number, 'Term'>;
/** Position in the log, from 1; 0 is "before the first entry". */
export type LogIndex = Brand<number, 'LogIndex'>;
export type NodeId = Brand<string, 'NodeId'>;
/** Identifies one durable write. Tokens are consecutive, and writes complete in token order. */
export type PersistToken = Brand<number, 'PersistToken'>;

/**
 * - `command`: bytes for the state machine.
 * - `noop`: the entry a new leader appends so that its term can commit (paper section 8). With data
 *   it can also mark a position in the log: see `Raft.mark`.
 * - `membership`: an encoded `Membership`, active as soon as it is in the log (section 6).
 */
export type EntryType = 'command' | 'noop' | 'membership';

export interface Entry {
  readonly index: LogIndex;
  readonly term: Term;
  /** Cluster time in ms, stamped by the leader; never below that of the entry before it. */
  readonly time: number;
  readonly type: EntryType;
  /**
   * The payload. Encoding the entry replaces it with a view into the encoded record, so that the
   * original buffer can be freed.
   */
  data: Uint8Array;
  /**
   * The same view as `data` once the entry codec has encoded the entry. The encoded record, with
   * its checksum, is then reused for both sending and storing. If this differs from `data`, as in a
   * copy of the entry with another payload, the entry still has to be encoded. The core never reads
   * this field.
   */
  recorded: Uint8Array | undefined;
}

/** One node of the cluster, as recorded in the membership. */
export interface Member {
  /**
   * The `host:port` at which peers and clients reach the member. The core does not interpret it.
   */
  readonly address: string;
  /**
   * The id of the member's log store; '' until known. A node whose actual store id differs has lost
   * its disk.
   */
  readonly storeId: string;
  /**
   * Whether the member's store is about to be replaced. Even if promotable, the member stays a
   * learner until it has a new store.
   */
  readonly standsDown?: boolean;
}

/**
 * The voters and learners (paper section 6). `outgoing` is empty except during joint consensus,
 * when every decision needs a majority of `voters` and another of `outgoing`. Lists are sorted and
 * without duplicates. A node may be in `learners` and `outgoing` at once: it stops voting when the
 * joint phase ends.
 */
export interface Membership {
  /** The cluster's id, which never changes. */
  readonly clusterId: string;
  readonly voters: readonly NodeId[];
  readonly outgoing: readonly NodeId[];
  readonly learners: readonly NodeId[];
  /** Learners that the leader promotes automatically once they catch up. A subset of `learners`. */
  readonly promotable: readonly NodeId[];
  /** Every node in the lists above, and no others. */
  readonly members: Readonly<Record<NodeId, Member>>;
  /** The cluster's level, or version. Never decreases. Absent: level 1. */
  readonly level?: number;
  /** The active version of the state machine. Never decreases. Absent: 1. */
  readonly machineVersion?: number;
  /**
   * The election timeout of all members, in whole ms. Leases depend on it. Absent: each node has
   * its own, as at levels 1 and 2.
   */
  readonly electionTimeoutMs?: number;
}

/** A membership as the log has it. Raft only carries the seal to every later leader. */
export interface LoggedMembership extends Membership {
  /** Absent: none has been set. */
  readonly seal?: Seal;
}

/**
 * - `closed`: a final backup may exist, which one more write would make incomplete.
 * - `open`: no backup looks as if it had all writes.
 */
export type Seal = 'open' | 'closed';

/** The state that must survive a crash besides the log. */
export interface Metadata {
  readonly term: Term;
  readonly votedFor: NodeId | undefined;
}

/**
 * The position of a snapshot in the log. The snapshot at index 0 contains only the initial
 * membership.
 */
export interface SnapshotMeta {
  readonly index: LogIndex;
  readonly term: Term;
  /** Cluster time of the entry at `index`. */
  readonly time: number;
  /** The membership that is active at `index`. */
  readonly membership: Membership;
}

/** The entries from `first` on, until the next run, have this term. */
export interface TermRun {
  readonly first: LogIndex;
  readonly term: Term;
}

/** What a node has recovered from its log store. */
export interface RecoveredState {
  readonly metadata: Metadata;
  readonly snapshot: SnapshotMeta | undefined;
  /** Runs of equal terms over all stored entries, oldest first. They may precede the snapshot. */
  readonly termRuns: readonly TermRun[];
  /** The last entry's index, or the snapshot's when there is none. */
  readonly lastIndex: LogIndex;
  /** The last entry's cluster time, or the snapshot's. */
  readonly lastTime: number;
  /** First index still in the store; `lastIndex + 1` when it holds no entry. */
  readonly firstIndex: LogIndex;
  /** The stored membership entries, oldest first. Those that the snapshot covers are ignored. */
  readonly membershipEntries: readonly Entry[];
}

interface MessageBase {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: Term;
}

/**
 * Asks whether the sender could win an election, without disrupting a leader (thesis 9.6). `term`
 * is the term that the sender would start: its own plus one.
 */
export interface PreVoteRequest extends MessageBase {
  readonly type: 'preVoteRequest';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /** The sender is still applying its log, so another node should lead if it can. Absent: false. */
  readonly behind?: boolean;
}
/** `term` is the requested term if the pre-vote is granted, otherwise the voter's own. */
export interface PreVoteResponse extends MessageBase {
  readonly type: 'preVoteResponse';
  readonly granted: boolean;
}
/** RequestVote (paper section 5.2). */
export interface VoteRequest extends MessageBase {
  readonly type: 'voteRequest';
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /** Set by the target of a leadership transfer: voters then ignore that there is a live leader. */
  readonly transfer: boolean;
}
export interface VoteResponse extends MessageBase {
  readonly type: 'voteResponse';
  readonly granted: boolean;
}
/**
 * AppendEntries (section 5.3). `round` is the leader's current heartbeat round, which the response
 * echoes. So the leader knows that the follower responded after that round began, as ReadIndex and
 * leases require. Any response also counts for check-quorum.
 */
export interface AppendRequest extends MessageBase {
  readonly type: 'appendRequest';
  readonly round: number;
  readonly prevIndex: LogIndex;
  readonly prevTerm: Term;
  readonly commit: LogIndex;
  readonly entries: readonly Entry[];
  /**
   * Whether the message may be deferred for a few ms, and replaced by the next append. Set if it
   * only carries a new `commit` to a follower that reported `unobserved`. Not transmitted.
   */
  readonly mayWait?: boolean;
}
export interface AppendResponse extends MessageBase {
  readonly type: 'appendResponse';
  readonly round: number;
  /** The `prevIndex` of the request. */
  readonly prevIndex: LogIndex;
  /**
   * `accepted`: the follower's log is durable and equals the leader's up to `matchIndex`.
   * `rejected`: `hintIndex` is the last index that may still match, and `hintTerm` is the
   * follower's term at that index (fast backtracking, section 5.3).
   */
  readonly result:
    | { readonly type: 'accepted'; readonly matchIndex: LogIndex }
    | { readonly type: 'rejected'; readonly hintIndex: LogIndex; readonly hintTerm: Term };
  /** The sender's applied index. Absent: unknown. */
  readonly applied?: LogIndex;
  /**
   * Whether no watch or call on the sender waits for commits, so that the leader may delay a new
   * commit index. Only transmitted together with `applied`.
   */
  readonly unobserved?: boolean;
}
/** Keeps followers from campaigning, and carries `round`, while there is nothing to append. */
export interface HeartbeatRequest extends MessageBase {
  readonly type: 'heartbeatRequest';
  readonly round: number;
  /** The leader's commit index, capped at this follower's match index. */
  readonly commit: LogIndex;
  /**
   * Whether the message may be deferred for a few ms, and replaced by the next heartbeat. Set if
   * the followers that get this round at once already form a quorum. Not transmitted.
   */
  readonly mayWait?: boolean;
}
export interface HeartbeatResponse extends MessageBase {
  readonly type: 'heartbeatResponse';
  readonly round: number;
  /** The sender's applied index, as in `AppendResponse`. */
  readonly applied?: LogIndex;
}
/** InstallSnapshot (section 7), one chunk. Chunks of one snapshot go in order. */
export interface SnapshotChunkRequest extends MessageBase {
  readonly type: 'snapshotChunkRequest';
  readonly snapshot: SnapshotMeta;
  readonly offset: number;
  readonly data: Uint8Array;
  readonly last: boolean;
}
export interface SnapshotChunkResponse extends MessageBase {
  readonly type: 'snapshotChunkResponse';
  readonly snapshotIndex: LogIndex;
  /** The offset to resume at. A receiver that has part of this snapshot asks for the rest. */
  readonly nextOffset: number;
  /** The snapshot, or a newer one, is durable and in use on the receiver. */
  readonly installed: boolean;
}
/** Asks the target of a leadership transfer to campaign at once (thesis 3.10). */
export interface TimeoutNowRequest extends MessageBase {
  readonly type: 'timeoutNowRequest';
  /**
   * Whether the leader tracks the applied indexes of its followers. If so, the target campaigns
   * even if it lags. Absent: false.
   */
  readonly informed?: boolean;
}
/**
 * A follower asks for a read index (thesis 6.4). `context` is chosen by the follower and returned.
 */
export interface ReadIndexRequest extends MessageBase {
  readonly type: 'readIndexRequest';
  readonly context: number;
}
export interface ReadIndexResponse extends MessageBase {
  readonly type: 'readIndexResponse';
  readonly context: number;
  /** The read index, or undefined if the read was rejected: retry later, or on another node. */
  readonly index: LogIndex | undefined;
}

export type Message =
  | PreVoteRequest
  | PreVoteResponse
  | VoteRequest
  | VoteResponse
  | AppendRequest
  | AppendResponse
  | HeartbeatRequest
  | HeartbeatResponse
  | SnapshotChunkRequest
  | SnapshotChunkResponse
  | TimeoutNowRequest
  | ReadIndexRequest
  | ReadIndexResponse;

export type Role = 'follower' | 'preCandidate' | 'candidate' | 'leader';

/**
 * One atomic durable write. Order inside: metadata, truncate, append, compact.
 * Several may be outstanding; they must complete in the order of their tokens.
 */
export interface PersistRequest {
  readonly token: PersistToken;
  readonly metadata: Metadata | undefined;
  /** Drop this index and all after it. */
  readonly truncateFrom: LogIndex | undefined;
  readonly entries: readonly Entry[];
  /** Drop this index and all before it. */
  readonly compactThrough: LogIndex | undefined;
}

/** A request for entries from the store. `Raft.entriesFetched` completes it. */
export interface FetchRequest {
  /** What needs the entries: the state machine, or a follower that is far behind. */
  readonly purpose: { readonly type: 'apply' } | { readonly type: 'follower'; readonly id: NodeId };
  readonly from: LogIndex;
  /** The last index to fetch, inclusive. */
  readonly through: LogIndex;
  readonly maxBytes: number;
}

/** Asks the node to send a snapshot from `offset` on. The follower has the bytes before it. */
export interface SnapshotReadRequest {
  readonly to: NodeId;
  readonly term: Term;
  readonly snapshot: SnapshotMeta;
  readonly offset: number;
}

export type ReadResult =
  /** The read may be served once everything up to `index` is applied. */
  | { readonly type: 'ready'; readonly context: number; readonly index: LogIndex }
  /** The read will never be confirmed under this context: retry it. */
  | { readonly type: 'refused'; readonly context: number };

export type RaftEvent =
  | { readonly type: 'roleChanged'; readonly role: Role; readonly term: Term }
  | { readonly type: 'leaderChanged'; readonly leader: NodeId | undefined; readonly term: Term }
  /**
   * Emitted when a membership entry is appended, since it takes effect before it is committed. Also
   * emitted when a truncation removes such an entry, and when a snapshot is installed.
   */
  | {
      readonly type: 'membershipChanged';
      readonly membership: Membership;
      readonly index: LogIndex;
    }
  | { readonly type: 'transferEnded'; readonly to: NodeId; readonly completed: boolean };

/**
 * What the node must do after an input. The names give the order: `sendNow` is sent at once, and
 * `persist` is written. `sendAfterPersist` is sent only when every write issued so far, this one
 * included, is durable. `restore` comes before `committed`.
 */
export interface Output {
  readonly sendNow: readonly Message[];
  readonly persist: PersistRequest | undefined;
  readonly sendAfterPersist: readonly Message[];
  /** Replace the state machine's state with this (already durable) snapshot. */
  readonly restore: SnapshotMeta | undefined;
  /**
   * Entries to apply, in order and each exactly once. They are durable on this node and on a
   * majority.
   */
  readonly committed: readonly Entry[];
  readonly reads: readonly ReadResult[];
  readonly fetch: readonly FetchRequest[];
  readonly snapshotReads: readonly SnapshotReadRequest[];
  /** Received snapshot chunks. Write each to the store, then call `Raft.snapshotChunkStaged`. */
  readonly snapshotChunks: readonly SnapshotChunkRequest[];
  readonly events: readonly RaftEvent[];
}

export type ProposeResult =
  /**
   * The first `count` commands were appended from `firstIndex` on. The rest would exceed the limit
   * for uncommitted commands.
   */
  | {
      readonly type: 'appended';
      readonly firstIndex: LogIndex;
      readonly term: Term;
      readonly count: number;
    }
  | {
      readonly type: 'refused';
      readonly reason: 'notLeader' | 'transferring' | 'uncommittedLimit';
    };

/** The membership to reach. New voters must be learners that have caught up. */
export interface MembershipTarget {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  readonly promotable: readonly NodeId[];
  readonly members: Readonly<Record<NodeId, Member>>;
  /** The new cluster level. Ignored unless it is above the current one. */
  readonly level?: number;
  /** The new version of the state machine. Ignored unless it is above the current one. */
  readonly machineVersion?: number;
  /** The new election timeout of the cluster. Absent: the timeout is unchanged. */
  readonly electionTimeoutMs?: number;
  /** Absent: the seal is unchanged. */
  readonly seal?: Seal;
}

export type MembershipResult =
  | { readonly type: 'appended'; readonly index: LogIndex; readonly term: Term }
  | {
      readonly type: 'refused';
      readonly reason:
        | 'notLeader'
        /**
         * An earlier change, or the leader's first entry of this term, is not committed yet (Ongaro
         * 2015).
         */
        | 'changeInProgress'
        | 'transferring'
        | 'noVoters'
        /** A new voter is not a learner that has caught up. */
        | 'notCaughtUp'
        | 'invalid'
        | 'unchanged';
    };

export type TransferResult =
  | { readonly type: 'started' }
  | {
      readonly type: 'refused';
      readonly reason: 'notLeader' | 'notVoter' | 'transferring' | 'self';
    };
