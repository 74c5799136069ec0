import type { RecoveredLog, WriteBatch } from '../../src/log-store/index.ts';
import { decodeMembership } from '../../src/raft/index.ts';
import type { Entry, Membership, SnapshotMeta } from '../../src/raft/index.ts';
import type { StoreObserver } from '../simulation/observed-store.ts';

export interface LoggedMembership {
  readonly index: number;
  readonly membership: Membership;
}

/** What the checks know of the store of one process. */
export class StoreView implements StoreObserver {
  storeId = '';
  /** The last log index that is durable. */
  lastIndex = 0;
  /** The last log index that the node has asked the store to write. */
  askedIndex = 0;
  /** The snapshot's membership, and those in the log after it. */
  memberships: LoggedMembership[] = [];
  /** The index of the snapshot that was opened last. */
  readIndex = 0;
  /**
   * Whether the node may be the leader. It is set at each leader change, and cleared once the node
   * is seen not to lead.
   */
  mayLead = false;

  opened({ storeId, lastIndex, snapshot, membershipEntries }: RecoveredLog): void {
    this.storeId = storeId;
    this.lastIndex = this.askedIndex = lastIndex;
    this.memberships = [...(snapshot ? [snapshot] : []), ...membershipsIn(membershipEntries)];
  }

  asked({ entries = [] }: WriteBatch): void {
    const [first] = entries;
    if (first === undefined) return;
    this.askedIndex = entries.at(-1)!.index;
    const kept = this.memberships.filter(({ index }) => index < first.index);
    this.memberships = [...kept, ...membershipsIn(entries.filter(isMembership))];
  }

  durable({ entries }: WriteBatch): void {
    this.lastIndex = entries?.at(-1)?.index ?? this.lastIndex;
  }

  saved(meta: SnapshotMeta): void {
    this.lastIndex = Math.max(this.lastIndex, meta.index);
    this.memberships = [meta, ...this.memberships.filter(({ index }) => index > meta.index)];
  }

  reading({ index }: SnapshotMeta): void {
    this.readIndex = index;
  }

  failed(): void {}

  emptied(): void {
    this.storeId = '';
    this.lastIndex = this.askedIndex = 0;
    this.memberships = [];
  }
}

function isMembership({ type }: Entry): boolean {
  return type === 'membership';
}

function membershipsIn(entries: readonly Pick<Entry, 'index' | 'data'>[]): LoggedMembership[] {
  return entries.map(({ index, data }) => ({ index, membership: decodeMembership(data) }));
}
