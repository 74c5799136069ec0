/** Collects the reasons why this node must not lead. It may campaign only while there is none. */
import type { Raft } from '../../raft/index.ts';

/**
 * The reasons to forbid a campaign: the disk, an operator, a stop, a state to be restored, or a
 * downtime that is not known yet.
 */
type BlockReason = 'disk' | 'operator' | 'stop' | 'restore' | 'downtime';

export class CampaignPermit {
  readonly #raft: Raft;
  readonly #blockers = new Set<BlockReason>();

  constructor(raft: Raft) {
    this.#raft = raft;
  }

  get isGranted(): boolean {
    return this.#blockers.size === 0;
  }

  /**
   * Forbids campaigning until `allow` is called for the same reason. A leader steps down at once.
   */
  forbid(reason: BlockReason): void {
    this.#blockers.add(reason);
    this.#raft.setCampaignAllowed(false);
  }

  allow(reason: BlockReason): void {
    if (!this.#blockers.delete(reason)) return;
    if (this.#blockers.size === 0) this.#raft.setCampaignAllowed(true);
  }
}
