/** The part of a node's state that the invariants check. */
import { decodeMembership, type Membership } from '../../src/raft/index.ts';
import type { NodeId, Role } from '../../src/raft/index.ts';
import type { LeaderReads } from '../../src/raft/roles.ts';
import type { Disk, NodeState } from './node-state.ts';

export interface NodeView {
  readonly id: NodeId;
  readonly role: Role;
  readonly term: number;
  readonly commit: number;
  /** The target of this node's leadership transfer, if one is in progress. */
  readonly transferTo: NodeId | undefined;
  /** The last entry that the core considers durable. */
  readonly durable: number;
  /** The active membership. */
  readonly membership: Membership;
  /** The newest membership on the disk. */
  readonly storedMembership: Membership;
  /** The number of reads that wait for a quorum to confirm this node's leadership. */
  readonly openReads: number;
  /**
   * The term of each log entry by index; undefined if compacted. Index 0 precedes the first entry.
   */
  readonly terms: readonly (number | undefined)[];
  /** The index up to which a read may be served under the lease; undefined without one. */
  readonly leaseIndex: number | undefined;
  readonly disk: {
    /** The last index in the snapshot. */
    readonly snapshot: number;
    readonly term: number;
    readonly votedFor: NodeId | undefined;
    readonly terms: readonly (number | undefined)[];
  };
  /** The number of pending writes. */
  readonly writes: number;
}

export function viewOf({ raft, disk, writes }: NodeState): NodeView {
  const terms = Array.from({ length: raft.lastIndex + 1 }, (_, i) => raft.termAt(i as never));
  const { snapshot, entries, term, votedFor } = disk;
  const stored: (number | undefined)[] = [];
  for (const entry of [snapshot, ...entries]) stored[entry.index] = entry.term;
  const { id, persistedIndex } = raft.status();
  const { role } = raft.$core;
  const servesLeases = raft.$core.options.isRestarted === true;
  return {
    id,
    role: raft.role,
    term: raft.term,
    commit: raft.commitIndex,
    transferTo: raft.transferTo,
    leaseIndex: servesLeases ? raft.leaseReadIndex() : undefined,
    durable: persistedIndex,
    membership: raft.membership,
    openReads: role.type === 'leader' ? openReadsOf(role.reads) : 0,
    storedMembership: membershipOn(disk),
    terms,
    disk: { snapshot: snapshot.index, term, votedFor, terms: stored },
    writes: writes.length,
  };
}

function openReadsOf({ early, fresh, batches }: LeaderReads): number {
  return early.length + fresh.length + batches.length;
}

function membershipOn({ entries, snapshot }: Disk): Membership {
  const newest = entries.findLast(({ type }) => type === 'membership');
  return newest !== undefined && newest.index > snapshot.index
    ? decodeMembership(newest.data)
    : snapshot.membership;
}

/** Whether the entry is on the node's disk, or in its snapshot. */
export function holdsDurably({ disk }: NodeView, index: number, term: number | undefined): boolean {
  return index < disk.snapshot || disk.terms[index] === term;
}
