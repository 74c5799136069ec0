/** Collects the reasons why this node must not lead. It may campaign only while there is none. */
import type { Raft } from '../../raft/index.ts';

/** The reasons to forbid a campaign: the disk, an operator, a stop, or a state to be restored. */
type Party = 'disk' | 'operator' | 'stop' | 'restore';

export class CampaignPermit {
  readonly #raft: Raft;
  readonly #against = new Set<Party>();

  constructor(raft: Raft) {
    this.#raft = raft;
  }

  get isGranted(): boolean {
    return this.#against.size === 0;
  }

  /**
   * Forbids campaigning until `allow` is called for the same reason. A leader steps down at once.
   */
  forbid(party: Party): void {
    this.#against.add(party);
    this.#raft.setCampaignAllowed(false);
  }

  allow(party: Party): void {
    if (!this.#against.delete(party)) return;
    if (this.#against.size === 0) this.#raft.setCampaignAllowed(true);
  }
}
