import { HoldfastError } from '../../base/index.ts';
import { checkOnRead } from '../../system/index.ts';
import type { WaitEnd } from '../time/waiting.ts';

/** Ends a watch. No caller sees it, so one error serves all locks. */
const RELEASED = new HoldfastError('aborted', 'the lock is being released');

/** Starts watching a lock, and calls `lost` once it is lost. */
type StartWatch = (lost: (error: HoldfastError) => void) => WaitEnd;

/**
 * Provides the signal of a lock handle, which aborts when the lock is lost but not when its holder
 * releases it. A release also removes the queue entry and would look like a loss, so the watch is
 * suspended during a release.
 */
export class LossSignal {
  readonly #controller = new AbortController();
  readonly #startWatch: StartWatch;
  #watching: WaitEnd | undefined = undefined;

  /** @param check called when the signal is read; expires the lock's session if it is overdue */
  constructor(startWatch: StartWatch, check: () => void) {
    this.#startWatch = startWatch;
    this.#begin();
    checkOnRead(this.signal, check);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /**
   * Runs `release` with the watch suspended. If it fails, the lock may still be held, so the watch
   * resumes.
   */
  async during(release: () => Promise<void>): Promise<void> {
    this.stop();
    try {
      await release();
    } catch (error) {
      this.#begin();
      throw error;
    }
  }

  #begin(): void {
    if (this.signal.aborted) return;
    this.#watching = this.#startWatch((error) => this.lose(error));
    // The loss may have been reported before `startWatch` returned.
    if (this.signal.aborted) this.stop();
  }

  /** Aborts the signal, and stops watching. */
  lose(error: HoldfastError): void {
    this.#controller.abort(error);
    this.stop();
  }

  /** Stops watching the lock, because its holder no longer needs it. */
  stop(): void {
    this.#watching?.end(RELEASED);
    this.#watching?.dispose();
    this.#watching = undefined;
  }
}
