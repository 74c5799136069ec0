/** Decides when a change of permissions is worth a snapshot of its own. */
import { MIB } from '../../base/index.ts';
import type { StateMachine } from '../runtime/state-machine.ts';

/**
 * The minimum delay between a change of permissions and its snapshot, which covers all changes in
 * between.
 */
const MIN_DELAY_MS = 30_000;
/**
 * The delay between a change of permissions and its snapshot, per MiB of state. It keeps saving to
 * a small part of the time.
 */
const DELAY_MS_PER_MIB = 1_000;

/**
 * Tracks changes of permissions that are not in a snapshot yet. A node that restarts with such a
 * change locks out all clients until it has a leader, operators included. Regular snapshots may be
 * months apart in a quiet cluster.
 */
export class UnsavedPermissions {
  readonly #stateMachine: Pick<StateMachine, 'permissionsRevision'>;
  #savedRevision = 0;
  /** When `isDue` first saw an unsaved change of permissions. */
  #sinceMs: number | undefined = undefined;

  constructor(stateMachine: Pick<StateMachine, 'permissionsRevision'>) {
    this.#stateMachine = stateMachine;
  }

  get revision(): number {
    return this.#stateMachine.permissionsRevision ?? 0;
  }

  get exist(): boolean {
    return this.revision > this.#savedRevision;
  }

  /** Records that the store has a snapshot with this revision of the permissions. */
  saved(revision: number): void {
    this.#savedRevision = Math.max(this.#savedRevision, revision);
    this.#sinceMs = undefined;
  }

  /**
   * Whether to take a snapshot now. Returns true once per delay, so a failed snapshot is retried
   * after another delay.
   * @param stagger from 0 to 1, and different for each member, so that they do not save together
   */
  isDue(nowMs: number, stateBytes: number, stagger: number): boolean {
    this.#sinceMs ??= nowMs;
    const delayMs = Math.max(MIN_DELAY_MS, (stateBytes / MIB) * DELAY_MS_PER_MIB);
    if (nowMs - this.#sinceMs < delayMs * (1 + stagger)) return false;
    this.#sinceMs = undefined;
    return true;
  }
}
