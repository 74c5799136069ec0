/** Types for comparing the data of all replicas, and for repairing a replica that differs. */

import type { StateDifference } from '../../base/index.ts';
import type { CallOptions, Duration } from './common.ts';

/** The progress of a verification. */
export interface VerifyProgress {
  /** The current step: waiting for the hash tree lock, hashing, or comparing trees that differ. */
  readonly step: 'locking' | 'hashing' | 'comparing';
  /** `ready` counts the members whose tree is ready, and `members` counts all members. */
  readonly ready: number;
  readonly members: number;
}

/** Options of `verify`. */
export interface VerifyOptions {
  /**
   * Skip the full rehash, and compare the hash trees that members have updated incrementally, if
   * they have one. By default each member rehashes all its data, which also detects data that
   * changed without a write.
   */
  readonly quick?: boolean;
  /**
   * Maximum time to wait for the members; one minute by default. Slower members are reported as
   * `behind`.
   */
  readonly timeout?: Duration;
  /** Maximum number of differences to list for each member; 100 by default. */
  readonly maxDifferences?: number;
  /**
   * Also read the values of differing keys and state machine entries. By default only revisions are
   * read.
   */
  readonly values?: boolean;
  /** The id of the member whose state counts as correct, instead of the majority's. */
  readonly from?: string;
  readonly onProgress?: (progress: VerifyProgress) => void;
  readonly signal?: AbortSignal;
}

/** A key's record on one replica. */
export interface ReplicaRecord {
  /** The revision of the key's last write. */
  readonly modRevision: number;
  /** The key's value; absent unless `verify` was called with `values: true`. */
  readonly value?: Uint8Array;
}

/** A key in which a replica differs. */
export interface ReplicaDifference {
  /**
   * The key as text. Bytes that are not valid UTF-8 appear as U+FFFD; `keyBytes` has the exact key.
   */
  readonly key: string;
  readonly keyBytes: Uint8Array;
  /** Text to show to users: the key, or a description of a reserved key. */
  readonly name: string;
  /**
   * The difference as seen from this member: it lacks the key, has a key that it should not have,
   * or has other contents.
   */
  readonly kind: 'missing' | 'extra' | 'different';
  /**
   * The key's record on the member that this one is compared with (`Verification.reference`).
   * Absent if that member lacks the key or cannot respond, for the registry's reserved keys, and
   * after the first 100 differences.
   */
  readonly expected?: ReplicaRecord;
  /**
   * The key's record on the differing member. Absent if that member lacks the key or cannot
   * respond, for reserved keys, and after the first 100 differences.
   */
  readonly found?: ReplicaRecord;
}

/** The result of a verification for one member. */
export interface VerifiedMember {
  readonly id: string;
  /**
   * - `equal`: its data matches the majority's, that of the member `from`, or that of all members
   *   that could be compared.
   * - `diverged`: its data differs. Without a majority or `from` no replica counts as correct, and
   *   all compared members are `diverged`.
   * - `behind`: it did not reach the log index in time, or cannot report its state at that index.
   * - `unreachable`: it could not be contacted.
   */
  readonly state: 'equal' | 'diverged' | 'unreachable' | 'behind';
  /** The root hash of all the member's data; undefined when the member could not be compared. */
  readonly root: string | undefined;
  readonly revision: number | undefined;
  /**
   * The first keys in which the member differs from the majority, or without a majority, from the
   * member `reference`.
   */
  readonly differences: readonly ReplicaDifference[];
  /** Number of keys that differ, counted up to 10,000. */
  readonly differing: number;
  /** Whether there are more differences than `differences` contains. */
  readonly more: boolean;
  /**
   * The state machines that the member does not serve, since clients have got other results than it
   * computed; absent if there are none.
   */
  readonly unserved?: readonly string[];
  /**
   * Text for users that explains the member's `state`, such as why it is unreachable; may be ''.
   */
  readonly note: string;
}

/** The entries in which user-defined state machines differ between replicas. */
export interface MachineDifferences {
  /**
   * At most 100 differences. Property names have the machine's name as a prefix: `orders.asks` is
   * the property `asks` of the machine `orders`.
   */
  readonly differences: readonly StateDifference[];
  /** Whether the state machines differ in more entries than `differences` lists. */
  readonly hasMore: boolean;
  /** Why `differences` may be incomplete, as text to show to users; otherwise ''. */
  readonly note: string;
}

/** The result of `verify`. */
export interface Verification {
  /** The log index and the revision at which the replicas were compared. */
  readonly index: number;
  readonly revision: number;
  /** Number of keys compared, including reserved keys and sessions. */
  readonly keys: number;
  readonly members: readonly VerifiedMember[];
  /** Whether any two replicas differ. */
  readonly diverged: boolean;
  /**
   * Whether more than half of all voters have the same data. Without such a majority it is unknown
   * which replica is wrong.
   */
  readonly majority: boolean;
  /**
   * Id of the member with which the other members are compared. It belongs to the group of equal
   * members that has the most voters, or it is the member `from`.
   */
  readonly reference: string;
  /**
   * The entries in which user-defined state machines differ between replicas; absent if none do.
   */
  readonly machines?: MachineDifferences;
}

/** Calls for operators that check and repair replicas. */
export interface ReplicaCare {
  /**
   * Compares all replicas at one log index, while writes continue. The result lists which members
   * differ from the majority, and in which keys. The call holds the hash tree lock while it runs.
   * Rejects with `locked` if another comparison holds that lock until the timeout.
   *
   * @example
   * const { diverged, members } = await client.verify();
   */
  verify(options?: VerifyOptions): Promise<Verification>;
  /**
   * Takes a member out of service without stopping it. The member rejects clients with
   * `quarantined`, transfers its leadership and does not campaign, but still receives the log and
   * votes. The quarantine ends with `endQuarantine`, with `reinstall`, or when the member's process
   * exits.
   */
  quarantine(id: string, options?: CallOptions): Promise<void>;
  endQuarantine(id: string, options?: CallOptions): Promise<void>;
  /**
   * Wipes a member's data and resyncs it from the leader. Resolves when the member participates as
   * before. `timeout` is one minute by default. A voter is first demoted to a learner, so that no
   * acknowledged write depends on it. Rejects with `membership-refused` while another voter is
   * unreachable or another member is being reinstalled.
   */
  reinstall(id: string, options?: CallOptions): Promise<void>;
}
