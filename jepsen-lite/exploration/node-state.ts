/**
 * One node between two steps: its core, its disk, its pending writes, and the messages that wait
 * for those writes.
 */
import { Raft } from '../../src/raft/index.ts';
import type {
  Entry,
  LogIndex,
  Membership,
  Message,
  NodeId,
  PersistRequest,
  PersistToken,
  RaftOptions,
  RecoveredState,
  SnapshotMeta,
  Term,
  TermRun,
} from '../../src/raft/index.ts';
import { copyOf, type OpenRaft } from './core-copy.ts';

export interface Disk {
  readonly term: Term;
  readonly votedFor: NodeId | undefined;
  readonly snapshot: SnapshotMeta;
  /** The log entries. They may overlap the snapshot until the log is compacted. */
  readonly entries: readonly Entry[];
}

/**
 * Messages that are sent once the write with the token `after`, and all earlier writes, are
 * durable.
 */
interface Held {
  readonly after: PersistToken;
  readonly messages: readonly Message[];
}

export interface NodeState {
  readonly raft: OpenRaft;
  readonly disk: Disk;
  /** Pending writes, oldest first. */
  readonly writes: readonly PersistRequest[];
  readonly held: readonly Held[];
}

/** A mutable copy of a `NodeState`, for one step to change. */
export interface NodeDraft {
  raft: OpenRaft;
  disk: Disk;
  writes: PersistRequest[];
  held: Held[];
}

export function draftOf({ raft, disk, writes, held }: NodeState): NodeDraft {
  return { raft: copyOf(raft), disk, writes: [...writes], held: [...held] };
}

export function startedOn(disk: Disk, options: RaftOptions): NodeDraft {
  return { raft: new Raft(options, recovered(disk)) as OpenRaft, disk, writes: [], held: [] };
}

export function emptyDisk(membership: Membership): Disk {
  const snapshot = { index: 0, term: 0, time: 0, membership } as SnapshotMeta;
  return { term: 0 as Term, votedFor: undefined, snapshot, entries: [] };
}

function recovered({ term, votedFor, snapshot, entries }: Disk): RecoveredState {
  const last = entries.at(-1) ?? snapshot;
  const termRuns: TermRun[] = [];
  for (const entry of entries) {
    if (termRuns.at(-1)?.term !== entry.term) {
      termRuns.push({ first: entry.index, term: entry.term });
    }
  }
  return {
    metadata: { term, votedFor },
    snapshot,
    termRuns,
    lastIndex: last.index,
    lastTime: last.time,
    firstIndex: entries[0]?.index ?? ((last.index + 1) as LogIndex),
    membershipEntries: entries.filter(
      ({ type, index }) => type === 'membership' && index > snapshot.index,
    ),
  };
}

/** The disk after a write. */
export function written(disk: Disk, write: PersistRequest): Disk {
  const { metadata, truncateFrom = Infinity, compactThrough = 0, entries } = write;
  const kept = disk.entries.filter(({ index }) => index < truncateFrom && index > compactThrough);
  return {
    term: metadata === undefined ? disk.term : metadata.term,
    votedFor: metadata === undefined ? disk.votedFor : metadata.votedFor,
    snapshot: disk.snapshot,
    entries: [...kept, ...entries],
  };
}

/**
 * Returns the disk with a newer snapshot. The log is discarded unless it holds the snapshot's last
 * entry.
 */
export function withSnapshot(disk: Disk, snapshot: SnapshotMeta): Disk {
  const isHeld = disk.entries.some(
    ({ index, term }) => index === snapshot.index && term === snapshot.term,
  );
  return { ...disk, snapshot, entries: isHeld ? disk.entries : [] };
}
