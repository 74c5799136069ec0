import type { LockMode } from '../../registry/schema/index.ts';
import type { CallOptions } from '../api/common.ts';
import type { Lock } from '../api/locks.ts';
import type { Session } from '../api/sessions.ts';
import type { HeldLockHandle } from './locks.ts';

/** A lock held in a dedicated session. Closing the session releases the lock. */
export class AcquiredLock implements Lock {
  readonly name: string;
  readonly session: number;
  readonly token: number;
  readonly mode: LockMode;
  readonly signal: AbortSignal;
  readonly #lock: HeldLockHandle;
  readonly #owner: Session;

  constructor(lock: HeldLockHandle, owner: Session) {
    this.name = lock.name;
    this.session = lock.session;
    this.token = lock.token;
    this.mode = lock.mode;
    this.signal = lock.signal;
    this.#lock = lock;
    this.#owner = owner;
    // Closing the session releases the lock, so no separate unlock is needed.
    lock.forget();
  }

  unlock(options?: CallOptions): Promise<void> {
    return this.#lock.endWith(() => this.#owner.close(options));
  }

  /**
   * Releases the lock and ignores errors: the session is no longer renewed, so it expires on the
   * cluster after its TTL. Does not wait for the cluster if the lock is already lost.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    const isLost = this.signal.aborted;
    const releasing = this.unlock().catch(() => undefined);
    if (!isLost) await releasing;
  }
}
