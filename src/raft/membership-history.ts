/**
 * The memberships in the log, each valid from its own index on. The newest one is active, committed
 * or not; a truncation restores the previous one (section 6).
 */
import { invariant } from '../base/index.ts';
import { NO_INDEX } from './entry.ts';
import { decodeMembership } from './membership-codec.ts';
import { emptyMembership } from './membership.ts';
import type { LogIndex, Membership, RecoveredState, SnapshotMeta } from './types.ts';

interface MembershipAt {
  readonly index: LogIndex;
  readonly membership: Membership;
}

export class MembershipHistory {
  /** The memberships, each with its log index. Invariant: never empty, and ascending by index. */
  #known: MembershipAt[];

  constructor(recovered: RecoveredState) {
    const { snapshot } = recovered;
    this.#known = [
      {
        index: snapshot?.index ?? NO_INDEX,
        membership: snapshot?.membership ?? emptyMembership,
      },
    ];
    for (const entry of recovered.membershipEntries) {
      if (entry.index > this.index) this.push(entry.index, decodeMembership(entry.data));
    }
  }

  get #newest(): MembershipAt {
    return this.#known[this.#known.length - 1]!;
  }

  get current(): Membership {
    return this.#newest.membership;
  }

  /** The log index of the current membership. */
  get index(): LogIndex {
    return this.#newest.index;
  }

  /** The membership before the current one, or the current one if no older is known. */
  get previous(): Membership {
    return (this.#known[this.#known.length - 2] ?? this.#newest).membership;
  }

  push(index: LogIndex, membership: Membership): void {
    invariant(index > this.index, 'memberships come in log order', { index, last: this.index });
    this.#known.push({ index, membership });
  }

  /** Drops the memberships at `index` and later. Returns whether the current one changed. */
  truncateFrom(index: LogIndex): boolean {
    const before = this.#known.length;
    while (this.#known.length > 1 && this.index >= index) this.#known.pop();
    return this.#known.length !== before;
  }

  /** Returns the membership active at `index`, or the oldest known one if `index` precedes it. */
  at(index: LogIndex): Membership {
    for (let i = this.#known.length - 1; i > 0; i--) {
      if (this.#known[i]!.index <= index) return this.#known[i]!.membership;
    }
    return this.#known[0]!.membership;
  }

  /** Drops the memberships that were replaced at or before `index`. */
  compactThrough(index: LogIndex): void {
    const first = this.#known.findLastIndex((known) => known.index <= index);
    if (first > 0) this.#known = this.#known.slice(first);
  }

  /**
   * Installs a snapshot's membership. With `keepsSuffix`, the log entries after the snapshot are
   * kept, and so are the memberships in them.
   */
  install(snapshot: SnapshotMeta, keepsSuffix: boolean): void {
    const { index, membership } = snapshot;
    const after = keepsSuffix ? this.#known.filter((known) => known.index > index) : [];
    this.#known = [{ index, membership }, ...after];
  }
}
