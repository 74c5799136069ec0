/**
 * Checks that no leader commits entries of earlier terms by counting their copies. Such entries are
 * committed together with the first later entry of the leader's own term (paper, section 5.4.2).
 */
import type { Membership } from '../../src/raft/index.ts';
import { isQuorum } from './elections.ts';
import type { Violations } from './violations.ts';

export class CommitTerms {
  readonly #violations: Violations;
  /** The highest commit index that any leader has sent. */
  #sent = 0;

  constructor(violations: Violations) {
    this.#violations = violations;
  }

  /**
   * Checks a commit index that a leader sends. Entries up to `committedBefore` were committed by
   * earlier leaders. `reaches` returns whether a node's disk holds an entry of the leader's term at
   * or after the commit index.
   */
  sent(
    { leader, term, commit }: { leader: string; term: number; commit: number },
    committedBefore: number,
    memberships: () => readonly Membership[],
    reaches: (id: string) => boolean,
  ): void {
    if (commit <= this.#sent) return;
    this.#sent = commit;
    if (commit <= committedBefore) return;
    if (memberships().some((membership) => isQuorum(membership, reaches))) return;
    const text = `${leader} committed entry ${commit} in term ${term}`;
    const why = `no majority holds an entry of that term at or behind it`;
    this.#violations.report('commit-term', `${text}, though ${why}`, [leader]);
  }
}
