/**
 * A leader whose state may be wrong (`StateMachine.isSuspect`) transfers leadership to a voter
 * whose state is not suspect.
 */
import type { LogIndex, Raft } from '../../raft/index.ts';
import type { ReliefMessage } from '../../transport/index.ts';
import type { Runtime } from '../runtime/runtime.ts';

/**
 * The election timeouts to wait before retrying a failed leadership transfer, since each failure
 * delays commands for one election timeout.
 */
const RETRY_TIMEOUTS = 30;

export interface HandoverHooks {
  /** See `StateMachine.isSuspect`. */
  readonly isSuspect: () => boolean;
  readonly appliedIndex: () => LogIndex;
  readonly mayCampaign: () => boolean;
  readonly send: (message: ReliefMessage) => void;
}

/**
 * Moves leadership away from a leader whose state may be wrong (is suspect). The leader asks all
 * voters once per election timeout, and keeps leading until one offers to take over. A suspect node
 * never offers, so leadership does not return to it this way, and does not move if all voters are
 * suspect.
 */
export class SuspectHandover {
  readonly #runtime: Runtime;
  readonly #raft: Raft;
  readonly #hooks: HandoverHooks;
  /** This leader's applied index when it first asked. Undefined unless it leads and is suspect. */
  #index: LogIndex | undefined;
  #askAt = -Infinity;

  constructor(runtime: Runtime, raft: Raft, hooks: HandoverHooks) {
    this.#runtime = runtime;
    this.#raft = raft;
    this.#hooks = hooks;
  }

  tick(): void {
    if (this.#raft.role !== 'leader' || !this.#hooks.isSuspect()) {
      this.#index = undefined;
      this.#askAt = -Infinity;
      return;
    }
    const { id: from, environment } = this.#runtime;
    if (environment.now() < this.#askAt) return;
    this.#pause(1);
    const index = (this.#index ??= this.#hooks.appliedIndex());
    for (const to of this.#raft.membership.voters) {
      if (to !== from) this.#hooks.send({ type: 'relief', from, to, index, isOffer: false });
    }
  }

  received({ from, to, index, isOffer }: ReliefMessage): void {
    if (!isOffer) {
      if (!this.#mayTakeOver(index)) return;
      this.#hooks.send({ type: 'relief', from: to, to: from, index, isOffer: true });
    } else if (index === this.#index && this.#raft.transfer(from).type === 'started') {
      this.#pause(RETRY_TIMEOUTS);
      const why = 'its state machines match the log, and one of this node does not';
      this.#runtime.environment.log('warn', `leadership is handed to ${from}: ${why}`);
    }
  }

  /**
   * Whether this node may offer to take over. It must have applied as far as the leader, since it
   * could otherwise still become suspect at the same entry.
   */
  #mayTakeOver(index: LogIndex): boolean {
    const { isSuspect, appliedIndex, mayCampaign } = this.#hooks;
    return appliedIndex() >= index && !this.#raft.isBehind && !isSuspect() && mayCampaign();
  }

  #pause(timeouts: number): void {
    const { environment, settings } = this.#runtime;
    this.#askAt = environment.now() + timeouts * settings.electionTimeoutMs;
  }
}
