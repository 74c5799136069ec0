/** Reports the work that a node has to finish before it can serve reads. */
import type { LogIndex, Raft } from '../../raft/index.ts';
import type { Runtime } from '../runtime/runtime.ts';
import type { Applier } from './applier.ts';
import { progressText, restoreText, type StartupProgress } from '../disk/startup-progress.ts';

export class CatchUp {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #applier: Applier;
  /**
   * The index and time at which the replay of the stored log began. One object for both would
   * make V8 deoptimize the callers of `isReplaying` over and over.
   */
  #fromIndex: LogIndex;
  #fromAt: number;

  constructor(runtime: Runtime, raft: Raft, applier: Applier) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#applier = applier;
    this.#fromIndex = applier.index;
    this.#fromAt = runtime.environment.now();
  }

  /** Restarts the measurement of progress after a snapshot has replaced the state. */
  restored(): void {
    this.#fromIndex = this.#applier.index;
    this.#fromAt = this.#runtime.environment.now();
  }

  /** The progress of the running restore, as a phrase to follow this node's name. */
  get restoring(): string | undefined {
    const { restored } = this.#applier;
    return restored && restoreText(restored, this.#raft.inheritedIndex - this.#fromIndex);
  }

  /** The remaining work, as a phrase to follow this node's name; undefined once all is done. */
  get work(): string | undefined {
    if (this.restoring !== undefined) return this.restoring;
    const progress = this.#replayed;
    if (progress !== undefined) return progressText('is replaying its log', progress);
    if (this.#raft.isBehind) return 'has not applied everything that is committed yet';
    const isFilled = this.#raft.membership.promotable.includes(this.#runtime.id);
    return isFilled ? 'cannot vote until it has caught up' : undefined;
  }

  /** Whether committed entries that were in the store at startup are still to be applied. */
  get isReplaying(): boolean {
    return this.#replayed !== undefined;
  }

  get #replayed(): StartupProgress | undefined {
    const all = Math.min(this.#raft.commitIndex, this.#raft.inheritedIndex) - this.#fromIndex;
    const done = this.#applier.index - this.#fromIndex;
    if (done >= all) return undefined;
    return { done, all, tookMs: this.#runtime.environment.now() - this.#fromAt };
  }
}
