/**
 * Makes the skip of a log entry (`skipEntries`) permanent: takes a snapshot after the skipped
 * entry, and compacts the log up to it.
 *
 * Until then the skip is pending, and the node connects only to nodes that have the same skip
 * token. So the leader of the current term has the token, and no node without the token holds an
 * entry of that term. The snapshot waits for such an entry. After the compaction, the log of a node
 * without the token matches no entry that a leader still has. That node gets the snapshot, and
 * never applies the skipped entry from its own log.
 */
import { HoldfastError } from '../../base/index.ts';
import type { Raft, SnapshotMeta } from '../../raft/index.ts';
import type { NodeOptions } from '../runtime/contract.ts';
import { indexInToken } from './skip-token.ts';

/** A failed snapshot is retried after this long. */
const RETRY_MS = 5000;

interface SnapshotHooks {
  readonly appliedIndex: () => number;
  readonly saveNow: () => Promise<unknown>;
}

export class SkipSnapshot {
  readonly #options: NodeOptions;
  readonly #raft: Raft;
  readonly #hooks: SnapshotHooks;
  /** The index of the snapshot that the store had at the start. */
  readonly #startIndex: number;
  #pending: readonly string[];
  #isRestored: boolean;
  #isReported: boolean;
  #saveAt = 0;

  constructor(options: NodeOptions, raft: Raft, hooks: SnapshotHooks) {
    this.#options = options;
    this.#raft = raft;
    this.#hooks = hooks;
    this.#startIndex = raft.snapshotIndex;
    this.#pending = options.skipEntries ?? [];
    this.#isRestored = raft.snapshotIndex === 0;
    this.#isReported = this.#pending.length === 0;
    // Compact now: the last process may have ended between saving the snapshot and compacting.
    this.#dropLog();
  }

  /** The skip tokens whose entries are still in the log, so this node may apply or send them. */
  get pending(): readonly string[] {
    return this.#pending;
  }

  /**
   * Whether a snapshot may be taken at this entry. From a pending skip on, the entry must be of the
   * current leader's term.
   */
  allows({ index, term }: Pick<SnapshotMeta, 'index' | 'term'>): boolean {
    if (!this.#isPastPending(index)) return true;
    return this.#raft.leader !== undefined && term === this.#raft.term;
  }

  /** Throws if the node was started on a snapshot that includes an entry which it should skip. */
  restored({ index }: SnapshotMeta): void {
    this.#isRestored = true;
    if (index !== this.#startIndex) return;
    const { id, skipEntries = [], stateMachine } = this.#options;
    const unrecorded = skipEntries.find(
      (token) => indexInToken(token) <= index && !stateMachine.skippedEntries?.includes(token),
    );
    if (unrecorded === undefined) return;
    const text =
      `skipEntries: the snapshot of node ${id} is past ${unrecorded}, so it is too late to skip ` +
      'that log entry here. Start this node without this value in skipEntries (--skip-entry). If ' +
      'the other nodes skip the entry, this node gets their state automatically: see ' +
      'docs/operators/runbooks/failing-entry.md';
    throw new HoldfastError('configuration-mismatch', text);
  }

  tick(now: number): void {
    if (this.#isReported || !this.#isRestored) return;
    this.#dropLog();
    const { id, environment } = this.#options;
    if (this.#pending.length === 0) {
      this.#isReported = true;
      const remedy = 'remove the option once all nodes that use it have logged this line';
      environment.log('warn', `node ${id} no longer needs skipEntries: ${remedy}`);
    } else if (now >= this.#saveAt && this.#isPastPending(this.#hooks.appliedIndex())) {
      this.#save();
    }
  }

  #save(): void {
    this.#saveAt = Infinity;
    const saveAgainIn = (delayMs: number) => (): void => {
      this.#saveAt = this.#options.environment.now() + delayMs;
    };
    // The error is not logged here, since `SnapshotSaver` logs why a snapshot failed.
    this.#hooks.saveNow().then(saveAgainIn(0), saveAgainIn(RETRY_MS));
  }

  #isPastPending(index: number): boolean {
    return this.#pending.some((token) => indexInToken(token) <= index);
  }

  #dropLog(): void {
    const { snapshotIndex } = this.#raft;
    if (!this.#isPastPending(snapshotIndex)) return;
    this.#raft.compact(snapshotIndex);
    this.#pending = this.#pending.filter((token) => indexInToken(token) > snapshotIndex);
  }
}
