import type { Consistency } from '../../base/index.ts';
import type { Environment, OwnState } from '../../node/index.ts';
import { nextTick } from '../../system/index.ts';

/** How long direct reads may go on in one iteration of the event loop, like queued gets. */
const SLICE_MS = 5;
/** Far less than another process needs to take the store over and acknowledge a write. */
const OWNER_CHECK_MS = 1;

/**
 * Limits the direct reads of a node's clients. A loop of them runs in microtasks, and would starve
 * the node. After its slice a read becomes a request, which waits for the event loop.
 */
export class ReadSlices {
  readonly #environment: Pick<Environment, 'now' | 'defer'>;
  /** Undefined until the first read of this iteration. */
  #endsAt: number | undefined;
  /**
   * Reads share one check of the store until then, or until the process's next event. That check
   * takes longer than a get.
   */
  #ownedUntil = -Infinity;

  constructor(environment: Pick<Environment, 'now' | 'defer'>) {
    this.#environment = environment;
  }

  admits(state: OwnState, consistency: Consistency): boolean {
    const now = this.#environment.now();
    if (!state.isReadable(consistency, now)) return false;
    if (this.#endsAt === undefined) {
      this.#endsAt = now + SLICE_MS;
      this.#environment.defer(this.#endSlice);
    }
    return now < this.#endsAt && (now < this.#ownedUntil || this.#checkOwner(state, now));
  }

  #checkOwner(state: OwnState, now: number): boolean {
    if (!state.ownsStore()) return false;
    this.#ownedUntil = now + OWNER_CHECK_MS;
    nextTick(this.#forgetOwner);
    return true;
  }

  readonly #endSlice = (): void => {
    this.#endsAt = undefined;
  };

  readonly #forgetOwner = (): void => {
    this.#ownedUntil = -Infinity;
  };
}
