import { HoldfastError } from '../base/index.ts';
import type { SnapshotMeta } from '../raft/index.ts';
import type { Bootstrap } from './bootstrap/bootstrap.ts';
import type { Engine } from './engine.ts';
import type { MainLoop } from './main-loop.ts';

/**
 * What the start of a node has produced so far. A starting node already reports its status, talks
 * to peers and can be stopped, so `startNode` publishes each part here as soon as it exists.
 */
export class StartProgress {
  /** '' until the store is open. */
  storeId = '';
  bootstrap: Bootstrap | undefined;
  /** The cluster's first snapshot, if the engine was started on it. */
  bootstrapRecord: SnapshotMeta | undefined;
  /** The id of the cluster this node has decided to join, while it knows nothing else of it. */
  joinedClusterId = '';
  engine: Engine | undefined;
  mainLoop: MainLoop | undefined;
  #isAborted = false;
  #rejectWait: ((error: HoldfastError) => void) | undefined;

  /** Ends the start: a pending `wait` rejects with `error`, and `throwIfAborted` throws. */
  abort(error: HoldfastError): void {
    this.#isAborted = true;
    this.bootstrap?.abandon();
    this.#rejectWait?.(error);
  }

  throwIfAborted(): void {
    if (!this.#isAborted) return;
    throw new HoldfastError('stopped', 'the node was stopped while it was starting');
  }

  /**
   * Waits for a step that has no time limit. Only a later `abort` ends the wait, so call
   * `throwIfAborted` between the last `await` and this.
   */
  wait<Result>(begin: (resolve: (result: Result) => void) => void): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.#rejectWait = reject;
      begin(resolve);
    });
  }
}
