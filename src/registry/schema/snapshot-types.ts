/** The types for programs that read snapshots but do not otherwise need the state machine. */
import type { ByteString, KeyRecord, LeaseId, Revision } from './basics.ts';
import type { LoginMethod, Role } from './rights-types.ts';
import type { RegistryCommand } from './types.ts';

/** What a snapshot contains, in numbers. */
export interface SnapshotSummary {
  readonly revision: number;
  /** The oldest revision that can be read. */
  readonly compactRevision: number;
  /** Cluster time in ms. */
  readonly time: number;
  /** The number of client keys. The registry's own records are not counted. */
  readonly keys: number;
  readonly sessions: number;
}

export interface RegistrySeed {
  /** The counts of the new cluster's initial state, not of the snapshot that it was made from. */
  readonly summary: SnapshotSummary;
  /** Yields the initial state, encoded as a snapshot. Each call starts from the beginning. */
  chunks(): IterableIterator<Uint8Array>;
}

/** A fully read snapshot, from which a seed (the initial state of a new cluster) can be made. */
export interface ReadSnapshot {
  /**
   * Makes the seed; to be called once. `index` is the log index at which the snapshot was taken,
   * `raiseBy` is added to its revision. The same arguments give the same bytes.
   *
   * @throws RangeError when the raised revision would be above 2^53 - 1
   */
  seed(index: number, raiseBy: number): RegistrySeed;
}

/** Data imported from another system, as the initial state of a cluster. */
export interface ImportedState {
  readonly revision: Revision;
  /** The keys, in any order. */
  readonly keys: readonly ImportedKey[];
  readonly leases: readonly ImportedLease[];
  /** The roles, without the built-in role `root`. */
  readonly roles: readonly ImportedRole[];
  readonly users: readonly ImportedUser[];
  /**
   * To enable authentication, the value for `RightsRecords.secret`. Undefined leaves it disabled.
   */
  readonly closedWith: Uint8Array | undefined;
}

export interface ImportedKey extends Pick<
  KeyRecord,
  'key' | 'value' | 'createRevision' | 'modRevision' | 'version'
> {
  readonly lease: LeaseId | undefined;
}

export type ImportedLease = Extract<RegistryCommand, { readonly type: 'openLease' }>;

export type ImportedRole = Pick<Role, 'name' | 'grants'>;

export interface ImportedUser {
  readonly name: ByteString;
  /** The names of the user's roles. */
  readonly roles: readonly ByteString[];
  readonly logins: readonly LoginMethod[];
}
