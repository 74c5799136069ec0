import { HoldfastError } from '../../base/index.ts';
import { abortDetached, checkOnRead } from '../../system/index.ts';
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

  /**
   * @param check called when the signal is read; expires the lock's session if it is overdue
   * @param isReleased whether the release has begun, so that only `watch` starts the watch
   */
  constructor(startWatch: StartWatch, check: () => void, isReleased: boolean) {
    this.#startWatch = startWatch;
    if (!isReleased) this.watch();
    checkOnRead(this.signal, check);
  }

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Starts the watch, or resumes it after a failed release: the lock may still be held. */
  watch(): void {
    if (this.signal.aborted || this.#watching !== undefined) return;
    this.#watching = this.#startWatch((error) => this.lose(error));
    // The loss may have been reported before `startWatch` returned.
    if (this.signal.aborted) this.stop();
  }

  /** Aborts the signal, and stops watching. */
  lose(error: HoldfastError): void {
    abortDetached(this.#controller, error);
    this.stop();
  }

  /** Stops watching the lock, because its holder no longer needs it. */
  stop(): void {
    this.#watching?.end(RELEASED);
    this.#watching?.dispose();
    this.#watching = undefined;
  }
}
