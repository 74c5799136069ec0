/**
 * Checks what a core believes against what is on the disks, after each of its inputs. `LogSafety`
 * checks its writes and messages.
 */
import { memberOf } from '../../src/raft/index.ts';
import type { LogIndex, Membership, Message, NodeId, Raft } from '../../src/raft/index.ts';
import { isQuorum } from '../simulation/elections.ts';
import { LogSafety } from '../simulation/log-safety.ts';
import { Sometimes } from '../simulation/sometimes.ts';
import type { Violations } from '../simulation/violations.ts';
import type { CoreDisk } from './disk.ts';

export class CoreSafety {
  readonly sometimes: Sometimes = new Sometimes();
  readonly log: LogSafety;
  /** The reads without a result: where each began, and what was committed then. */
  readonly openReads: Map<number, { readonly raft: Raft; readonly committed: number }> = new Map();
  readonly #violations: Violations;
  readonly #disks = new Map<string | undefined, CoreDisk>();
  /** The terms whose leaders have asked another node to take over. */
  readonly #handedOver = new Set<number>();
  /** The latest term that has had a leader. */
  #term = 0;
  #committed = 0;

  constructor(violations: Violations) {
    this.#violations = violations;
    this.log = new LogSafety(violations, this.sometimes);
  }

  addDisk(disk: CoreDisk): void {
    this.#disks.set(disk.storeId, disk);
  }

  /** @param memberships the sender's active membership, and then its recent ones */
  sent(message: Message, raft: Raft, memberships: readonly Membership[]): void {
    if (message.type === 'timeoutNowRequest') this.#handedOver.add(message.term);
    this.log.sent(
      message,
      () => memberships,
      () => raft.commitIndex,
    );
  }

  /**
   * Call it after each input, with the active membership before it. An input that commits a change
   * may begin the next, so only the first new entry certainly needs a quorum of that membership.
   */
  changed(id: NodeId, raft: Raft, before: Membership): void {
    const { commitIndex, role, term, membership } = raft;
    if (role === 'leader') this.#term = Math.max(this.#term, term);
    if (commitIndex <= this.#committed) return;
    const isHeld = (index: number, by: Membership): boolean =>
      isQuorum(by, (voter) => this.#holds(raft, by, voter, index));
    const isSafe =
      isHeld(this.#committed + 1, before) &&
      (isHeld(commitIndex, before) || isHeld(commitIndex, membership));
    if (!isSafe) {
      this.#report('commit-quorum', `${id} committed entry ${commitIndex} without a quorum`, id);
    }
    this.#committed = commitIndex;
  }

  /** The latest leader counts only entries that its followers hold on their present disks. */
  checkProgress(id: NodeId, raft: Raft): void {
    if (raft.role !== 'leader' || raft.term < this.#term) return;
    for (const [follower, { match }] of Object.entries(raft.status().progress)) {
      if (this.#holds(raft, raft.membership, follower, match)) continue;
      this.#report('durable-match', `${id} counts entry ${match} for ${follower}, in vain`, id);
    }
  }

  /** Call it only if all clocks run at the same rate. */
  checkLease(id: NodeId, raft: Raft): void {
    const index = raft.leaseReadIndex();
    if (index === undefined) return;
    const text = `${id} may serve reads under its lease`;
    if (index < this.#committed || raft.term < this.#term) {
      this.#report('read-fresh', `${text}, though it is out of date`, id);
    } else if (this.#handedOver.has(raft.term)) {
      this.#report('read-fresh', `${text}, though its successor may campaign at any time`, id);
    }
  }

  readBegun(read: number, raft: Raft): void {
    this.openReads.set(read, { raft, committed: this.#committed });
  }

  /** @param index undefined if the read is rejected */
  readEnded(id: NodeId, read: number, index: number | undefined): void {
    const committed = this.openReads.get(read)?.committed;
    this.openReads.delete(read);
    if (committed === undefined) {
      this.#report('read-fresh', `${id} ends a read that is not open`, id);
    } else if (index !== undefined && index < committed) {
      const text = `${id} serves a read at entry ${index}, though ${committed} was committed`;
      this.#report('read-fresh', text, id);
    }
  }

  /** Whether the disk by which the membership knows the node has the leader's entry. */
  #holds(leader: Raft, membership: Membership, id: string, index: number): boolean {
    const disk = this.#disks.get(memberOf(membership, id as NodeId)?.storeId);
    return disk?.holds(index, leader.termAt(index as LogIndex)) === true;
  }

  #report(check: string, message: string, node: string): void {
    this.#violations.report(check, message, [node]);
  }
}
