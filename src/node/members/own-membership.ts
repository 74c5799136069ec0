/** Tracks whether this node still is a member, and which error its clients get if it is not. */
import type { ErrorCode } from '../../base/index.ts';
import { abandonedStoreId, isMember, memberOf, NO_TERM } from '../../raft/index.ts';
import type { Message, NodeId, Raft } from '../../raft/index.ts';
import type { ForwardResponse } from '../../transport/index.ts';

const REMOVED: ErrorCode = 'removed-node';
/** The request id in a removal notice. No request has it: real ids are far smaller. */
const NOTICE_ID = Number.MAX_SAFE_INTEGER;

/** Why this node cannot serve calls while it knows no leader. */
export interface MembershipFault {
  readonly code: ErrorCode;
  readonly reason: string;
}

/**
 * A removed node has to be notified. The leader stops replicating to it with the very entry that
 * removes it, so its own log ends before that entry. In this example the cluster removes c:
 *
 *     log of a, the leader   7: a,b,c   8: a,b,c and a,b   9: a,b
 *     log of c               7: a,b,c   8: a,b,c and a,b
 *
 * c still counts itself as a voter, and asks a and b for their votes. Each of them finds that its
 * own log goes further than that of c and does not name c any more, and sends c a notice. Entry 9
 * follows only when entry 8 is committed, so no later leader can roll the removal back.
 *
 * A notice is a `ForwardResponse` with a request id that is never used.
 */
export class OwnMembership {
  readonly #raft: Raft;
  readonly #id: NodeId;
  readonly #storeId: string;
  /** Whether any membership since this node's start has named it with its current store. */
  #wasMember = false;
  /** The node that sent the last removal notice. Cleared when a leader is known. */
  #removedBy: NodeId | undefined;

  constructor(raft: Raft, id: NodeId, storeId: string) {
    this.#raft = raft;
    this.#id = id;
    this.#storeId = storeId;
    this.changed();
  }

  /** Called when the membership in the log has changed. */
  changed(): void {
    this.#wasMember ||= memberOf(this.#raft.membership, this.#id)?.storeId === this.#storeId;
  }

  /** Forgets a removal notice once a leader is known, since a leader sends only to members. */
  leaderChanged(leader: NodeId | undefined): void {
    if (leader !== undefined) this.#removedBy = undefined;
  }

  /** Returns a removal notice if the message is a pre-vote request of a removed node. */
  noticeFor(message: Message): ForwardResponse | undefined {
    if (message.type !== 'preVoteRequest') return undefined;
    const { membership, lastIndex } = this.#raft;
    if (membership.clusterId === '' || isMember(membership, message.from)) return undefined;
    const lastTerm = this.#raft.termAt(lastIndex) ?? NO_TERM;
    const isAhead =
      lastTerm > message.lastTerm ||
      (lastTerm === message.lastTerm && lastIndex > message.lastIndex);
    if (!isAhead) return undefined;
    const text = `${message.from} is not a member any more`;
    return {
      type: 'forwardResponse',
      from: this.#id,
      to: message.from,
      requestId: NOTICE_ID,
      result: {
        type: 'error',
        code: REMOVED,
        message: text,
        outcome: 'not-applied',
        leader: undefined,
      },
    };
  }

  /** Handles a response that matches no request of this node, which may be a removal notice. */
  received({ requestId, from, result }: ForwardResponse): void {
    if (requestId !== NOTICE_ID || result.type !== 'error' || result.code !== REMOVED) return;
    if (this.#wasMember && this.#raft.leader === undefined) this.#removedBy = from;
  }

  /**
   * Why this node is not a working member: it was removed, was never added, or lost its store.
   * Undefined if none applies, as far as it knows.
   */
  get fault(): MembershipFault | undefined {
    const member = memberOf(this.#raft.membership, this.#id);
    if (this.#removedBy !== undefined || (member === undefined && this.#wasMember)) {
      const source = this.#removedBy === undefined ? '' : `, says ${this.#removedBy}`;
      const reason = `${this.#id} was removed from the cluster${source}: use another of its nodes`;
      return { code: REMOVED, reason };
    }
    if (member === undefined && this.#raft.membership.voters.length > 0) {
      const remedy = 'if `holdfast member list` lacks it, add it with `holdfast member add`';
      return {
        code: 'no-quorum',
        reason: `${this.#id} is not a cluster member yet: ${remedy}`,
      };
    }
    const recorded = member?.storeId ?? '';
    if (
      recorded === '' ||
      recorded === this.#storeId ||
      recorded === abandonedStoreId(this.#storeId)
    ) {
      return undefined;
    }
    const reason =
      `${this.#id} has lost its earlier store, ${recorded}, and cannot vote until it has ` +
      'caught up from a leader: use another node, or start the missing nodes';
    return { code: 'wiped-node', reason };
  }
}
