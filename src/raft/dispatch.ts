/**
 * Dispatches messages through two exhaustive tables. `reactions` is indexed by role and message
 * type, and `staleReactions` handles messages of an older term. Each cell holds a handler, or the
 * reason why the message is ignored.
 */
import type { Core } from './core.ts';
import {
  handlePreVoteRequest,
  handlePreVoteResponse,
  handleTimeoutNow,
  handleVoteRequest,
  handleVoteResponse,
  rejectPreVote,
  rejectVote,
} from './elections.ts';
import {
  respondToHeartbeat,
  handleAppend,
  handleHeartbeat,
  rejectStaleAppend,
} from './following.ts';
import { isMember } from './membership.ts';
import { acceptForwardedRead, handleReadIndexResponse, rejectForwardedRead } from './reads.ts';
import { handleAppendResponse, handleHeartbeatResponse } from './replication.ts';
import type { RoleState } from './roles.ts';
import { handleSnapshotChunk, rejectSnapshotChunk } from './snapshot-receiving.ts';
import { handleSnapshotChunkResponse } from './snapshot-sending.ts';
import { becomeFollower } from './transitions.ts';
import type { Message, Role } from './types.ts';

type MessageOf<T extends Message['type']> = Extract<Message, { readonly type: T }>;
type RoleOf<R extends Role> = Extract<RoleState, { readonly type: R }>;

interface Ignored {
  readonly ignored: string;
}
type Reaction<R extends Role, T extends Message['type']> =
  | ((core: Core, role: RoleOf<R>, message: MessageOf<T>) => void)
  | Ignored;
type Reactions<R extends Role> = { readonly [T in Message['type']]: Reaction<R, T> };
type AnyReaction = ((core: Core, role: RoleState, message: Message) => void) | Ignored;

function ignored(reason: string): Ignored {
  return { ignored: reason };
}

const notAsked = ignored('this node has changed its role since the request');

/** Follows the sender, which is the leader of this term. This ends any campaign of this node. */
function leaderIsKnown(core: Core, message: Message): void {
  becomeFollower(core, core.term, message.from);
}

/** The handlers shared by followers, pre-candidates and candidates, which all accept a leader. */
const yielding = {
  preVoteRequest: (core: Core, _: RoleState, m: MessageOf<'preVoteRequest'>): void =>
    handlePreVoteRequest(core, m),
  voteRequest: (core: Core, _: RoleState, m: MessageOf<'voteRequest'>): void =>
    handleVoteRequest(core, m),
  appendRequest: (core: Core, _: RoleState, m: MessageOf<'appendRequest'>): void => {
    leaderIsKnown(core, m);
    handleAppend(core, m);
  },
  heartbeatRequest: (core: Core, _: RoleState, m: MessageOf<'heartbeatRequest'>): void => {
    leaderIsKnown(core, m);
    handleHeartbeat(core, m);
  },
  snapshotChunkRequest: (core: Core, _: RoleState, m: MessageOf<'snapshotChunkRequest'>): void => {
    leaderIsKnown(core, m);
    handleSnapshotChunk(core, m);
  },
  timeoutNowRequest: (core: Core, _: RoleState, m: MessageOf<'timeoutNowRequest'>): void => {
    leaderIsKnown(core, m);
    handleTimeoutNow(core, m);
  },
  readIndexRequest: (core: Core, _: RoleState, m: MessageOf<'readIndexRequest'>): void =>
    rejectForwardedRead(core, m),
  appendResponse: notAsked,
  heartbeatResponse: notAsked,
  snapshotChunkResponse: notAsked,
};

const follower: Reactions<'follower'> = {
  ...yielding,
  preVoteResponse: notAsked,
  voteResponse: notAsked,
  readIndexResponse: handleReadIndexResponse,
};

const preCandidate: Reactions<'preCandidate'> = {
  ...yielding,
  preVoteResponse: handlePreVoteResponse,
  voteResponse: ignored('this node is no longer a candidate'),
  readIndexResponse: ignored('the read has failed already, when the leader was lost'),
};

const candidate: Reactions<'candidate'> = {
  ...yielding,
  preVoteResponse: ignored('the pre-vote is over, and the election has begun'),
  voteResponse: handleVoteResponse,
  readIndexResponse: ignored('the read has failed already, when the leader was lost'),
};

const leader: Reactions<'leader'> = {
  preVoteRequest: (core, _, m) => rejectPreVote(core, m),
  preVoteResponse: ignored('the election is over'),
  voteRequest: (core, _, m) => handleVoteRequest(core, m),
  voteResponse: ignored('the election is over'),
  // An append here would mean two leaders in one term: `becomeFollower` throws `InvariantError`.
  appendRequest: (core, _, m) => leaderIsKnown(core, m),
  appendResponse: handleAppendResponse,
  heartbeatRequest: (core, _, m) => leaderIsKnown(core, m),
  heartbeatResponse: handleHeartbeatResponse,
  snapshotChunkRequest: (core, _, m) => leaderIsKnown(core, m),
  snapshotChunkResponse: handleSnapshotChunkResponse,
  timeoutNowRequest: ignored('this node is the leader already'),
  readIndexRequest: acceptForwardedRead,
  readIndexResponse: ignored('the read was sent to an earlier leader'),
};

const reactions: { readonly [R in Role]: Reactions<R> } = {
  follower,
  preCandidate,
  candidate,
  leader,
};

const ofOldTerm = ignored('its term is stale');

/**
 * Handlers for messages with a stale term. Requests other than `timeoutNowRequest` get a response,
 * so that the sender learns the current term.
 */
const staleReactions: {
  readonly [T in Message['type']]: ((core: Core, message: MessageOf<T>) => void) | Ignored;
} = {
  preVoteRequest: rejectPreVote,
  preVoteResponse: (core, m) => {
    if (core.role.type === 'preCandidate' && !m.granted) handlePreVoteResponse(core, core.role, m);
  },
  voteRequest: rejectVote,
  voteResponse: ofOldTerm,
  appendRequest: rejectStaleAppend,
  appendResponse: ofOldTerm,
  heartbeatRequest: respondToHeartbeat,
  heartbeatResponse: ofOldTerm,
  snapshotChunkRequest: rejectSnapshotChunk,
  snapshotChunkResponse: ofOldTerm,
  timeoutNowRequest: ofOldTerm,
  readIndexRequest: rejectForwardedRead,
  readIndexResponse: ofOldTerm,
};

/**
 * The allowed sender of each message: the leader of its term, a member that responds to a request,
 * or any node. Responses of a removed node are ignored, whatever their term.
 */
const senders: { readonly [T in Message['type']]: 'leader' | 'askedMember' | 'anyone' } = {
  preVoteRequest: 'anyone',
  preVoteResponse: 'askedMember',
  voteRequest: 'anyone',
  voteResponse: 'askedMember',
  appendRequest: 'leader',
  appendResponse: 'askedMember',
  heartbeatRequest: 'leader',
  heartbeatResponse: 'askedMember',
  snapshotChunkRequest: 'leader',
  snapshotChunkResponse: 'askedMember',
  timeoutNowRequest: 'leader',
  readIndexRequest: 'anyone',
  readIndexResponse: 'anyone',
};

/**
 * Whether the message's term is the sender's current term. A pre-vote request, and its grant, carry
 * the next term instead.
 */
function carriesSenderTerm(message: Message): boolean {
  if (message.type === 'preVoteRequest') return false;
  return message.type !== 'preVoteResponse' || !message.granted;
}

/** Whether a vote request would disrupt a live leader, and must be ignored (thesis 4.2.3). */
function isDisruptive(core: Core, message: Message): boolean {
  return message.type === 'voteRequest' && !message.transfer && core.hasLiveLeader;
}

/** Handles one message. Returns the reason if the message is ignored. */
export function receive(core: Core, message: Message): string | undefined {
  if (message.to !== core.id || message.from === core.id) return 'it is addressed to another node';
  const sender = senders[message.type];
  if (sender === 'askedMember' && !isMember(core.membership, message.from)) {
    return 'the sender is not a member';
  }
  if (message.term > core.term && carriesSenderTerm(message)) {
    if (isDisruptive(core, message)) return 'this node still hears from a leader';
    becomeFollower(core, message.term, sender === 'leader' ? message.from : undefined);
  }
  if (message.term < core.term) {
    const reaction = staleReactions[message.type] as
      | ((core: Core, message: Message) => void)
      | Ignored;
    if (typeof reaction !== 'function') return reaction.ignored;
    reaction(core, message);
    return undefined;
  }
  const { role } = core;
  const reaction = reactions[role.type][message.type] as AnyReaction;
  if (typeof reaction !== 'function') return reaction.ignored;
  reaction(core, role, message);
  return undefined;
}
