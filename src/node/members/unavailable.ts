/** Names the cause when a call was not served in time. */
import type { Outcome } from '../../base/index.ts';
import { majority, type NodeId, type Raft } from '../../raft/index.ts';
import type { CallResult } from '../runtime/contract.ts';
import { failure } from '../runtime/waiter.ts';
import type { OwnMembership } from './own-membership.ts';
import type { Peers } from './peers.ts';
import type { MissingMembers } from './missing-members.ts';

/** What a node knows of itself and its cluster. */
interface NodeView {
  readonly id: NodeId;
  readonly raft: Raft;
  readonly peers: Peers;
  readonly missingMembers: MissingMembers;
  readonly ownMembership: OwnMembership;
  /**
   * The work that this node must finish before it can serve calls, as a phrase to follow its name.
   */
  readonly work: string | undefined;
  /** Why this node does not campaign, such as a full disk. */
  readonly unhealthy?: string | undefined;
}

/**
 * Returns an error with the cause: this node is not a member, it has no quorum, or the leader is
 * slow.
 */
export function unavailableResult(
  { id, raft, peers, missingMembers, ownMembership, work, unhealthy }: NodeView,
  outcome: Outcome,
): CallResult {
  const { leader, membership } = raft;
  const { voters, outgoing } = membership;
  const reaches = (voter: NodeId): boolean => voter === id || peers.connected(voter) !== undefined;
  const reachable = voters.filter(reaches).length;
  const needed = majority(voters.length);
  const unheard = missingMembers.fault;
  if (unheard !== undefined) return failure('no-quorum', unheard, { outcome });
  if (leader !== undefined && reachable >= needed) {
    const slow = `${leader} leads, and a quorum is connected: check the nodes' load and disks`;
    const why = work === undefined ? slow : `${id} ${work}`;
    const doubt = outcome === 'unknown' ? ', but may have been applied, or may still be' : '';
    const text = `the request timed out${doubt}; ${why}`;
    return failure('timeout', text, { outcome, leader });
  }
  const fault = leader === undefined ? ownMembership.fault : undefined;
  if (fault !== undefined) return failure(fault.code, fault.reason, { outcome });
  if (unhealthy !== undefined && voters.length === 1 && voters[0] === id) {
    return failure('no-quorum', `${id} is the only voter, and ${unhealthy}`, { outcome });
  }
  const joint =
    outgoing.length > 0 ? ', and during this membership change a majority of the old voters' : '';
  const emptied = voters.filter((voter) => peers.hasLostStore(voter));
  const lost =
    emptied.length === 0
      ? ''
      : `. ${emptied.join(' and ')} came back with an empty disk and cannot vote: the other ` +
        'voters must run; restore a backup if a majority has lost its disks';
  const text =
    `no quorum: ${id} reaches ${reachable} of ${voters.length} voters and knows ` +
    `${leader === undefined ? 'no leader' : `the leader ${leader}`}; a quorum needs ` +
    `${needed}${joint}`;
  return failure('no-quorum', `${text}${lost}`, { outcome });
}
