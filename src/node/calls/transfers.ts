/** Transfers leadership on request. */
import { unreachable } from '../../base/index.ts';
import type { NodeId, Raft, RaftEvent } from '../../raft/index.ts';
import type { CallResult } from '../runtime/contract.ts';
import { decodeTarget } from './forward-codec.ts';
import type { LeaderService } from './leader-queue.ts';
import { settleAll, settleWaiter, failure } from '../runtime/waiter.ts';
import type { UnavailableResult, Waiter } from '../runtime/waiter.ts';

const DONE: CallResult = { type: 'ok', payload: new Uint8Array(0) };

export class Transfers implements LeaderService {
  readonly #raft: Raft;
  readonly #unavailable: UnavailableResult;
  #pending: Waiter[] = [];
  /**
   * The transfer target that queued requests wait for: it is still applying its log, or does not
   * respond.
   */
  #busy: NodeId | undefined;

  constructor(raft: Raft, unavailable: UnavailableResult) {
    this.#raft = raft;
    this.#unavailable = unavailable;
  }

  /** The result of a request that could not start in time. */
  notBegun(): CallResult {
    const busy = this.#busy;
    if (busy === undefined || !this.#raft.isFollowerBehind(busy)) {
      return this.#unavailable('not-applied');
    }
    const responds = this.#raft.status().progress[busy]?.recentlyActive === true;
    const text = responds
      ? `${busy} is still applying its log: transfer leadership once its status shows it ready`
      : `${busy} does not respond to this leader: check that it runs and can be reached, and retry`;
    return failure('timeout', text);
  }

  lead(waiters: Waiter[]): Waiter[] {
    return waiters.filter((waiter) => !this.#begin(waiter));
  }

  #begin(waiter: Waiter): boolean {
    const to = decodeTarget(waiter.command) ?? this.#raft.successor;
    if (to === undefined) {
      if (this.#raft.status().membership.voters.length === 1) {
        const alone = 'there is no other voter to take over: add a member first';
        settleWaiter(waiter, failure('membership-refused', alone));
        return true;
      }
      settleWaiter(waiter, failure('no-quorum', 'no other voter can be reached to take over'));
      return true;
    }
    // Wait while the target is behind: it could serve no client until it has caught up, whereas
    // this leader can.
    this.#busy = this.#raft.isFollowerBehind(to) ? to : undefined;
    if (this.#busy !== undefined) return false;
    const result = this.#raft.transfer(to);
    if (result.type === 'started') {
      this.#pending.push(waiter);
      return true;
    }
    switch (result.reason) {
      case 'self':
        settleWaiter(waiter, DONE);
        return true;
      case 'notVoter':
        settleWaiter(
          waiter,
          failure(
            'invalid-argument',
            `${to} is not a voter of this cluster: see \`holdfast member list\``,
          ),
        );
        return true;
      case 'notLeader':
      case 'transferring':
        return false;
      default:
        return unreachable(result.reason);
    }
  }

  ended(event: Extract<RaftEvent, { type: 'transferEnded' }>): void {
    const pending = this.#pending;
    this.#pending = [];
    // The outcome is unknown: the target may have been asked to campaign, and can still win. Or
    // this leader has stepped down, and another node was elected.
    const text = `${event.to} did not become the leader in time: a transfer is safe to repeat`;
    const missed = failure('timeout', text, { outcome: 'unknown' });
    settleAll(pending, event.completed ? DONE : missed);
  }

  expire(now: number): void {
    if (!this.#pending.some(({ deadline }) => deadline <= now)) return;
    const late = this.#pending.filter(({ deadline }) => deadline <= now);
    this.#pending = this.#pending.filter(({ deadline }) => deadline > now);
    settleAll(late, this.#unavailable('unknown'));
  }

  failAll(result: CallResult): void {
    settleAll(this.#pending, result);
    this.#pending = [];
  }
}
