/** Determines how far this node may have applied the log before its restart. */
import { MIB } from '../../base/index.ts';
import type { LogStore } from '../../log-store/index.ts';
import { abandonedStoreId, memberOf } from '../../raft/index.ts';
import type { Entry, LogIndex, Membership, Raft } from '../../raft/index.ts';
import { nextIteration, type Runtime } from '../runtime/runtime.ts';
import type { Applier } from './applier.ts';

const BATCH_BYTES = MIB;

/**
 * A node starts from its snapshot, and applies its log only once a leader sends the commit index.
 * Until then its state may be older than one that it served before the restart.
 */
export class ReplayTarget {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #applier: Applier;
  readonly #store: LogStore;
  readonly #storeId: string;
  /**
   * Whether a membership entry records this node's current store id. A node that lost its disk has
   * a new id, and that entry comes after everything it can have applied on the old disk.
   */
  #isAdmitted: boolean;
  #isReached = false;

  constructor(runtime: Runtime, raft: Raft, applier: Applier, store: LogStore, storeId: string) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#applier = applier;
    this.#store = store;
    this.#storeId = storeId;
    this.#isAdmitted = this.#namesStore(raft.membership);
  }

  /**
   * The highest index that this node may have applied before its restart: see
   * `RaftNode.replayTarget`.
   */
  get target(): number {
    const { index } = this.#applier;
    // Below the snapshot's index, `membershipAt` returns the snapshot's membership, which is not
    // applied yet and must not admit this store.
    this.#isAdmitted ||=
      index >= this.#raft.snapshotIndex && this.#namesStore(this.#raft.membershipAt(index));
    return this.#isAdmitted ? this.#raft.inheritedIndex : Infinity;
  }

  /** Whether the state is at least as new as any that this node served before its restart. */
  get isReached(): boolean {
    return (this.#isReached ||= this.#applier.index >= this.target);
  }

  #namesStore(membership: Membership): boolean {
    const recorded = memberOf(membership, this.#runtime.id)?.storeId;
    return recorded === this.#storeId || recorded === abandonedStoreId(this.#storeId);
  }

  /** Reads the entries up to `target` that are not applied yet: see `RaftNode.unreplayed`. */
  async *unreplayed(): AsyncGenerator<readonly Entry[]> {
    for (let read = 0; ;) {
      const from = (Math.max(read, this.#applier.index) + 1) as LogIndex;
      const through = this.#raft.inheritedIndex;
      if (from > through) return;
      const entries = await this.#store.slice(from, through, BATCH_BYTES);
      yield entries;
      read = entries.at(-1)!.index;
      await nextIteration(this.#runtime.environment);
    }
  }
}
